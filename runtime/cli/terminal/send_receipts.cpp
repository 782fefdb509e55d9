#include "runtime/cli/terminal/send_receipts.hpp"

#include <algorithm>

#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

void send_receipts::stored(const send_result& result) {
  count(result);
  if (!as_json_) return;
  const auto& queue = result.queue();
  printer_.print(json_line{}
                   .text("status", name_of(result.status()))
                   .text("msgId", result.msg_id())
                   .text("offsetMsgId", result.offset_msg_id())
                   .text("topic", queue.topic.value)
                   .text("brokerName", queue.broker.value)
                   .number("queueId", queue.id.value)
                   .number("queueOffset", result.queue_offset())
                   .flag("repeat", result.is_repeat())
                   .str());
}

void send_receipts::ended(const transaction_result& result) {
  constexpr std::array names{"OPEN", "COMMITTED", "ROLLED_BACK"};
  const auto how = static_cast<std::size_t>(result.state);
  {
    const std::lock_guard lock{mutex_};
    ++transactions_[how];
    outage_begin_.reset();
    if (result.is_repeat) ++repeated_transactions_;
    if (result.state != result.local_state && undecided_++ == 0)
      say("the broker has not confirmed the decision about transaction " + result.msg_id);
  }
  if (as_json_)
    printer_.print(json_line{}
                     .text("status", names[how])
                     .text("msgId", result.msg_id)
                     .text("topic", result.queue.topic.value)
                     .text("brokerName", result.queue.broker.value)
                     .number("queueId", result.queue.id.value)
                     .flag("repeat", result.is_repeat)
                     .str());
}

void send_receipts::failed(const failure& why, std::span<const std::int64_t> lines) {
  const auto messages = std::ssize(lines);
  const bool may_be_stored = why.code == errc::outcome_unknown;
  const std::lock_guard lock{mutex_};
  if (why.code != errc::message_illegal) {
    last_failure_ = std::chrono::steady_clock::now();
    outage_begin_ = outage_begin_.value_or(last_failure_);
  }
  (may_be_stored ? unknown_ : failed_) += messages;
  (may_be_stored ? unknown_lines_ : failed_lines_).add(lines.front(), lines.back());
  if (as_json_)
    printer_.print(json_line{}
                     .text("status", may_be_stored ? "UNKNOWN" : "FAILED")
                     .number("code", static_cast<std::int64_t>(why.code))
                     .text("error", why.sentence)
                     .number("messages", messages)
                     .number("line", lines.front())
                     .number("lastLine", lines.back())
                     .str());
  // One sentence a kind of failure: a broker that is away fails thousands of sends alike.
  if (told_.insert(why.code).second)
    say((may_be_stored ? "possibly stored: " : "not stored: ") + why.sentence);
}

std::int64_t send_receipts::failures() const {
  const std::lock_guard lock{mutex_};
  return failed_ + unknown_ + undecided_;
}

bool send_receipts::has_acknowledged() const {
  const std::lock_guard lock{mutex_};
  return stored_ + repeats_ > 0 || transactions_ != decltype(transactions_){};
}

std::chrono::steady_clock::duration send_receipts::outage() const {
  const std::lock_guard lock{mutex_};
  return last_failure_ - outage_begin_.value_or(last_failure_);
}

void send_receipts::say_missing_lines() const {
  const std::lock_guard lock{mutex_};
  if (!failed_lines_.empty()) say("lines that were not stored: " + failed_lines_.text());
  if (!unknown_lines_.empty()) say("lines that may be stored: " + unknown_lines_.text());
}

std::string send_receipts::summary(double seconds) const {
  const std::lock_guard lock{mutex_};
  if (const auto all = transactions_[0] + transactions_[1] + transactions_[2]; all > 0)
    return "transactions: committed " + grouped(transactions_[1]) + ", rolled back "
           + grouped(transactions_[2]) + ", open " + grouped(transactions_[0]) + ", failed "
           + grouped(failed_ + unknown_) + ", "
           + grouped(static_cast<std::int64_t>(static_cast<double>(all) / seconds))
           + " per second\n"
           + (repeated_transactions_ > 0
                ? "repeats " + grouped(repeated_transactions_)
                    + ": the topic had their keys, so their commits add no message\n"
                : "")
           + (transactions_[0] > 0 ? "cafmq transaction list shows those that are open\n" : "");
  std::string text = "stored " + grouped(stored_) + ", failed " + grouped(failed_);
  if (unknown_ > 0) text += ", possibly stored " + grouped(unknown_);
  if (repeats_ > 0) text += ", repeats " + grouped(repeats_);
  const auto acknowledged = static_cast<double>(stored_ + repeats_);
  text += ", " + grouped(static_cast<std::int64_t>(acknowledged / seconds)) + " per second\n";
  if (repeats_ > 0)
    text += (repeats_ == 1 ? "the repeat" : "the first repeat") + first_repeat_ + "\n";
  text_table table{{"broker", "queue", "messages", "first offset", "last offset"}};
  const auto shown = [this](std::int64_t offset) { return are_delayed_ ? "-" : grouped(offset); };
  for (const auto& [queue, span] : queues_)
    table.add({queue.broker.value, std::to_string(queue.id.value), grouped(span.count),
               shown(span.first), shown(span.last)});
  return table.empty() ? text : text + table.render();
}

void send_receipts::count(const send_result& result) {
  const std::lock_guard lock{mutex_};
  outage_begin_.reset();
  const auto& queue = result.queue();
  if (result.is_repeat()) {
    if (repeats_++ == 0)
      first_repeat_ = " was stored earlier as message " + printable_line(result.msg_id())
                      + ", in queue " + queue.broker.value + "/" + std::to_string(queue.id.value);
    return;
  }
  ++stored_;
  auto& span = queues_.try_emplace(queue, result.queue_offset(), 0, 0).first->second;
  span.first = std::min(span.first, result.queue_offset());
  span.last = std::max(span.last, result.queue_offset());
  ++span.count;
}

} // namespace cafmq::program
