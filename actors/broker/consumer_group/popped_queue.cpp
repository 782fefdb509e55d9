#include "actors/broker/consumer_group/popped_queue.hpp"

#include <algorithm>

#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

constexpr std::size_t again_max = 4'096;
constexpr std::int32_t read_at_once = 1'024;
constexpr std::chrono::milliseconds between_reads{100}; ///< of messages that are not readable yet

} // namespace

popped_queue::popped_queue(const pop_progress& known, time_point now, wall_time_ms wall)
    : since_(known.since), next_(std::max(known.next, known.ahead.end)), given_end_(next_) {
  for (const auto* some : {&known.open, &known.ahead.open})
    for (const auto& one : *some) {
      // The clock of the former leader may have been far ahead.
      const std::chrono::milliseconds rest{one.visible_at - std::max(wall, known.saved_at)};
      reopen(one, std::min(rest, invisible_limit), now);
    }
  std::map<std::uint32_t, queue_offset> backlogs;
  for (const auto& [order, from] : known.ahead.backlogs)
    if (const auto first = std::max(from, known.next); first < next_)
      backlogs.emplace(order, first);
  unused_.reset(backlogs);
}

void popped_queue::reopen(const open_message& saved, std::chrono::milliseconds hidden_for,
                          time_point now) {
  auto& mine = open_[saved.offset];
  mine.count = saved.deliveries;
  mine.order = saved.order;
  if (saved.order != 0) orders_.emplace(saved.order, saved.offset);
  if (saved.deliveries == 0 || hidden_for.count() <= 0) {
    unread_.insert(saved.offset);
    return;
  }
  mine.visible_at = now + hidden_for;
  held_.emplace(mine.visible_at, saved.offset);
}

// -- reading --------------------------------------------------------------------------------------

pop_buffer::blocked_check popped_queue::is_blocked() const {
  return [this](std::uint32_t order) { return before(order, next_).has_value(); };
}

void popped_queue::make_room() {
  if (!orders_.empty()) unused_.make_room(is_blocked());
}

std::optional<popped_queue::wish> popped_queue::next_new() const {
  if (unused_.is_full() || std::max(open_.size(), unused_.backlog_count()) >= open_max)
    return std::nullopt;
  return wish{next_, read_at_once};
}

void popped_queue::begin_at(const pulled_messages& found) {
  // The queue begins later now, ends earlier, or belongs to another topic.
  // What lies from `found.next` on is read again as new. Open messages before it are retained.
  std::vector<queue_offset> gone;
  for (const auto& [offset, one] : open_)
    if (offset >= found.next) gone.push_back(offset);
  for (const auto offset : gone)
    finish(offset);
  const bool have_expired = found.next > next_ || found.next <= found.min;
  auto backlogs = unused_.as_backlogs();
  std::erase_if(backlogs,
                [&](const auto& one) { return have_expired || one.second >= found.next; });
  unused_.reset(backlogs);
  early_.clear();
  next_ = given_end_ = found.next;
}

void popped_queue::retry_backlogs_after(time_point now) {
  if (!backlogs_readable_at_) backlogs_readable_at_ = now + between_reads;
}

void popped_queue::take_new(const wish& asked, const pulled_messages& found, time_point now) {
  if (asked.from != next_) return; // the queue goes on elsewhere meanwhile
  history_ = found.history;
  if (found.status == pull_status::offset_illegal || found.status == pull_status::history_changed)
    return begin_at(found);
  unused_.hold(found.held);
  if (!found.held.empty()) retry_backlogs_after(now);
  for_each_pulled(found.records, [this](queue_offset offset, place record) {
    if (early_.erase(offset) == 0) unused_.add(offset, std::move(record));
  });
  next_ = found.next;
  early_.erase(early_.begin(), early_.lower_bound(next_));
}

