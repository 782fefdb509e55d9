#include "runtime/client/listener_job.hpp"

#include <algorithm>
#include <cassert>
#include <utility>

#include "actors/support/log.hpp"

namespace cafmq {

bool listener_job::claim(shared_batch& from, const batch_reader& reader, std::int32_t call_size) {
  messages_.clear();
  batch_ = &from.batch();
  part_ = from.claim(call_size);
  call_size_ = static_cast<std::size_t>(call_size);
  consumed_ = 0;
  outcome_ = consume_status::success;
  if (part_.empty()) return false;
  messages_.reserve(static_cast<std::size_t>(part_.count));
  const bool is_whole = reader.read(part_.begin, part_.end, [this](received_message&& one) {
    messages_.push_back(std::move(one));
    return true;
  });
  if (!is_whole) report_damage(batch_->queue);
  return true;
}

std::span<const received_message> listener_job::current() const {
  const auto rest = std::span{messages_}.subspan(consumed_);
  return rest.first(std::min(rest.size(), call_size_));
}

std::span<const received_message> listener_job::next_call() {
  if (outcome_.status != consume_status::success || current().empty()) return {};
  if (!batch_->in_order || !batch_->wanted.revoked()) return current();
  outcome_ = consume_status::not_begun;
  return {};
}

void listener_job::complete_call(const consume_outcome& outcome) {
  assert(!current().empty());
  outcome_ = outcome;
  if (outcome.status == consume_status::success) consumed_ += current().size();
}

bool listener_job::add_to(consumed_parts& report) const {
  const bool is_untried = outcome_.status == consume_status::not_begun;
  const bool has_failed = !is_untried && outcome_.status != consume_status::success;
  auto& parts = report.parts;
  if (!parts.empty()) {
    if (report.delivery != batch_->delivery || parts.back().end > part_.begin) return false;
    if (is_untried || report.untried != no_offset) return false;
    if (has_failed && !report.failed.empty() && report.delay_level != outcome_.delay_level)
      return false;
  }
  report.delivery = batch_->delivery;
  if (parts.empty() || parts.back().end != part_.begin) {
    parts.push_back(part_);
  } else {
    parts.back().end = part_.end;
    parts.back().count += part_.count;
  }
  if (is_untried) report.untried = {current().front().queue_offset()};
  if (!has_failed) return true;
  if (!batch_->in_order) report.delay_level = outcome_.delay_level;
  for (const auto& one : batch_->in_order ? current().first(1) : current())
    report.failed.push_back({{one.queue_offset()}, part_.begin});
  return true;
}

void report_damage(const message_queue& queue) {
  log::error("messages-damaged", "a pull response for queue ", queue.id, " of topic ", queue.topic,
             " on broker ", queue.broker, " contains a corrupt record, which is skipped");
}

void report_listener_timeout(const received_message& first) {
  log::warn("listener-slow", "a listener timed out; ",
            log::one_message{first.msg_id(), first.trace_id()}, " at offset ",
            log::as{"offset", first.queue_offset()}, " of queue ",
            log::as{"queue", first.queue_id()}, " of topic ", log::as{"topic", first.queue_topic()},
            " counts as failed");
}

} // namespace cafmq
