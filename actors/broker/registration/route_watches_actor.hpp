#pragma once

#include <caf/actor_addr.hpp>
#include <caf/typed_behavior.hpp>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/broker/context/broker_context_actor.hpp"
#include "actors/broker/context/snapshot_worker_actor.hpp"
#include "actors/broker/registration/route_poll.hpp"
#include "actors/broker/registration/topic_watch_table.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/name_server.hpp"

namespace cafmq {

struct watch_ports {
  /// Whether the broker's role can change.
  std::function<bool()> has_replicas;
  /// A name server, and the master of this broker name in its route; empty: none.
  std::function<void(const std::string&, const std::string&)> note_master;
};

/// Tells consumer groups the queues of their topics in the whole cluster. It runs in the broker's
/// actor.
class route_watches {
public:
  using requests = typed_handle<void(watch_topics), void(topic_route_changed)>;

  route_watches(const broker_context& broker, snapshot_worker& worker, watch_ports ports);
  route_watches(const route_watches&) = delete;
  route_watches& operator=(const route_watches&) = delete;

  requests::behavior_type behavior();

  /// From now on this group can watch topics.
  void admit_watcher(const consumer_group_handle& group);
  void dismiss_watcher(const caf::actor_addr& group);
  /// The topic was created, changed or removed here.
  void refresh(const topic_name& topic);

  /// Routes come from the first linked name server that knows this broker. All of them are
  /// requested when that becomes another one, and in every period.
  void follow(const std::string& address, const name_server_handle& handle);
  bool has_source() const { return !source_.empty(); }
  /// The link to this name server has ended.
  void drop_source(const std::string& address);
  /// The next `follow` requests all routes.
  void restart_poll();
  /// Call it on each tick.
  void subscribe_added_topics();

private:
  void take_watch(const watch_topics& wanted);
  void take_route(const topic_route& route);
  void subscribe(const std::vector<topic_name>& added = {});
  void ask_routes(const std::shared_ptr<route_poll>& poll);
  void notify_watchers(const std::vector<topic_watch_table::notification>& changes);
  bool follows_own_route() const;
  std::int32_t own_queues(const topic_name& topic) const;

  const broker_context& broker_;
  snapshot_worker& worker_;
  watch_ports ports_;
  topic_watch_table watches_;
  std::map<topic_watch_table::watcher, consumer_group_handle> watchers_;
  std::map<caf::actor_addr, topic_watch_table::watcher> tickets_; ///< of `watchers_`
  topic_watch_table::watcher next_ticket_ = 1;
  std::string source_; ///< the name server whose routes are used; empty: none
  name_server_handle source_handle_;
  caf::actor_clock::time_point next_poll_{};
  std::shared_ptr<route_poll> poll_;     ///< of all routes, from `source_`
  std::vector<topic_name> unsubscribed_; ///< watched since the last subscription
};

} // namespace cafmq
