#pragma once

#include <caf/error.hpp>
#include <caf/send.hpp>
#include <memory>
#include <string>
#include <vector>

#include "actors/client/consumer/consumer_actor.hpp"
#include "runtime/client/blocking_request.hpp"
#include "runtime/client/consumed_queue_state.hpp"

namespace cafmq {

/// A blocking program's end of a consumer actor: what push and pull consumers have in common.
class consumer_link {
public:
  consumer_link(std::shared_ptr<client_core> core, consumer_config config);
  ~consumer_link();
  consumer_link(const consumer_link&) = delete;
  consumer_link& operator=(const consumer_link&) = delete;

  const consumer_config& config() const { return config_; }
  consumer_config& config() { return config_; }
  const std::string& id() const { return id_.value; }
  /// Where threads that run functions of the program log.
  const std::shared_ptr<const log::sink>& log() const { return core_->news().log(); }

  /// Takes a subscription for the start. Failures: invalid_parameter (topic name; already
  /// started), subscription_parse_failed.
  result<done> subscribe(const std::string& topic, const std::string& expression,
                         expression_type type);

  /// Starts the actor; `listen` gets its batches, `recall` gives back what nobody has begun in a
  /// queue, `look` looks for calls that take too long. Failures: invalid_parameter,
  /// subscription_parse_failed.
  result<done> start(std::function<void(shared_batch_ptr)> listen,
                     std::function<std::vector<returned_part>(const message_queue&)> recall,
                     std::function<void()> look = {});
  const std::shared_ptr<client_core>& core() const { return core_; }
  bool started() const { return static_cast<bool>(actor_); }
  bool has_subscriptions() const { return !subscriptions_.empty(); }
  void suspend(bool suspended);

  /// Puts a question to the actor. Failures: client_closed before the start and after the end,
  /// request_timeout, and those of the answer.
  template <class Reply, class Request>
  result<Reply> ask(const Request& request) {
    return ask<Reply>(request, 2 * core_->config().mq_client_api_timeout);
  }

  /// Leaves the group: the number of listeners still at work after awaitTerminationMs.
  std::int32_t close();
  std::vector<consumed_queue_state> queues();
  /// Why nothing can be consumed; empty: nothing is known, or the actor does not run.
  std::string problem();
  /// The readable queues of any topic.
  result<std::vector<message_queue>> message_queues(const std::string& topic);

private:
  template <class Reply, class Request>
  result<Reply> ask(const Request& request, std::chrono::milliseconds limit) {
    if (!actor_) return failure{errc::client_closed, "the consumer is not running"};
    return request_and_wait(*core_, actor_, limit, request);
  }

  std::shared_ptr<client_core> core_;
  consumer_config config_;
  client_id id_;
  std::vector<subscription> subscriptions_;
  consumer_handle actor_;
};

} // namespace cafmq
