#include "actors/client/consumer/consumer_machine.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/support/expensive_checks.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

using namespace std::chrono_literals;

/// A refused lock is asked for again (RocketMQ 5: RebalanceImpl, 500 ms).
constexpr auto wait_for_lock = 500ms;

/// The group's offset is not the last one that this consumer knows. One that has never fetched or
/// committed it keeps its positions elsewhere.
bool has_missed_reset(queue_consumer& consumer, queue_offset stored) {
  const auto& commits = consumer.commits();
  return !commits.has_arrived(no_offset) && !commits.has_arrived(stored);
}

} // namespace

caf::expected<std::unique_ptr<consumer_machine>> consumer_machine::make(consumer_setup setup) {
  if (setup.config.consumer_group.empty())
    return make_error(errc::invalid_parameter, "a consumer needs a group name");
  std::unique_ptr<consumer_machine> machine{new consumer_machine(std::move(setup))};
  for (auto& wanted : machine->setup_.subscriptions) {
    auto expression = subscription_expression::parse(wanted.expression, wanted.type);
    if (!expression) return std::move(expression.error());
    machine->subscriptions_.insert_or_assign(wanted.topic, std::move(*expression));
    wanted.version = machine->setup_.started_at;
  }
  if (machine->context_.shares_queues()) {
    const auto failed = retry_topic_of(machine->context_.group());
    machine->subscriptions_.try_emplace(failed);
    machine->setup_.subscriptions.push_back({failed, "*", machine->setup_.started_at});
  }
  return machine;
}

consumer_machine::consumer_machine(consumer_setup setup) : setup_(std::move(setup)) {
  context_.config = setup_.config;
  context_.client = setup_.client;
  context_.request_limit = setup_.request_limit;
  context_.sizing = batch_sizing{setup_.config.consume_message_batch_max_size};
  constexpr wall_time_ms half_an_hour = 30 * 60 * 1'000; // RocketMQ: consumeTimestamp
  context_.start = {setup_.config.from, setup_.config.consume_timestamp != 0
                                          ? setup_.config.consume_timestamp
                                          : setup_.started_at - half_an_hour};
  if (setup_.config.from != consume_from::timestamp) context_.start.timestamp = setup_.started_at;
}

void consumer_machine::start(const std::vector<consumed_position>& kept, time_point now,
                             std::optional<consume_from> from) {
  if (from) context_.start = {*from};
  context_.start.started = now;
  for (const auto& [queue, offset, history] : kept)
    kept_.insert_or_assign(queue, queue_place{offset, history});
  next_commit_ = now + setup_.config.persist_consumer_offset_interval;
  wake_by(next_commit_);
}

// -- queues ---------------------------------------------------------------------------------------

void consumer_machine::topic_queues(const topic_name& topic,
                                    const std::vector<message_queue>& queues, time_point now) {
  if (!context_.broadcasting() || closing_) return;
  // If it resumes a topic, the queues without a kept offset were added while it was away.
  const auto is_of_topic = [&](const auto& one) { return one.first.topic == topic; };
  queue_place start;
  if (std::ranges::any_of(kept_, is_of_topic) && std::ranges::none_of(queues_, is_of_topic))
    start.offset = {0};
  std::map<message_queue, queue_place> wanted;
  for (const auto& queue : queues)
    if (queue.topic == topic) wanted.emplace(queue, start);
  own(
    wanted, [&](const message_queue& queue) { return queue.topic == topic; }, now);
}

void consumer_machine::assigned(const queue_assignment& assignment, time_point now) {
  auto* link = member_at(assignment.broker);
  if (!link || closing_ || context_.broadcasting()
      || assignment.group.value != setup_.config.consumer_group)
    return;
  if (!context_.shares_queues()) { // the program assigns its queues, and these have been reset
    for (const auto& [local, committed, history] : assignment.queues) {
      const message_queue queue{local.topic, assignment.broker, local.id};
      if (auto* consumer = find(queue); consumer && has_missed_reset(*consumer, committed)) {
        consumer->commits().told(committed);
        static_cast<void>(seek(queue, committed, now)); // it fails only for a queue that leaves
      }
    }
    return;
  }
  if (assignment.revision <= link->revision) return;
  link->revision = assignment.revision;
  std::map<message_queue, queue_place> wanted;
  for (const auto& [local, committed, history] : assignment.queues)
    // Another member subscribes to more topics: a fault of the group's program, and theirs to
    // consume.
    if (subscriptions_.contains(local.topic))
      wanted.insert_or_assign({local.topic, assignment.broker, local.id},
                              queue_place{committed, history});
  own(
    wanted, [&](const message_queue& queue) { return queue.broker == assignment.broker; }, now);
  if (context_.needs_locks()) lock(assignment.broker, *link, now);
}

