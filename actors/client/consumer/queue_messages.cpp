#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/client/consumer/queue_consumer.hpp"
#include "config/planted_bug.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/record.hpp"
#include "messages/duration_text.hpp"
#include "messages/names.hpp"

// The way of messages through the consumer of their queue: pulled, delivered, consumed, or
// delivered again.

namespace cafmq {

namespace {

using namespace std::chrono_literals;

// Waits before the next pull (RocketMQ: DefaultMQPushConsumerImpl).
constexpr auto wait_after_error = 3'000ms;
constexpr auto wait_when_busy = 20ms;
/// A slave that stands in may get the missing messages from its master after all.
constexpr auto wait_for_copy = 1'000ms;
/// A broker that answers an empty pull without holding it is not asked more often than this.
constexpr auto wait_after_empty = 50ms;

/// Failed messages wait for a second at least, so they can go back together: each letter costs as
/// much as a hundred messages.
constexpr auto between_returns = 25ms;

/// A message that has failed so often is a problem to be told of, and not bad luck.
constexpr std::int32_t failures_told_from = 3;

} // namespace

// -- pulled ---------------------------------------------------------------------------------------

void queue_consumer::ask(queue_request request, std::chrono::milliseconds limit, time_point now,
                         consumer_effects& out) {
  auto ticket = ++context_.last_ticket;
  schedule_.ask(ticket, now, limit);
  out.push_back(
    ask_about_queue{queue_, ticket, std::move(request), state_ == running ? slave_ : 0});
}

void queue_consumer::pull(time_point now, consumer_effects& out) {
  if (state_ != running || !linked_ || context_.suspended) return;
  if (!schedule_.may_ask(now) || context_.over_total() || !may_consume(now)) return;
  const auto& config = context_.config;
  auto permit =
    messages_.permit({config.pull_threshold_for_queue, config.pull_threshold_size_for_queue,
                      config.orderly ? 0 : config.consume_concurrently_max_span});
  if (permit == pull_permit::span_too_wide && last_permit_ != permit)
    out.push_back(log::line_of(
      log::level::warn, "pull-paused", queue_, " is stalled: the message at offset ",
      messages_.committable(),
      " is not consumed, and the newest one is too far ahead of it (consumeConcurrentlyMaxSpan)"));
  last_permit_ = permit;
  if (permit != pull_permit::granted) return;
  ask(pull_messages{{config.consumer_group},
                    context_.client,
                    queue_.topic,
                    queue_.id,
                    messages_.next(),
                    config.pull_batch_size,
                    pull_bytes_,
                    slave_ == 0 ? config.pull_suspend : 0ms, // old messages are there, or nowhere
                    filter_,
                    context_.broadcasting(),
                    history_},
      slave_ == 0 ? config.pull_timeout : context_.request_limit, now, out);
}

/// Old messages may be read from a slave, so that they do not push new ones out of the master's
/// memory. One that fails, or does not have them, is left alone for a while.
void queue_consumer::leave_slave(time_point now, consumer_effects& out) {
  if (std::exchange(slave_, 0) == 0) return;
  no_slave_before_ = now + wait_after_error;
  schedule_.forget();
  schedule_.postpone({});
  pull(now, out);
}

void queue_consumer::slave_lost(std::int64_t slave, time_point now, consumer_effects& out) {
  if (slave_ == slave) leave_slave(now, out);
}

void queue_consumer::answer(std::int64_t ticket, const pulled_messages& pulled, time_point now,
                            consumer_effects& out) {
  if (pulled.status == pull_status::found && commits_.awaits_start()) {
    if (!early_pull_ || early_pull_->first < ticket) early_pull_.emplace(ticket, pulled);
    return;
  }
  if (!schedule_.answered(ticket) || state_ != running) return;
  const bool has_some =
    pulled.status == pull_status::found || pulled.status == pull_status::no_matched_message;
  if (slave_ != 0 && !has_some) return leave_slave(now, out);
  if (!has_some && pulled.status != pull_status::no_new_message) return correct(pulled, now, out);
  slave_ = now < no_slave_before_ ? 0 : pulled.suggested_member;
  last_failure_ = errc::none;
  // A slave's unconfirmed records may be others than those that we have had from its master.
  const bool is_ahead = server_ == server_role::stand_in && pulled.next > pulled.max;
  if (pulled.history != queue_history{} && !is_ahead) history_ = pulled.history;
  if (!pulled.damaged.empty()) report_damaged(pulled.damaged, out);
  if (pulled.status == pull_status::found) return take(pulled, now, out);
  bool moved = pulled.next > messages_.next();
  messages_.advance(pulled.next);
  if (!moved && schedule_.since_asked(now) < wait_after_empty)
    schedule_.postpone(now + wait_after_empty);
  pull(now, out);
}

void queue_consumer::fail(std::int64_t ticket, errc code, time_point now, consumer_effects& out) {
  if (!schedule_.answered(ticket)) return;
  if (slave_ != 0) return leave_slave(now, out);
  schedule_.postpone(now
                     + (code == errc::system_busy ? wait_when_busy
                        : code == errc::is_slave  ? wait_for_leader
                                                  : wait_after_error));
  // A name server lists a new group's retry topic before the broker has created it.
  if (code == errc::topic_not_exist && is_retry_topic(queue_.topic)) return;
  // A broker that stops, or is lost, is told of by its connection.
  const bool is_expected = code == errc::system_busy || code == errc::service_not_available
                           || code == errc::client_closed || code == errc::is_slave;
  if (!is_expected && std::exchange(last_failure_, code) != code)
    out.push_back(log::line_of(log::level::warn, "pull-failed", queue_,
                               " cannot be consumed: ", describe(code)));
}

void queue_consumer::take(const pulled_messages& pulled, time_point now, consumer_effects& out) {
  pull_bytes_ = static_cast<std::int32_t>(
    std::min<std::int64_t>(pull_bytes_ * std::int64_t{2}, context_.config.pull_batch_bytes));
  auto run = read_run(pulled.records, messages_.next());
  if (!run) {
    schedule_.postpone(now + wait_after_error);
    out.push_back(
      log::line_of(log::level::warn, "pull-corrupt", queue_, ": ", sentence(run.error())));
    return;
  }
  if (run->all.empty() && pulled.next <= messages_.next())
    schedule_.postpone(now + wait_after_empty);
  auto all = run->all;
  run_id id;
  if (!all.empty()) id = messages_.add(std::move(*run));
  messages_.advance(pulled.next);
  account();
  pull(now, out); // first, so that the broker works while the listener does
  if (context_.config.orderly)
    deliver_head(now, out);
  else if (!all.empty())
    deliver({.run = id}, pulled.records, all, 0, out);
}

/// Messages are not where this consumer is. Behind the queue's beginning: retention was faster,
/// what is fetched stays good. Beyond its end, or in an earlier life of the queue: the broker has
/// lost the end of its log, or the topic was made again, and these offsets get other messages.
void queue_consumer::correct(const pulled_messages& pulled, time_point now, consumer_effects& out) {
  queue_place next{pulled.next, pulled.history != queue_history{} ? pulled.history : history_};
  bool is_same_topic = history_.topic_created == 0 || next.history.topic_created == 0
                       || next.history.topic_created == history_.topic_created;
  bool is_other_life = pulled.status == pull_status::history_changed;
  if (server_ == server_role::stand_in && is_same_topic) return wait_for_master(pulled, now, out);
  if (is_other_life && is_same_topic && next.offset >= messages_.next()) {
    history_ = next.history; // nothing that we know was lost
    return pull(now, out);
  }
  if (is_other_life)
    out.push_back(log::line_of(log::level::warn, "queue-rewritten", queue_,
                               ": the broker has lost the end of its log, or the topic was deleted "
                               "and created again; consuming resumes at offset ",
                               next.offset, " instead of ", messages_.next().value));
  else
    out.push_back(log::line_of(log::level::warn, "offset-corrected", queue_,
                               ": consuming resumes at offset ", next.offset, " instead of ",
                               messages_.next().value,
                               next.offset < messages_.next()
                                 ? ", because the queue ends there or the broker moved the group"
                                 : ", because the queue now begins there"));
  if (is_other_life || next.offset < messages_.next()) {
    commits_ = {};
    return restart(next, is_same_topic ? unfinished::repeat : unfinished::skip, now, out);
  }
  if (next.offset == messages_.next()) schedule_.postpone(now + wait_after_error);
  messages_.advance(next.offset);
  pull(now, out);
}

/// A slave that stands in lacks the newest messages, or the oldest. What it says of the queue's
/// bounds moves nobody: the master returns with all of them, and consuming goes on where it was.
void queue_consumer::wait_for_master(const pulled_messages& pulled, time_point now,
                                     consumer_effects& out) {
  schedule_.postpone(now + wait_for_copy);
  const bool skips = messages_.next() < pulled.min;
  if (skips && std::exchange(last_failure_, errc::message_not_found) != errc::message_not_found)
    out.push_back(log::line_of(log::level::warn, "messages-at-master", queue_,
                               " waits for its master: the acting master begins at offset ",
                               pulled.min.value, ", and the next message to consume is ",
                               messages_.next()));
}

void queue_consumer::report_damaged(const std::vector<queue_offset>& damaged,
                                    consumer_effects& out) const {
  constexpr std::size_t named_max = 20;
  std::string offsets;
  for (std::size_t i = 0; i < std::min(damaged.size(), named_max); ++i)
    offsets += (i == 0 ? "" : ", ") + std::to_string(damaged[i].value);
  if (damaged.size() > named_max)
    offsets += " and " + std::to_string(damaged.size() - named_max) + " more";
  out.push_back(log::line_of(log::level::warn, "messages-damaged", queue_,
                             ": skipping messages that are corrupt on the broker's disk; offsets ",
                             offsets));
}

// -- delivered ------------------------------------------------------------------------------------

void queue_consumer::deliver(delivery what, const byte_block& records, const batch_part& part,
                             std::int32_t failures, consumer_effects& out) {
  delivery_id id{++context_.last_delivery};
  ++under_way_;
  what.queue = this;
  what.open = part.bytes();
  context_.deliveries.emplace(id, what);
  consume_batch batch;
  batch.delivery = id;
  batch.queue = queue_;
  batch.count = part.count;
  batch.reconsume_times = failures;
  batch.in_order = context_.config.orderly;
  batch.tags = wanted_.tags();
  batch.records = records;
  batch.begin = part.begin;
  batch.end = part.end;
  batch.wanted = token_;
  out.push_back(deliver_batch{std::move(batch)});
}

void queue_consumer::deliver_head(time_point now, consumer_effects& out) {
  if (!context_.config.orderly || state_ != running || head_under_way_) return;
  if (messages_.empty() || now < head_not_before_ || !may_consume(now)) return;
  head_under_way_ = true;
  auto head = *messages_.head();
  const auto& records = messages_.find(head.run)->records;
  deliver({.run = head.run}, records, front_of(records, head.part, context_.sizing.messages()),
          head_failures_, out);
}

/// Delivers what failed before and waits until `due` at most.
void queue_consumer::redeliver(time_point due, consumer_effects& out) {
  for (auto offset : retry_.take_due(due)) {
    const auto& message = retry_.at(offset);
    auto size = static_cast<std::uint32_t>(message.record.size());
    deliver({.run = {}, .redelivered = offset}, message.record, {0, size, 1}, message.failures,
            out);
  }
}

// -- consumed -------------------------------------------------------------------------------------

void queue_consumer::consumed(const delivery& what, const consumed_parts& result, time_point now,
                              consumer_effects& out) {
  if (what.open == 0) --under_way_;
  if (what.redelivered)
    finish_redelivery(what, result, now);
  else if (context_.config.orderly)
    finish_in_order(what, result, now);
  else
    finish_parts(what, result, now);
  if (state_ == leaving && tries_last_) {
    // No broker takes the failed messages of a consumer that assigns its queues.
    const bool still_fails =
      what.redelivered && !result.failed.empty() && !context_.shares_queues();
    if (result.untried == no_offset && !still_fails)
      redeliver(time_point::max(), out);
    else
      end_last_tries(out); // the listener wants no more, or cannot do it
  }
  go_on(now, out);
}

void queue_consumer::returned(const std::vector<queue_offset>& failed, bool is_taken,
                              time_point now, consumer_effects& out) {
  is_returning_ = false;
  for (const auto offset : failed)
    finish_return(offset, is_taken, now, out);
  go_on(now, out);
}

void queue_consumer::finish_return(queue_offset failed, bool is_taken, time_point now,
                                   consumer_effects& out) {
  --under_way_;
  --context_.returning;
  if (is_taken) {
    const auto [first, last] = returned_.value_or(std::pair{failed, failed});
    returned_ = {std::min(first, failed), std::max(last, failed)};
  }
  if (context_.config.orderly) {
    head_under_way_ = false;
    if (!is_taken) return;
    const auto head = *messages_.head();
    messages_.finish(head.run, front_of(messages_.find(head.run)->records, head.part, 1));
    head_failures_ = 0;
    head_not_before_ = {};
  } else if (is_taken) {
    retry_.finished(failed);
    messages_.finish_straggler(failed);
  } else {
    retry_.keep(failed, now);
    // The first one that still fails is where the next owner begins.
    if (state_ == leaving && tries_last_) end_last_tries(out);
  }
}

/// Some messages are done, or wait.
void queue_consumer::go_on(time_point now, consumer_effects& out) {
  account();
  report_failing(now, out);
  send_back(now, out);
  settle(now, out);
  if (state_ != running) return;
  deliver_head(now, out);
  pull(now, out);
}

/// Only one that has failed repeatedly is told of.
std::optional<queue_consumer::failing_message> queue_consumer::failing() const {
  failing_message found{messages_.committable(), head_failures_, head_failed_first_};
  if (!retry_.empty()) {
    const auto& first = retry_.at(retry_.first());
    found = {retry_.first(), first.failures, first.first_failure};
  }
  return found.failures >= failures_told_from ? std::optional{found} : std::nullopt;
}

std::string queue_consumer::problem(time_point now) const {
  const auto message = failing();
  if (!message) return {};
  return name() + " is blocked: its message at offset " + std::to_string(message->offset.value)
         + " has failed " + std::to_string(message->failures) + " times in "
         + duration_text(duration_cast<std::chrono::milliseconds>(now - message->since).count())
         + (context_.config.orderly
              ? "; later messages are not consumed until it succeeds"
              : "; later messages are consumed, but not committed until it succeeds");
}

/// Tells once that a message holds up the queue, and once that it is consumed.
void queue_consumer::report_failing(time_point now, consumer_effects& out) {
  const auto& group = context_.config.consumer_group;
  if (const auto message = failing()) {
    if (std::exchange(reported_, message->offset) == message->offset) return;
    out.push_back(client_event{
      queue_held_up{group, queue_, message->offset.value, message->failures, problem(now)}});
  } else if (reported_ != no_offset && messages_.committable() > reported_) {
    reported_ = no_offset;
    out.push_back(client_event{queue_released{group, queue_}});
  }
}

void queue_consumer::returned(const delivery& what, time_point now, consumer_effects& out) {
  if (what.open == 0) --under_way_;
  if (what.redelivered) retry_.untried(*what.redelivered);
  if (context_.config.orderly) head_under_way_ = false;
  settle(now, out);
}

consumed_parts queue_consumer::failure_of(delivery_id id, const delivery& what,
                                          const batch_part& part) const {
  consumed_parts result{id, {part}, {}, no_offset, {}};
  if (what.redelivered) {
    result.failed.push_back({*what.redelivered});
    return result;
  }
  const auto& records = messages_.find(what.run)->records;
  for (auto rest = part; !rest.empty(); rest.begin = front_of(records, rest, 1).end) {
    result.failed.push_back({offset_at(records, rest.begin), rest.begin});
    if (context_.config.orderly) break;
  }
  return result;
}

/// Members that share queues share what failed, too. Others keep it.
void queue_consumer::give_back(queue_offset offset, std::int32_t delay_level, time_point now) {
  // Broadcasting has no dead letters, so only the application can give a message up.
  if (const auto limit = context_.config.max_reconsume_times;
      context_.broadcasting()
      && (delay_level < 0 || (limit >= 0 && retry_.at(offset).failures > limit))) {
    retry_.finished(offset);
    return messages_.finish_straggler(offset);
  }
  if (!context_.shares_queues()) return retry_.keep(offset, now);
  ++under_way_;
  ++context_.returning;
  const auto& message = retry_.at(offset);
  const auto earlier = check_record(message.record.span()).record.reconsume_times;
  to_return_.push_back({offset, message.record, earlier + message.failures, delay_level});
}

/// The message at the head of the line becomes a dead letter before another one is delivered.
void queue_consumer::give_up_head(queue_offset offset, byte_block record) {
  ++under_way_;
  ++context_.returning;
  head_under_way_ = true;
  const auto earlier = check_record(record.span()).record.reconsume_times;
  to_return_.push_back({offset, std::move(record), earlier + head_failures_, -1});
}

/// One letter at a time, with all that have failed equally often and shall wait equally long. A
/// queue that is fast does not come to the end of its span while they wait for each other.
void queue_consumer::send_back(time_point now, consumer_effects& out) {
  if (is_returning_ || to_return_.empty()) return;
  const bool may_wait =
    state_ == running && messages_.span() < context_.config.consume_concurrently_max_span / 4;
  if (may_wait && now < next_return_) return;
  next_return_ = now + between_returns;
  constexpr std::size_t letter_bytes = 256 * 1024;
  const auto first = to_return_.front();
  std::vector<queue_offset> offsets;
  byte_block::bytes records;
  std::erase_if(to_return_, [&](const failed_message& one) {
    const auto bytes = one.record.span();
    if (one.failures != first.failures || one.delay_level != first.delay_level
        || (!offsets.empty() && records.size() + bytes.size() > letter_bytes))
      return false;
    offsets.push_back(one.offset);
    append_bytes(records, bytes);
    return true;
  });
  is_returning_ = true;
  out.push_back(return_failed{queue_,
                              std::move(offsets),
                              {context_.group(), byte_block{std::move(records)}, first.failures,
                               first.delay_level, context_.config.max_reconsume_times}});
}

void queue_consumer::finish_in_order(const delivery& what, const consumed_parts& result,
                                     time_point now) {
  head_under_way_ = false;
  bool failed = !result.failed.empty();
  auto from = failed ? result.failed.front().offset : result.untried;
  const auto& all = result.parts.front();
  auto done = from == no_offset ? all : part_before(messages_.find(what.run)->records, all, from);
  head_failures_ = (done.empty() ? head_failures_ : 0) + (failed ? 1 : 0);
  if (head_failures_ == 1) head_failed_first_ = now;
  const bool waits = failed || (result.untried != no_offset && !token_.revoked());
  head_not_before_ = waits ? now + context_.config.suspend_current_queue_time : time_point{};
  const auto records = messages_.find(what.run)->records;
  if (failed && planted(bug::pass_failed_orderly))
    return give_up_head(from, copy_record(records, all, from));
  messages_.finish(what.run, done);
  const auto limit = context_.config.max_reconsume_times;
  if (!failed || limit < 0 || head_failures_ <= limit || !context_.shares_queues()) return;
  give_up_head(from, copy_record(records, all, from));
}

void queue_consumer::finish_parts(const delivery& what, const consumed_parts& result,
                                  time_point now) {
  const auto records = messages_.find(what.run)->records;
  std::vector<straggler> stragglers;
  std::vector<queue_offset> failed;
  auto keep = [&](const batch_part& part, queue_offset offset) {
    auto record = copy_record(records, part, offset);
    if (record.empty() || retry_.holds(offset)) return false; // no message of the part is named
    stragglers.push_back({offset, static_cast<std::int64_t>(record.size())});
    retry_.add(offset, std::move(record), now);
    return true;
  };
  for (const auto& part : result.parts) {
    auto rest = part; // from the message that was looked for last
    for (const auto& [offset, from] : result.failed) {
      if (result.untried != no_offset && offset >= result.untried) break;
      if (from >= part.end) break; // in a part behind this one
      rest.begin = std::max(rest.begin, from);
      rest.begin = part_before(records, rest, offset).end;
      if (keep(rest, offset)) failed.push_back(offset);
    }
    if (result.untried == no_offset) continue;
    rest.begin = part_before(records, rest, result.untried).end;
    for (; !rest.empty(); rest.begin = front_of(records, rest, 1).end)
      if (const auto offset = offset_at(records, rest.begin); keep(rest, offset))
        retry_.keep(offset, now);
  }
  for (const auto& part : result.parts)
    messages_.finish(what.run, part, std::exchange(stragglers, {}));
  for (const auto offset : failed)
    give_back(offset, result.delay_level, now);
}

void queue_consumer::finish_redelivery(const delivery& what, const consumed_parts& result,
                                       time_point now) {
  auto offset = *what.redelivered;
  if (result.untried != no_offset) return retry_.untried(offset);
  if (!result.failed.empty()) {
    retry_.failed(offset);
    return give_back(offset, result.delay_level, now);
  }
  retry_.finished(offset);
  messages_.finish_straggler(offset);
}

} // namespace cafmq
