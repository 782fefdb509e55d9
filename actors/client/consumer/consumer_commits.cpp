#include "actors/client/consumer/consumer_machine.hpp"

// What a consumer tells its brokers, or keeps itself, of what it has consumed.

namespace cafmq {

void consumer_machine::committed(const broker_name& broker, const commit_offsets& request) {
  for (const auto& [local, offset, history] : request.positions) {
    auto* found = find({local.topic, broker, local.id});
    if (found && found->history() == history) found->commits().arrived(offset);
  }
}

void consumer_machine::commit_failed(const broker_name& broker) {
  for (auto& [queue, consumer] : queues_)
    if (queue.broker == broker) consumer->commits().lost();
}

void consumer_machine::commit(time_point now) { commit(commit_scope::changed, now); }

void consumer_machine::commit(commit_scope scope, time_point now) {
  if (scope != commit_scope::starts) {
    next_commit_ = now + setup_.config.persist_consumer_offset_interval;
    wake_by(next_commit_);
  }
  if (context_.broadcasting()) return keep_positions(scope);
  for (const auto& [broker, link] : links_)
    commit_to(broker, scope);
}

void consumer_machine::commit_wanted(const broker_name& broker) {
  if (leaving_ || member_at(broker) == nullptr) return;
  if (setup_.config.auto_commit && !context_.broadcasting()
      && commit_to(broker, commit_scope::changed))
    return;
  commit_offsets response{{setup_.config.consumer_group}, setup_.client, {}};
  // A broker asks a broadcasting member before it gives up a queue, and stores none of this.
  if (context_.broadcasting())
    for (const auto& [queue, consumer] : queues_)
      if (const auto at = consumer->committable(); at && queue.broker == broker)
        response.positions.push_back({{queue.topic, queue.id}, *at, consumer->history()});
  effects_.push_back(tell_group{broker, std::move(response)});
}

caf::error consumer_machine::commit_position(const message_queue& queue, queue_offset to,
                                             time_point now) {
  auto found = owned(queue);
  if (!found) return std::move(found.error());
  if (to < queue_offset{0})
    return make_error(errc::invalid_parameter,
                      "an offset to commit must be 0 or above, not " + std::to_string(to.value));
  auto& consumer = **found;
  if (!consumer.is_confirmed() && !context_.broadcasting())
    return make_error(errc::broker_not_exist,
                      "the offset is not committed: broker " + queue.broker.value
                        + " is unreachable, or has not reassigned the queue; commit again later");
  // It has not begun yet, and begins where the group is.
  if (!consumer.committable()) consumer.seek(to, now, effects_);
  consumer.commits().hold(to, consumer.committable().value_or(to));
  if (context_.broadcasting()) {
    kept_.insert_or_assign(queue, queue_place{to, consumer.history()});
    keep_positions(commit_scope::not_arrived);
  } else {
    effects_.push_back(tell_group{
      queue.broker, commit_offsets{{setup_.config.consumer_group},
                                   setup_.client,
                                   {{{queue.topic, queue.id}, to, consumer.history()}}}});
  }
  settle(queue, now);
  return {};
}

caf::error consumer_machine::commit_all(time_point now) {
  for (auto& [queue, consumer] : queues_)
    consumer->commits().release();
  commit(commit_scope::not_arrived, now);
  if (context_.broadcasting()) return {};
  std::int32_t left_out = 0;
  broker_name broker;
  for (auto& [queue, consumer] : queues_) {
    auto position = consumer->committable();
    if (!position || consumer->is_confirmed() || consumer->commits().has_arrived(*position)
        || !consumer->commits().leave_out(*position))
      continue;
    ++left_out;
    broker = queue.broker;
  }
  if (left_out == 0) return {};
  return make_error(errc::broker_not_exist,
                    "the offsets of " + std::to_string(left_out)
                      + " queues are not committed: broker " + broker.value
                      + " is unreachable, or has not reassigned them; commit again later");
}

void consumer_machine::keep_start(time_point now) {
  if (context_.broadcasting()) next_commit_ = now;
  wake_by(now);
}

bool consumer_machine::commit_to(const broker_name& broker, commit_scope scope) {
  commit_offsets request{{setup_.config.consumer_group}, setup_.client, {}};
  for (auto& [queue, consumer] : queues_) {
    auto position = consumer->committable();
    if (queue.broker != broker || !position || !consumer->is_confirmed()) continue;
    auto& commits = consumer->commits();
    if (commits.is_held(*position)) continue;
    if (scope == commit_scope::starts) {
      if (!commits.start()) continue;
      position = commits.start();
    } else if (!commits.is_due(*position)
               && (scope == commit_scope::changed || commits.has_arrived(*position))) {
      continue;
    }
    commits.sent(*position);
    request.positions.push_back({{queue.topic, queue.id}, *position, consumer->history()});
  }
  if (request.positions.empty()) return false;
  effects_.push_back(tell_group{broker, std::move(request)});
  return true;
}

void consumer_machine::keep_positions(commit_scope scope) {
  bool changed = false;
  for (const auto& [queue, consumer] : queues_) {
    auto position = consumer->committable();
    if (!position || consumer->commits().is_held(*position)) continue;
    queue_place place{*position, consumer->history()};
    auto [i, is_new] = kept_.try_emplace(queue, place);
    changed = changed || is_new || i->second != place;
    i->second = place;
  }
  if (!changed && scope != commit_scope::not_arrived) return;
  keep_offsets list;
  for (const auto& [queue, place] : kept_)
    list.positions.push_back({queue, place.offset, place.history});
  effects_.push_back(std::move(list));
}

} // namespace cafmq
