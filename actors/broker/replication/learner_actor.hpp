#pragma once

#include <caf/actor_clock.hpp>
#include <functional>
#include <string>

#include "actors/broker/replication/replica_role_actor.hpp"
#include "actors/broker/replication/site_coordinator_actor.hpp"
#include "messages/copying.hpp"
#include "messages/sites.hpp"

namespace cafmq {

/// A replica while it is a learner: it copies the log and the users of the master that it is told.
/// It lives in the state of the site coordinator, which gets the `follow_news`.
class learner_role {
public:
  learner_role(caf::scheduled_actor* self, const broker_config& config,
               const site_coordinator_parts& parts, std::int64_t generation);

  /// Call it several times a second. An empty address changes nothing.
  void follow(const std::string& master);
  /// `then` gets whether this replica has the users that its master has now.
  void fetch_users(const std::function<void(bool)>& then);
  /// `then` when it appends nothing more.
  void stop(const std::function<void()>& then);

  void take_follower_event(const follow_news& event) { role_.take_follower_event(event); }
  bool follows(const std::string& master) const;
  /// Whether its log has been compared with a master's, so that all the rest is set aside.
  bool has_followed() const { return known_->has_followed; }
  /// Whether its users have changes that the master lacks.
  bool has_unmerged_users() const { return known_->has_unmerged_users; }
  /// Fills in the lag and the problem.
  void describe(site_replica& to) const;
  const std::string& master() const { return known_->master; }

private:
  /// Responses may come after the role has ended.
  struct known {
    std::string master;
    follow_news news;
    broker_handle users_source; ///< null: not connected
    std::string users_digest;
    std::string users_problem;
    bool has_unmerged_users = false;
    bool has_followed = false;
    bool is_fetching_users = false;
    caf::actor_clock::time_point next_users{};
  };

  caf::scheduled_actor* self_;
  std::string cluster_;
  site_coordinator_parts parts_;
  replica_role role_;
  std::shared_ptr<known> known_ = std::make_shared<known>();
};

} // namespace cafmq