caf::error consumer_machine::assign(const std::vector<message_queue>& queues, time_point now) {
  if (context_.shares_queues() || context_.broadcasting())
    return make_error(errc::invalid_parameter,
                      "this consumer shares queues with its group, so none can be assigned to it; "
                      "use the allocation NONE");
  if (closing_) return make_error(errc::client_closed);
  std::map<message_queue, queue_place> wanted;
  for (const auto& queue : queues) {
    wanted.emplace(queue, queue_place{});
    if (!subscriptions_.try_emplace(queue.topic).second) continue;
    setup_.subscriptions.push_back({queue.topic, "*", setup_.started_at});
    for (auto& [broker, link] : links_)
      if (!replaced_.contains(broker)) join(broker, link, now);
  }
  own(
    wanted, [](const message_queue&) { return true; }, now);
  return {};
}

void consumer_machine::own(const std::map<message_queue, queue_place>& wanted,
                           const std::function<bool(const message_queue&)>& affects,
                           time_point now) {
  std::vector<message_queue> gone;
  for (const auto& [queue, consumer] : queues_)
    if (affects(queue) && !wanted.contains(queue)) gone.push_back(queue);
  for (const auto& queue : gone) {
    queues_.at(queue)->leave(now, effects_);
    settle(queue, now);
  }
  for (const auto& [queue, committed] : wanted)
    if (!replaced_.contains(queue.broker)) take(queue, committed, now);
}

void consumer_machine::take(const message_queue& queue, queue_place committed, time_point now) {
  auto& consumer = queues_[queue];
  if (consumer) {
    consumer->assigned(committed, now, effects_);
    return touch(*consumer, now);
  }
  gained_.push_back(queue);
  consumer = std::make_unique<queue_consumer>(context_, queue, subscriptions_[queue.topic]);
  const auto link = links_.find(queue.broker);
  consumer->link(link != links_.end(), now, effects_);
  if (link != links_.end()) consumer->served_by(link->second.server, now, effects_);
  if (auto kept = kept_.find(queue); kept != kept_.end() && context_.broadcasting())
    committed = kept->second;
  consumer->start(committed,
                  context_.shares_queues() || context_.broadcasting()
                    ? queue_consumer::committed_offset::known
                    : queue_consumer::committed_offset::ask,
                  now, effects_);
  touch(*consumer, now);
}

void consumer_machine::settle(const message_queue& queue, time_point now) {
  auto* consumer = find(queue);
  if (!consumer) return;
  if (consumer->state() != queue_state::left) return touch(*consumer, now);
  if (closing_) return finish_closing(now);
  give_back(*consumer);
  lost_.push_back(queue);
  queues_.erase(queue);
}

void consumer_machine::give_back(queue_consumer& consumer) {
  const auto& queue = consumer.queue();
  auto at = consumer.committable().value_or(no_offset);
  if (consumer.commits().is_held(at)) at = no_offset;
  if (context_.broadcasting() && at != no_offset)
    kept_.insert_or_assign(queue, queue_place{at, consumer.history()});
  const bool is_replaced = replaced_.contains(queue.broker); // its successor waits for the queue
  if (!(consumer.is_confirmed() || is_replaced) || context_.broadcasting()) return;
  if (!setup_.config.auto_commit) at = consumer.commits().start().value_or(no_offset);
  if (is_replaced) at = no_offset;
  group_name group{setup_.config.consumer_group};
  local_queue local{queue.topic, queue.id};
  queue_position last{local, at, consumer.history()};
  if (context_.needs_locks())
    effects_.push_back(tell_group{queue.broker, unlock_queues{group, setup_.client, {local}}});
  if (context_.shares_queues())
    effects_.push_back(tell_group{queue.broker, release_queues{group, setup_.client, {last}}});
  else if (at != no_offset)
    effects_.push_back(tell_group{queue.broker, commit_offsets{group, setup_.client, {last}}});
}

void consumer_machine::question_failed(const message_queue& queue, std::int64_t ticket,
                                       const caf::error& reason, time_point now) {
  auto* found = find(queue);
  if (!found) return;
  found->fail(ticket, code_of(reason), now, effects_);
  touch(*found, now);
}

