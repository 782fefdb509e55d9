#include "runtime/client/outbox.hpp"

#include <algorithm>

namespace cafmq {

namespace {

/// A send joins the run of its topic when that is among so many last ones.
constexpr std::size_t runs_searched = 8;
/// Blocks of this size are reused. One that grew with the backlog would be copied at each doubling,
/// and get new pages from the kernel each time.
constexpr std::size_t run_bytes_max = std::size_t{56} * 1024;

} // namespace

outbox::put_result outbox::await_room(std::unique_lock<std::mutex>& lock, const outgoing& send) {
  auto has_room = [&] { return shut_ || budget_.has_room(send.count); };
  if (send.holds_room && !has_room() && !client_scope::is_active()) {
    if (!blocks_) return put_result::full;
    room_.wait(lock, has_room);
  }
  return shut_ ? put_result::shut : put_result::left;
}

outgoing_run& outbox::run_of(const topic_name& topic) {
  std::size_t searched = 0;
  for (auto run = runs_.rbegin(); run != runs_.rend() && searched < runs_searched;
       ++run, ++searched) {
    if (run->topic != topic) continue;
    if (run->sends.empty() || run->drafts.size() + run->sends.back().bytes <= run_bytes_max)
      return *run;
    last_run_bytes_ = run_bytes_max;
    last_run_sends_ = run->sends.size();
    break;
  }
  auto& run = runs_.emplace_back(outgoing_run{topic, {}, {}});
  run.drafts.reserve(last_run_bytes_);
  run.sends.reserve(last_run_sends_);
  return run;
}

std::vector<outgoing_run> outbox::take() {
  std::lock_guard lock{mutex_};
  woken_ = false;
  last_run_bytes_ = runs_.size() == 1 ? std::min(runs_.front().drafts.size(), run_bytes_max) : 0;
  last_run_sends_ = runs_.size() == 1 ? runs_.front().sends.size() : 0;
  return std::exchange(runs_, {});
}

void outbox::release(std::int64_t messages, std::int64_t bytes) {
  bool tell = false;
  {
    std::lock_guard lock{mutex_};
    budget_.release(messages, bytes);
    // Held-back senders go on when a good part is free, not one by one.
    tell = budget_.is_half_free();
  }
  if (tell) room_.notify_all();
}

void outbox::await_empty() {
  std::unique_lock lock{mutex_};
  room_.wait(lock, [&] { return budget_.messages == 0; });
}

void outbox::shut() {
  {
    std::lock_guard lock{mutex_};
    shut_ = true;
  }
  room_.notify_all();
}

} // namespace cafmq
