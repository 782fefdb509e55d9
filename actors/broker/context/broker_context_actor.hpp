#pragma once

#include <caf/actor_cast.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/send.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <vector>

#include "actors/broker/shared/group_map.hpp"
#include "actors/support/request_actor.hpp"
#include "config/broker_config.hpp"
#include "messages/handles/broker.hpp"
#include "messages/handles/groups.hpp"

namespace cafmq {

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
  virtual bool serves_groups() const = 0;
  /// Null if there is none. `open_topic` is null also while it is being deleted.
  virtual const topic_config* find_topic(const topic_name& topic) const = 0;
  virtual const topic_config* open_topic(const topic_name& topic) const = 0;
  virtual const group_map& groups() const = 0;
  /// With the messages that wait for replicas.
  virtual queue_offset stored_end(const local_queue& queue) const = 0;
  /// With removed queues, which keep their messages and can return.
  virtual std::int32_t stored_queue_count(const topic_name& topic) const = 0;
  /// Starts the group's actor if there is none.
  virtual void with_group(const group_name& group, on_group then) const = 0;
  /// Calls `then` when the queues have passed all earlier sends on to the log.
  virtual void flush_queues(const topic_name& topic, const std::function<void()>& then) const = 0;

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
  broker_handle handle() const { return caf::actor_cast<broker_handle>(actor_->ctrl()); }
  caf::actor_clock::time_point now() const { return actor_->clock().now(); }
  /// To an actor of this process.
  template <class Handle, class Request>
  auto request(const Handle& to, Request&& message) const {
    return make_request(actor_, to, caf::infinite, std::forward<Request>(message));
  }
  template <class Handle, class Message>
  void send(const Handle& to, Message&& message) const {
    caf::send_as(caf::actor_cast<caf::actor>(actor_->ctrl()), to, std::forward<Message>(message));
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