caf::expected<queue_consumer*> consumer_machine::owned(const message_queue& queue) {
  if (closing_) return make_error(errc::client_closed, "the consumer is being closed");
  auto* found = find(queue);
  if (found && !found->is_leaving()) return found;
  return make_error(errc::invalid_parameter,
                    "queue " + std::to_string(queue.id.value) + " of topic " + queue.topic.value
                      + " on broker " + queue.broker.value + " is not assigned to this consumer");
}

caf::error consumer_machine::seek(const message_queue& queue, queue_offset to, time_point now) {
  auto found = owned(queue);
  if (!found) return std::move(found.error());
  (*found)->commits().release();
  (*found)->seek(to, now, effects_);
  settle(queue, now);
  return {};
}

// -- listeners ------------------------------------------------------------------------------------

void consumer_machine::consumed(const consumed_parts& result, time_point now) {
  auto i = context_.deliveries.find(result.delivery);
  if (i == context_.deliveries.end()) return;
  std::int32_t messages = 0;
  for (const auto& part : result.parts) {
    i->second.open -= part.bytes();
    messages += part.count;
  }
  assert(i->second.open >= 0);
  auto what = i->second;
  if (what.open == 0) context_.deliveries.erase(i);
  if (result.untried == no_offset) context_.sizing.observe(messages, result.elapsed);
  bool was_over = context_.over_total();
  auto queue = what.queue->queue();
  what.queue->consumed(what, result, now, effects_);
  settle(queue, now);
  if (was_over && !context_.over_total()) pull_all(now);
}

void consumer_machine::listener_failed(delivery_id id, const batch_part& part,
                                       std::chrono::nanoseconds elapsed, time_point now) {
  auto i = context_.deliveries.find(id);
  if (i == context_.deliveries.end()) return;
  auto result = i->second.queue->failure_of(id, i->second, part);
  result.elapsed = elapsed;
  consumed(result, now);
}

void consumer_machine::returned(const returned_part& rest, time_point now) {
  auto i = context_.deliveries.find(rest.delivery);
  if (i == context_.deliveries.end()) return;
  i->second.open -= rest.part.bytes();
  assert(i->second.open >= 0);
  if (i->second.open > 0) return;
  auto what = i->second;
  context_.deliveries.erase(i);
  auto queue = what.queue->queue();
  what.queue->returned(what, now, effects_);
  settle(queue, now);
}

void consumer_machine::returned(const message_queue& queue, const std::vector<queue_offset>& failed,
                                bool is_taken, time_point now) {
  auto* found = find(queue); // it waits for this before it ends
  if (!found) return;
  const bool was_over = context_.over_total();
  found->returned(failed, is_taken, now, effects_);
  settle(queue, now);
  if (was_over && !context_.over_total()) pull_all(now);
}

void consumer_machine::abandon_deliveries(time_point now) {
  while (!context_.deliveries.empty()) {
    const auto& [id, what] = *context_.deliveries.begin();
    returned({id, {0, static_cast<std::uint32_t>(what.open), 0}}, now);
  }
}

void consumer_machine::suspend(bool suspended, time_point now) {
  context_.suspended = suspended;
  pull_all(now);
}

void consumer_machine::pull_all(time_point now) {
  for (auto& [queue, consumer] : queues_) {
    consumer->pull(now, effects_);
    touch(*consumer, now);
  }
}

// -- the end, and time ----------------------------------------------------------------------------

void consumer_machine::close(time_point now) {
  if (closing_) return;
  closing_ = true;
  closing_deadline_ = now + setup_.config.await_termination;
  wake_by(closing_deadline_);
  for (auto& [queue, consumer] : queues_) {
    consumer->leave(now, effects_);
    touch(*consumer, now);
  }
  finish_closing(now);
}