/// A record keeps its whole block in memory.
std::size_t popped_queue::redelivery_bytes() const {
  std::set<const std::uint8_t*> blocks;
  std::size_t bytes = 0;
  for (const auto offset : again_)
    if (const auto& block = open_.at(offset).record.block; blocks.insert(block.data()).second)
      bytes += block.size();
  return bytes;
}

void popped_queue::drop_redeliveries(bool only_blocked) {
  std::erase_if(again_, [&](queue_offset offset) {
    auto& one = open_.at(offset);
    if (only_blocked && !before(one.order, offset)) return false;
    one.record = {};
    unread_.insert(offset);
    return true;
  });
}

/// Beyond the limits it reads only what a pop could not do without: all that were read may wait
/// for an earlier message, or for the member that has asked once more.
std::optional<queue_offset> popped_queue::next_redelivery() const {
  if (unread_.empty()) return std::nullopt;
  if (!is_memory_tight_ && again_.size() < again_max && redelivery_bytes() < pop_buffer::bytes_max)
    return *unread_.begin();
  const auto is_kept = [this](queue_offset one) {
    return kept_.contains({open_.at(one).visible_at, one});
  };
  const auto is_first = [this](queue_offset one) { return !before(open_.at(one).order, one); };
  const bool is_any_ready =
    std::ranges::any_of(again_, [&](queue_offset one) { return is_first(one) && !is_kept(one); });
  for (const auto offset : unread_)
    if ((!is_any_ready || is_kept(offset)) && is_first(offset)) return offset;
  return std::nullopt;
}

std::optional<popped_queue::wish> popped_queue::next_again() const {
  if (const auto first = next_redelivery()) {
    // Neighbours come together, with those between them that nobody needs.
    const auto behind =
      unread_.lower_bound(*first + (again_.size() < again_max ? read_at_once : 1));
    return wish{*first, static_cast<std::int32_t>(*std::prev(behind) - *first) + 1};
  }
  const auto from = unused_.needed_backlog(is_blocked());
  if (!from) return std::nullopt;
  return wish{*from, unused_.was_held_at(*from) ? 1 : read_at_once, true};
}

void popped_queue::take_again(const wish& asked, const pulled_messages& found, time_point now) {
  if (asked.is_backlog) {
    if (found.next <= asked.from || !found.held.empty()) retry_backlogs_after(now);
    if (found.next <= asked.from) return unused_.defer_at(asked.from);
    return unused_.refill(found.records, asked.from, found.next, next_, found.held);
  }
  // A new master hides its newest messages until its slaves have confirmed them.
  if (found.status == pull_status::no_new_message) {
    for (auto i = unread_.lower_bound(asked.from); i != unread_.end(); i = unread_.erase(i)) {
      auto& one = open_.at(*i);
      kept_.erase({one.visible_at, *i});
      one.visible_at = now + between_reads;
      one.attempt = 0;
      held_.emplace(one.visible_at, *i);
    }
    return;
  }
  for_each_pulled(found.records, [this](queue_offset offset, place record) {
    if (unread_.erase(offset) == 0) return;
    open_.at(offset).record = std::move(record);
    again_.insert(offset);
  });
  // What did not come is not there any more: its file has expired, or the disk has damaged it.
  const auto tried = std::max(found.next, asked.from + 1);
  const std::vector<queue_offset> gone{unread_.lower_bound(asked.from), unread_.lower_bound(tried)};
  for (const auto offset : gone)
    finish(offset);
}

bool popped_queue::has_run(std::int32_t count_max, bool is_at_end) const {
  if (next_again()) return false;
  return is_at_end || !next_new()
         || std::ssize(again_) + std::ssize(unused_.messages()) >= count_max;
}

