#include "actors/client/producer/send_lane.hpp"

#include <algorithm>
#include <cassert>
#include <ranges>
#include <utility>

#include "messages/append_bytes.hpp"

namespace cafmq {

bool gathering::takes(const outgoing& send, std::size_t bytes_max) const {
  return sends.empty()
         || (drafts.size() + send.bytes <= bytes_max && sends.front().wait_store == send.wait_store
             && sends.front().half == send.half && sends.front().delay == send.delay
             && sends.front().priority == send.priority && !send.alone && !sends.front().alone);
}

void gathering::add(outgoing send, std::span<const std::uint8_t> records) {
  append_bytes(drafts, records);
  earliest_deadline = std::min(earliest_deadline, send.deadline);
  sends.push_back(std::move(send));
}

bool send_lane::has_full_batch() const {
  return waiting_.size() > 1
         || (!waiting_.empty() && waiting_.front().drafts.size() >= batch_bytes_max_);
}

void send_lane::add(outgoing send, std::span<const std::uint8_t> records) {
  auto* batch = batch_for(send);
  if (batch == nullptr || !batch->takes(send, batch_bytes_max_)) {
    batch = &waiting_.emplace_back();
    batch->drafts.reserve(last_batch_bytes_);
    batch->sends.reserve(last_batch_sends_);
  }
  batch->add(std::move(send), records);
}

/// A send that may take any queue has no order, so it can pass those of other priorities.
gathering* send_lane::batch_for(const outgoing& send) {
  constexpr std::size_t passed_max = 32;
  const bool may_pass = send.priority != no_priority && !send.choice;
  for (auto& batch : waiting_ | std::views::reverse | std::views::take(passed_max))
    if (!may_pass || batch.sends.front().priority == send.priority) return &batch;
  return nullptr;
}

bool send_lane::holds_late(std::chrono::steady_clock::time_point now) {
  for (auto& batch : waiting_) {
    if (batch.earliest_deadline > now) continue;
    batch.earliest_deadline =
      std::ranges::min_element(batch.sends, {}, &outgoing::deadline)->deadline;
    if (batch.earliest_deadline <= now) return true;
  }
  return false;
}

gathering send_lane::take() {
  assert(!empty());
  auto first = std::move(waiting_.front());
  waiting_.pop_front();
  last_batch_bytes_ = std::min(first.drafts.size(), batch_bytes_max_);
  last_batch_sends_ = first.sends.size();
  return first;
}

} // namespace cafmq