/// First the listeners, then the last commit and the goodbyes, each for a limited time.
void consumer_machine::finish_closing(time_point now) {
  if (!closing_ || done_) return;
  bool late = now >= closing_deadline_;
  if (!leaving_) {
    bool idle = context_.deliveries.empty() && context_.returning == 0;
    if (!idle && !late) return;
    if (setup_.config.auto_commit || context_.broadcasting()) commit(now);
    for (const auto& [broker, link] : links_)
      if (!replaced_.contains(broker))
        effects_.push_back(
          tell_group{broker, leave_consumer_group{{setup_.config.consumer_group}, setup_.client}});
    leaving_ = true;
    if (!idle) // the listeners may look whether their messages are still wanted
      for (auto& [queue, consumer] : queues_)
        consumer->abandon(now, effects_);
    late = false;
    closing_deadline_ = now + setup_.request_limit;
    wake_by(closing_deadline_);
  }
  bool all_left = std::all_of(links_.begin(), links_.end(), [this](const auto& link) {
    return link.second.left || replaced_.contains(link.first);
  });
  if (!all_left && !late) return;
  done_ = true;
  effects_.push_back(consumer_done{static_cast<std::int32_t>(context_.deliveries.size())});
}

void consumer_machine::left(const broker_name& broker, time_point now) {
  auto link = links_.find(broker);
  if (link == links_.end() || !leaving_) return;
  link->second.left = true;
  finish_closing(now);
}

void consumer_machine::tick(time_point now) {
  wake_ = time_point::max();
  finish_closing(now);
  if (closing_) wake_by(closing_deadline_);
  if (leaving_) return;
  keep_up_membership(now);
  bool has_starts = std::any_of(queues_.begin(), queues_.end(), [](const auto& owned) {
    return owned.second->commits().start().has_value();
  });
  if (has_starts) commit(commit_scope::starts, now);
  for (auto& [queue, consumer] : queues_) {
    consumer->tick(now, effects_);
    touch(*consumer, now);
  }
  if (!setup_.config.auto_commit && !context_.broadcasting()) return;
  if (now >= next_commit_) commit(now);
  wake_by(next_commit_);
}

/// After an event of a queue: when it wants to be looked at, and a lock that it waits for.
void consumer_machine::touch(const queue_consumer& consumer, time_point now) {
  if (auto moment = consumer.next_event(now)) wake_by(*moment);
  if (consumer.is_leaving() || consumer.may_consume(now)) return;
  auto link = links_.find(consumer.queue().broker);
  if (link == links_.end()) return;
  link->second.next_lock = std::min(link->second.next_lock, now + wait_for_lock);
  wake_by(link->second.next_lock);
}

queue_consumer* consumer_machine::find(const message_queue& queue) {
  auto i = queues_.find(queue);
  return i == queues_.end() ? nullptr : i->second.get();
}

consumer_effects consumer_machine::take_effects() {
  if (expensive_checks_enabled()) check_invariants();
  const auto& group = setup_.config.consumer_group;
  if (!gained_.empty())
    effects_.push_back(client_event{queues_gained{group, std::exchange(gained_, {})}});
  if (!lost_.empty())
    effects_.push_back(client_event{queues_lost{group, std::exchange(lost_, {})}});
  return std::exchange(effects_, {});
}

std::vector<topic_name> consumer_machine::topics() const {
  std::vector<topic_name> result;
  for (const auto& [topic, expression] : subscriptions_)
    result.push_back(topic);
  return result;
}

bool consumer_machine::is_retry_topic(const topic_name& topic) const {
  return context_.shares_queues() && topic == retry_topic_of(context_.group());
}

consumer_status consumer_machine::status() const {
  consumer_status result;
  for (const auto& [queue, consumer] : queues_)
    result.queues.push_back(consumer->status());
  for (const auto& [broker, link] : links_)
    if (result.problem.empty()) result.problem = link.problem;
  if (!replaced_.empty()) result.problem = replaced_.begin()->second;
  return result;
}

std::string consumer_machine::trouble(time_point now) const {
  for (const auto& [queue, consumer] : queues_)
    if (auto problem = consumer->problem(now); !problem.empty()) return problem;
  return {};
}

std::optional<queue_state> consumer_machine::state_of(const message_queue& queue) const {
  auto i = queues_.find(queue);
  return i == queues_.end() ? std::nullopt : std::optional{i->second->state()};
}

void consumer_machine::check_invariants() const {
  std::int64_t bytes = 0;
  for (const auto& [queue, consumer] : queues_) {
    consumer->check_invariants();
    // Whoever has left is forgotten, but for the last commit of a member that closes.
    assert(consumer->state() != queue_state::left || closing_);
    bytes += consumer->status().bytes;
  }
  assert(bytes == context_.bytes);
  for (const auto& [id, what] : context_.deliveries)
    assert(what.open > 0 && queues_.contains(what.queue->queue()));
  static_cast<void>(bytes);
}

} // namespace cafmq
