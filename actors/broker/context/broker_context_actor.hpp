#pragma once

#include <caf/result.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <vector>

#include "actors/broker/protocol/group_handles.hpp"
#include "actors/broker/protocol/local_broker_handle.hpp"
#include "actors/broker/protocol/metadata_store_handle.hpp"
#include "actors/broker/shared/group_map.hpp"
#include "actors/broker/shared/topic_map.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/sender_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/handles/groups.hpp"
#include "messages/queue_position.hpp"
#include "messages/replication_status.hpp"

namespace cafmq {

/// What a broker does only while that is its role.
enum class service : std::uint8_t {
  writing,    ///< changes of topics, groups and transactions: the master
  groups,     ///< consumer groups: the master, or who stands in for it
  reading,    ///< messages by offset: likewise, and slaves where `slaveReadEnable` is set
  looking_up, ///< messages by id or key, and users: all but learners
  storing,    ///< sends and due messages: the master, in a handover until its groups are closed
};

using confirmation = std::function<void(const caf::error&)>;

/// Delivers `reply`, or the error.
template <class Promise, class Reply>
confirmation deliver_if_confirmed(Promise promise, Reply reply) {
  return [promise, reply = std::move(reply)](const caf::error& why) mutable {
    if (why)
      promise.deliver(why);
    else
      promise.deliver(std::move(reply));
  };
}

/// The broker, as the classes that run in its actor see it. They have no other access to its state.
class broker_context {
public:
  using on_group = std::function<void(const caf::expected<consumer_group_handle>&)>;

  explicit broker_context(caf::scheduled_actor* actor) : actor_(actor) {}
  broker_context(const broker_context&) = delete;
  broker_context& operator=(const broker_context&) = delete;
  virtual ~broker_context() = default;

  virtual const broker_config& config() const = 0;
  virtual wall_time_ms wall_time() const = 0;
  virtual broker_duty duty() const = 0;
  /// Error: is_slave, where the broker does not do this now.
  virtual caf::error check_role(service wanted) const = 0;
  virtual local_broker_handle handle() const = 0;
  virtual metadata_store_handle metadata_store() const = 0;
  /// For a change of topics, groups or settings: waits until the replicas have it.
  virtual void confirm_definitions(const confirmation& then) const = 0;
  virtual const topic_map& topics() const = 0;
  /// Null if there is none, or while it is being deleted.
  virtual const topic_config* open_topic(const topic_name& topic) const = 0;
  virtual const group_map& groups() const = 0;
  /// With the messages that wait for replicas.
  virtual queue_offset stored_end(const local_queue& queue) const = 0;
  /// Readers see all records before it.
  virtual log_position readable_log_end() const = 0;
  /// With removed queues, which keep their messages and can return.
  virtual std::int32_t stored_queue_count(const topic_name& topic) const = 0;
  /// Starts the group's actor if there is none.
  virtual void with_group(const group_name& group, on_group then) const = 0;
  /// Calls `then` when the queues have taken all earlier pulls.
  virtual void flush_queues(const topic_name& topic, const std::function<void()>& then) const = 0;

  bool serves_groups() const { return !check_role(service::groups); }
  bool is_master() const {
    return duty() == broker_duty::leading || duty() == broker_duty::pausing;
  }
  /// Null if there is none.
  const topic_config* find_topic(const topic_name& topic) const { return topics().find(topic); }
  /// Is this an offset in a topic that is open here, and not in an earlier one of its name?
  bool is_in_open_topic(const queue_position& position) const {
    const auto* topic = open_topic(position.queue.topic);
    const auto created = position.history.topic_created; // 0: the client does not know
    return topic != nullptr && (created == 0 || created == topic->created);
  }
  /// Null for an unknown group.
  const group_settings* settings_of(const group_name& group) const { return groups().find(group); }
  /// `stored_end` by queue id. None if there is no such topic.
  std::vector<std::int64_t> readable_ends(const topic_name& topic) const {
    const auto* known = open_topic(topic);
    std::vector<std::int64_t> ends;
    for (queue_id id; known != nullptr && id.value < known->read_queues; ++id.value)
      ends.push_back(stored_end({topic, id}).value);
    return ends;
  }

  caf::scheduled_actor* actor() const { return actor_; }
  caf::actor_clock::time_point now() const { return actor_->clock().now(); }
  /// To an actor of this process.
  template <class Handle, class Request>
  auto request(const Handle& to, Request&& message) const {
    return make_request(actor_, to, caf::infinite, std::forward<Request>(message));
  }
  template <class Handle, class Message>
  void send(const Handle& to, Message&& message) const {
    static_assert(caf::response_type_unbox<typename Handle::signatures,
                                           caf::detail::type_list<std::decay_t<Message>>>::valid,
                  "the receiver does not accept this message");
    caf::unsafe_send_as(actor_, to, std::forward<Message>(message));
  }
  /// The broker gets the message after the delay.
  template <class Message>
  void remind(caf::actor_clock::duration_type delay, Message&& message) const {
    actor_->clock().schedule_message(now() + delay, actor_->ctrl(),
                                     caf::make_mailbox_element(actor_->ctrl(),
                                                               caf::make_message_id(), {},
                                                               std::forward<Message>(message)));
  }
  /// Ends an actor that the broker monitors.
  template <class Handle>
  void end_child(const Handle& child) const {
    actor_->demonitor(child.address());
    actor_->send_exit(child, caf::exit_reason::user_shutdown);
  }

  /// A handler that calls `take` while the broker provides the service, and else fails with
  /// is_slave.
  template <class Owner, class Reply, class Request>
  auto while_serving(service wanted, Owner* owner,
                     caf::result<Reply> (Owner::*take)(Request&)) const {
    return [=, this](Request& request) -> caf::result<Reply> {
      if (auto refused = check_role(wanted)) return refused;
      return (owner->*take)(request);
    };
  }
  /// Of the message that the broker is handling.
  caf::actor_addr sender() const { return sender_address(actor_); }
  /// Logs the change that the current request asks for.
  void audit(const std::string& action) const {
    audit::native_change(actor_->system(), actor_->current_sender(), action);
  }
  /// The response to a request that changes nothing, because an earlier one has.
  template <class Reply>
  caf::result<Reply> when_confirmed(Reply reply) const {
    auto response = promise<Reply>();
    confirm_definitions(deliver_if_confirmed(response, std::move(reply)));
    return response;
  }
  /// For the request that the broker is handling.
  template <class Reply>
  caf::typed_response_promise<Reply> promise() const {
    return actor_->make_response_promise<Reply>();
  }

private:
  caf::scheduled_actor* actor_;
};

} // namespace cafmq