/// The progress can end here, with the buffered messages before it as open ones. Earlier releases
/// know only that form. nullopt: they are too many.
std::optional<queue_offset> popped_queue::end_without_backlogs() const {
  const auto& buffered = unused_.messages();
  if (unused_.backlog_count() > 0) return std::nullopt;
  if (buffered.empty()) return next_;
  if (buffered.front().offset >= given_end_) return buffered.front().offset;
  if (open_.size() + buffered.size() > again_max) return std::nullopt;
  return given_end_;
}

void popped_queue::drop_unused() {
  const auto end = end_without_backlogs();
  if (!end) return unused_.reset(unused_.as_backlogs());
  next_ = *end;
  for (const auto& one : unused_.messages())
    if (one.offset < next_) reopen({one.offset, 0, 0, one.record.order()}, {}, {});
  unused_.reset();
}

// -- giving ---------------------------------------------------------------------------------------

std::optional<queue_offset> popped_queue::before(std::uint32_t order, queue_offset offset) const {
  const auto behind = orders_.lower_bound({order, offset});
  if (behind == orders_.begin() || std::prev(behind)->first != order) return std::nullopt;
  return std::prev(behind)->second;
}

bool popped_queue::may_go(const giving& to, std::uint32_t order, queue_offset offset) const {
  if (order == 0) return true;
  const auto earlier = before(order, offset);
  if (!earlier) return true;
  if (planted(bug::overtake_failed_message) && open_.at(*earlier).has_failed) return true;
  if (!to.offsets.contains(*earlier)) return false; // that one goes with all before it
  // A consumer that keeps passing over one message must not work through the rest of its group.
  const auto known = open_.find(offset);
  return !to.overtaken.contains(order) || (known != open_.end() && known->second.count > 0);
}

void popped_queue::hand_out(giving& to, queue_offset offset, const place& record,
                            std::uint32_t order) {
  const auto bytes = record.bytes();
  to.records.insert(to.records.end(), bytes.begin(), bytes.end());
  auto& mine = open_[offset];
  kept_.erase({mine.visible_at, offset});
  mine.visible_at = to.now + to.wanted.invisible;
  mine.record = {};
  mine.has_failed = mine.was_done = false;
  mine.attempt = to.wanted.attempt;
  if (order != 0) {
    mine.order = order;
    orders_.emplace(order, offset);
  }
  if (to.wanted.order == pop_order::in_runs) to.offsets.insert(offset);
  if (mine.is_overtaken) to.overtaken.insert(order);
  held_.emplace(mine.visible_at, offset);
  given_end_ = std::max(given_end_, offset + 1);
  ++to.messages.count;
  if (!std::exchange(mine.is_suspended, false)) ++mine.count;
  to.messages.deliveries.push_back(mine.count);
}

void popped_queue::give_again(giving& to) {
  for (auto i = again_.begin(); i != again_.end() && to.messages.count < to.wanted.count_max;) {
    const auto offset = *i;
    const auto& one = open_.at(offset);
    const auto record = one.record;
    const bool is_kept =
      one.attempt != to.wanted.attempt && kept_.contains({one.visible_at, offset});
    const auto order = to.wanted.order == pop_order::none ? 0 : one.record.order();
    if (is_kept || !may_go(to, order, offset)) {
      ++i;
      continue;
    }
    if (!to.has_room(record)) return;
    i = again_.erase(i);
    hand_out(to, offset, record, order);
  }
}

void popped_queue::give_new(giving& to) {
  using choice = pop_buffer::choice;
  unused_.offer([&](const pop_buffer::message& one) {
    if (to.messages.count >= to.wanted.count_max || open_.size() >= open_max
        || !to.has_room(one.record))
      return choice::stop;
    const auto order = to.wanted.order == pop_order::none ? 0 : one.record.order();
    if (!may_go(to, order, one.offset)) return choice::keep;
    hand_out(to, one.offset, one.record, order);
    return choice::take;
  });
}

