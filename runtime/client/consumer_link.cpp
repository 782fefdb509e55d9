#include "runtime/client/consumer_link.hpp"

#include <utility>

#include "actors/client/producer/message_encoder.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "messages/name_server.hpp"
#include "runtime/client/client_spawning.hpp"

namespace cafmq {

consumer_link::consumer_link(std::shared_ptr<client_core> core, consumer_config config)
    : core_(std::move(core)), config_(std::move(config)), id_(core_->next_member_id()) {}

consumer_link::~consumer_link() { close(); }

result<done> consumer_link::subscribe(const std::string& topic, const std::string& expression,
                                      expression_type type) {
  if (actor_)
    return failure{errc::invalid_parameter,
                   "a running consumer accepts no new subscriptions; subscribe before it starts"};
  if (config_.sharing.strategy == "NONE")
    return failure{
      errc::invalid_parameter,
      "strategy NONE assigns no queues by itself; assign them, or choose another strategy"};
  if (auto named = check_name(topic_name{topic}); !named) return failure_of(named.error());
  auto parsed = subscription_expression::parse(expression, type);
  if (!parsed) return failure_of(parsed.error());
  std::erase_if(subscriptions_, [&](const subscription& s) { return s.topic.value == topic; });
  subscriptions_.push_back({{topic}, expression, 0, type});
  return done{};
}

result<done>
consumer_link::start(std::function<void(shared_batch_ptr)> listen,
                     std::function<std::vector<returned_part>(const message_queue&)> recall,
                     std::function<void()> look) {
  if (core_->has_forked()) return failure_of(fork_error());
  consumer_parts parts;
  parts.config = config_;
  parts.id = id_;
  parts.subscriptions = subscriptions_;
  parts.listen = std::move(listen);
  parts.recall = std::move(recall);
  parts.look = std::move(look);
  auto spawned = start_consumer(*core_, std::move(parts));
  if (!spawned) return failure_of(spawned.error());
  actor_ = std::move(*spawned);
  return done{};
}

void consumer_link::suspend(bool suspended) {
  if (actor_ && !core_->has_forked()) caf::anon_send(actor_, suspend_consuming{suspended});
}

std::int32_t consumer_link::close() {
  std::int32_t running = 0;
  if (actor_) {
    // Longer than the actor itself takes at most.
    auto limit = config_.await_termination + 2 * core_->config().mq_client_api_timeout;
    auto closed = ask<consumer_closed>(close_consumer{}, limit);
    if (closed)
      running = closed->running_listeners;
    else
      caf::anon_send_exit(actor_, caf::exit_reason::kill);
    actor_ = nullptr;
  }
  return running;
}

std::vector<consumed_queue_state> consumer_link::queues() {
  std::vector<consumed_queue_state> states;
  if (auto status = ask<consumer_status>(get_consumer_status{}))
    for (const auto& queue : status->queues)
      states.push_back({queue.queue, queue.running, queue.next.value, queue.committable.value,
                        queue.messages, queue.bytes});
  return states;
}

std::string consumer_link::problem() {
  if (core_->has_forked()) return sentence(fork_error());
  auto status = ask<consumer_status>(get_consumer_status{});
  return status ? std::move(status->problem) : std::string{};
}

result<std::vector<message_queue>> consumer_link::message_queues(const std::string& topic) {
  if (auto named = check_name(topic_name{topic}); !named) return failure_of(named.error());
  const auto route =
    request_and_wait(*core_, core_->routes(), core_->config().mq_client_api_timeout + answer_grace,
                     get_topic_route{{topic}});
  if (!route) return route.error();
  std::vector<message_queue> queues;
  for (const auto& part : route->queues)
    for (std::int32_t i = 0; (part.perm & permission::read) != 0 && i < part.read_queues; ++i)
      queues.push_back({{topic}, part.broker, {i}});
  return queues;
}

} // namespace cafmq