void popped_queue::repeat(std::uint32_t attempt) {
  if (attempt == 0) return;
  std::vector<queue_offset> theirs;
  for (const auto& [until, offset] : held_)
    if (const auto& one = open_.at(offset); one.attempt == attempt && !one.has_failed)
      theirs.push_back(offset);
  for (const auto offset : theirs) {
    auto& one = open_.at(offset);
    lie_ready(offset);
    --one.count;
    kept_.emplace(one.visible_at, offset);
  }
}

bool popped_queue::has_ready(const terms& wanted) const {
  const giving to{wanted, {}};
  const auto is_free = [&](queue_offset offset, const place& record) {
    return wanted.order == pop_order::none || may_go(to, record.order(), offset);
  };
  const auto is_own = [&](const auto& held) {
    const auto& one = open_.at(held.second);
    return one.attempt == wanted.attempt && !one.has_failed;
  };
  return std::ranges::any_of(again_,
                             [&](queue_offset one) { return is_free(one, open_.at(one).record); })
         || (open_.size() < open_max
             && std::ranges::any_of(
               unused_.messages(),
               [&](const auto& one) { return is_free(one.offset, one.record); }))
         || (wanted.attempt != 0 && std::ranges::any_of(held_, is_own));
}

popped_messages popped_queue::give(const terms& wanted, time_point now) {
  giving to{wanted, now};
  if (wanted.takes_retries) give_again(to);
  give_new(to);
  return finished(std::move(to));
}

popped_messages popped_queue::give_dead(std::int32_t deliveries_max, time_point now) {
  constexpr std::chrono::minutes patience{1}; // then it is tried again
  const terms wanted{.invisible = patience};
  giving to{wanted, now};
  const auto dead = std::ranges::find_if(again_, [&](queue_offset offset) {
    const auto& one = open_.at(offset);
    return (one.count >= deliveries_max && !one.was_done && !one.is_suspended) || one.is_hopeless;
  });
  if (dead == again_.end()) return finished(std::move(to));
  const auto offset = *dead;
  again_.erase(dead);
  const auto& one = open_.at(offset);
  const auto record = one.record;
  hand_out(to, offset, record, one.order);
  return finished(std::move(to));
}

popped_messages popped_queue::finished(giving what) const {
  what.messages.history = history_;
  what.messages.since = since_;
  what.messages.records = byte_block{std::move(what.records)};
  return std::move(what.messages);
}

// -- the end of a delivery ------------------------------------------------------------------------

void popped_queue::finish(queue_offset offset) {
  const auto known = open_.find(offset);
  if (known == open_.end()) return;
  held_.erase({known->second.visible_at, offset});
  kept_.erase({known->second.visible_at, offset});
  unread_.erase(offset);
  again_.erase(offset);
  orders_.erase({known->second.order, offset});
  open_.erase(known);
}

void popped_queue::lie_ready(queue_offset offset) {
  auto& one = open_.at(offset);
  held_.erase({one.visible_at, offset});
  kept_.erase({one.visible_at, offset});
  if (!again_.contains(offset)) unread_.insert(offset);
}

/// Without message groups the queue is consumed as at Apache, where all behind a failed message of
/// a run come again.
bool popped_queue::follows_failure(const delivery& one, queue_offset offset) const {
  if (one.order != ungrouped_order) return false;
  const auto earlier = before(one.order, offset);
  return earlier && open_.at(*earlier).has_failed;
}

bool popped_queue::settle(const pop_receipt& receipt, pop_outcome outcome,
                          std::chrono::milliseconds after, time_point now) {
  if (receipt.since < since_) return false;
  const auto known = open_.find(receipt.offset);
  if (known == open_.end()) {
    // A former leader may have given it out, and nobody has told this one.
    if (receipt.offset < next_ || outcome != pop_outcome::done || early_.size() >= open_max)
      return false;
    return early_.insert(receipt.offset).second;
  }
  auto& one = known->second;
  if (one.count != receipt.delivery) return false;
  if (outcome == pop_outcome::done && !follows_failure(one, receipt.offset)) {
    if (const auto earlier = one.order == 0 ? std::nullopt : before(one.order, receipt.offset))
      open_.at(*earlier).is_overtaken = true;
    finish(receipt.offset);
    return true;
  }
  if (outcome == pop_outcome::untried) --one.count;
  one.has_failed = outcome != pop_outcome::hopeless;
  one.was_done = outcome == pop_outcome::done;
  one.is_hopeless = outcome == pop_outcome::hopeless;
  one.is_suspended = outcome == pop_outcome::suspended;
  lie_ready(receipt.offset);
  if (!hides(outcome) || after.count() <= 0) return true;
  again_.erase(receipt.offset);
  unread_.erase(receipt.offset);
  one.record = {};
  one.visible_at = now + after;
  held_.emplace(one.visible_at, receipt.offset);
  return true;
}

bool popped_queue::is_finished(const pop_receipt& receipt, bool is_own) const {
  const auto offset = receipt.offset;
  if (receipt.since < since_ || open_.contains(offset)) return false;
  if (offset >= next_) return early_.contains(offset);
  if (std::ranges::binary_search(unused_.messages(), offset, {}, &pop_buffer::message::offset))
    return false;
  // If its pop was lost with a former leader, it may be in a backlog.
  return is_own || unused_.backlog_count() == 0 || offset < committed();
}

void popped_queue::expire(time_point now) {
  if (backlogs_readable_at_ && *backlogs_readable_at_ <= now) {
    backlogs_readable_at_.reset();
    unused_.retry_deferred();
  }
  while (!kept_.empty() && kept_.begin()->first <= now)
    kept_.erase(kept_.begin());
  while (!held_.empty() && held_.begin()->first <= now)
    lie_ready(held_.begin()->second);
}

void popped_queue::expire_others(std::uint32_t attempt, bool in_order) {
  for (const auto& [offset, one] : open_)
    if (one.attempt != attempt && (in_order || one.order == 0)) lie_ready(offset);
}

std::optional<popped_queue::time_point> popped_queue::next_expiry() const {
  auto next = backlogs_readable_at_;
  for (const auto* some : {&held_, &kept_})
    if (!some->empty() && (!next || some->begin()->first < *next)) next = some->begin()->first;
  return next;
}

queue_offset popped_queue::committed() const {
  auto first = unused_.first().value_or(next_);
  if (!open_.empty()) first = std::min(first, open_.begin()->first);
  return first;
}

std::optional<std::set<std::uint32_t>> popped_queue::unfinished_before(queue_offset end) const {
  if (next_ < end) return std::nullopt;
  std::set<std::uint32_t> result;
  for (const auto& [order, offset] : orders_)
    if (offset < end) result.insert(order);
  for (const auto& [order, offset] : unused_.as_backlogs())
    if (offset < end) result.insert(order);
  return result;
}

pop_progress popped_queue::progress(const local_queue& queue, time_point now,
                                    wall_time_ms wall) const {
  const auto end = end_without_backlogs();
  pop_progress result{queue, since_, wall, end ? *end : unused_.first().value_or(next_)};
  if (!end) result.ahead = {next_, {}, unused_.as_backlogs()};
  for (const auto& [offset, one] : open_) {
    const auto rest =
      std::chrono::duration_cast<std::chrono::milliseconds>(one.visible_at - now).count();
    const std::pair until{one.visible_at, offset};
    const auto is_held = held_.contains(until) || kept_.contains(until);
    (offset < result.next ? result.open : result.ahead.open)
      .push_back({offset, one.count, is_held ? wall + rest : 0, one.order});
  }
  if (!end) return result;
  for (const auto& one : unused_.messages()) // others of their groups are not finished
    if (one.offset < *end) result.open.push_back({one.offset, 0, 0, one.record.order()});
  std::ranges::sort(result.open, {}, &open_message::offset);
  return result;
}

} // namespace cafmq
