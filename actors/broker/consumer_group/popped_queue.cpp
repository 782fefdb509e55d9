#include "actors/broker/consumer_group/popped_queue.hpp"

#include <algorithm>
#include <iterator>

namespace cafmq {

namespace {

constexpr std::size_t again_max = 4'096;
constexpr std::int32_t read_at_once = 1'024;
constexpr std::chrono::milliseconds between_reads{100}; ///< of messages that are not readable yet

std::uint32_t order_for(const delivery_table::response& to, const pulled_record& record) {
  return to.wanted.order == pop_order::none ? 0 : record.order();
}

} // namespace

popped_queue::popped_queue(const pop_progress& known, time_point now, wall_time_ms wall)
    : since_(known.since), next_(std::max(known.next, known.ahead.end)), given_end_(next_) {
  for (const auto* some : {&known.open, &known.ahead.open})
    for (const auto& one : *some)
      open_.restore(one, now, std::max(wall, known.saved_at));
  std::map<std::uint32_t, queue_offset> backlogs;
  for (const auto& [order, from] : known.ahead.backlogs)
    if (const auto first = std::max(from, known.next); first < next_)
      backlogs.emplace(order, first);
  unused_.reset(backlogs);
}

// -- reading --------------------------------------------------------------------------------------

pop_buffer::blocked_check popped_queue::is_blocked() const {
  return [this](std::uint32_t order) { return open_.before(order, next_).has_value(); };
}

void popped_queue::make_room() {
  if (!open_.orders().empty()) unused_.make_room(is_blocked());
}

std::optional<popped_queue::wish> popped_queue::next_new() const {
  if (unused_.is_full() || std::max(open_.size(), unused_.backlog_count()) >= open_max)
    return std::nullopt;
  return wish{next_, read_at_once};
}

void popped_queue::begin_at(const pulled_messages& found) {
  // The queue begins later now, ends earlier, or belongs to another topic.
  // What lies from `found.next` on is read again as new. Open messages before it are retained.
  open_.finish_from(found.next);
  again_.erase(again_.lower_bound(found.next), again_.end());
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
  for_each_pulled(found.records, [this](queue_offset offset, pulled_record record) {
    if (early_.erase(offset) == 0) unused_.add(offset, std::move(record));
  });
  next_ = found.next;
  early_.erase(early_.begin(), early_.lower_bound(next_));
}

/// A record keeps its whole block in memory.
std::size_t popped_queue::redelivery_bytes() const {
  std::set<const std::uint8_t*> blocks;
  std::size_t bytes = 0;
  for (const auto& [offset, record] : again_)
    if (blocks.insert(record.block.data()).second) bytes += record.block.size();
  return bytes;
}

void popped_queue::drop_redeliveries(bool only_blocked) {
  std::erase_if(again_,
                [&](const auto& one) { return !only_blocked || open_.is_blocked(one.first); });
}

/// The visible messages that were not read again.
std::vector<queue_offset> popped_queue::unread_in(queue_offset from, queue_offset end) const {
  std::vector<queue_offset> result;
  std::copy_if(open_.visible().lower_bound(from), open_.visible().lower_bound(end),
               std::back_inserter(result), [this](auto one) { return !again_.contains(one); });
  return result;
}

/// Beyond the limits it reads only what a pop could not do without: all that were read may wait
/// for an earlier message, or for the member that they are reserved for.
std::optional<queue_offset> popped_queue::next_redelivery() const {
  if (open_.visible().size() == again_.size()) return std::nullopt;
  const bool has_room =
    !is_memory_tight_ && again_.size() < again_max && redelivery_bytes() < pop_buffer::bytes_max;
  const bool is_any_ready = !has_room && std::ranges::any_of(again_, [this](const auto& one) {
    return !open_.is_blocked(one.first) && !open_.is_reserved(one.first);
  });
  for (const auto one : open_.visible())
    if (!again_.contains(one)
        && (has_room || ((!is_any_ready || open_.is_reserved(one)) && !open_.is_blocked(one))))
      return one;
  return std::nullopt;
}

std::optional<popped_queue::wish> popped_queue::next_again() const {
  if (const auto first = next_redelivery()) {
    // Neighbours come together, with those between them that nobody needs.
    const auto last = unread_in(*first, *first + (again_.size() < again_max ? read_at_once : 1));
    return wish{*first, static_cast<std::int32_t>(last.back() - *first) + 1};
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
    for (const auto offset : unread_in(asked.from, {INT64_MAX}))
      open_.postpone(offset, now + between_reads);
    return;
  }
  for_each_pulled(found.records, [this](queue_offset offset, pulled_record record) {
    if (open_.visible().contains(offset)) again_.try_emplace(offset, std::move(record));
  });
  // What did not come is not there any more: its file has expired, or the disk has damaged it.
  for (const auto offset : unread_in(asked.from, std::max(found.next, asked.from + 1)))
    open_.finish(offset);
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
    if (one.offset < next_) open_.restore({one.offset, 0, 0, one.record.order()}, {}, 0);
  unused_.reset();
}

// -- giving ---------------------------------------------------------------------------------------

void popped_queue::give_again(response& to) {
  for (auto i = again_.begin(); i != again_.end() && !to.is_full();) {
    const auto& [offset, record] = *i;
    const auto order = order_for(to, record);
    if (!open_.may_go(to, order, offset)) {
      ++i;
      continue;
    }
    if (!to.has_room(record.bytes())) return;
    open_.deliver(to, offset, record.bytes(), order);
    i = again_.erase(i);
  }
}

void popped_queue::give_new(response& to) {
  using choice = pop_buffer::choice;
  unused_.offer([&](const pop_buffer::message& one) {
    if (to.is_full() || open_.size() >= open_max || !to.has_room(one.record.bytes()))
      return choice::stop;
    const auto order = order_for(to, one.record);
    if (!open_.may_go(to, order, one.offset)) return choice::keep;
    open_.deliver(to, one.offset, one.record.bytes(), order);
    given_end_ = std::max(given_end_, one.offset + 1);
    return choice::take;
  });
}

bool popped_queue::has_ready(const terms& wanted) const {
  const auto is_free = [this, to = response{wanted}](const auto& one) {
    const auto& [offset, record] = one;
    return open_.may_go(to, order_for(to, record), offset);
  };
  return std::ranges::any_of(again_, is_free)
         || (open_.size() < open_max && std::ranges::any_of(unused_.messages(), is_free))
         || open_.has_attempt(wanted.attempt);
}

popped_messages popped_queue::give(const terms& wanted, time_point now) {
  response to{wanted, now};
  if (wanted.takes_retries) give_again(to);
  give_new(to);
  return to.take(history_, since_);
}

popped_messages popped_queue::give_dead(std::int32_t deliveries_max, time_point now) {
  response to{delivery_table::dead_letter_terms(), now};
  const auto dead = std::ranges::find_if(
    again_, [&](const auto& one) { return open_.is_dead(one.first, deliveries_max); });
  if (dead == again_.end()) return {};
  open_.deliver(to, dead->first, dead->second.bytes(), 0);
  again_.erase(dead);
  return to.take(history_, since_);
}

// -- the end of a delivery ------------------------------------------------------------------------

bool popped_queue::settle(const pop_receipt& receipt, pop_outcome outcome,
                          std::chrono::milliseconds after, time_point now) {
  if (receipt.since < since_) return false;
  if (receipt.offset >= next_ && !open_.contains(receipt.offset))
    // A former leader may have given it out, and nobody has told this one.
    return outcome == pop_outcome::done && early_.size() < open_max
           && early_.insert(receipt.offset).second;
  if (!open_.settle(receipt, outcome, after, now)) return false;
  if (!open_.visible().contains(receipt.offset)) again_.erase(receipt.offset);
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
  open_.expire(now);
}

std::optional<popped_queue::time_point> popped_queue::next_expiry() const {
  const auto next = open_.next_expiry();
  return next && backlogs_readable_at_ ? std::min(next, backlogs_readable_at_)
                                       : std::max(next, backlogs_readable_at_);
}

queue_offset popped_queue::committed() const {
  const auto unused = unused_.first().value_or(next_);
  return std::min(unused, open_.first().value_or(unused));
}

std::optional<std::set<std::uint32_t>> popped_queue::unfinished_before(queue_offset end) const {
  if (next_ < end) return std::nullopt;
  std::set<std::uint32_t> result;
  for (const auto& [order, offset] : open_.orders())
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
  for (const auto& one : open_.saved(now, wall))
    (one.offset < result.next ? result.open : result.ahead.open).push_back(one);
  if (!end) return result;
  for (const auto& one : unused_.messages()) // others of their groups are not finished
    if (one.offset < *end) result.open.push_back({one.offset, 0, 0, one.record.order()});
  std::ranges::sort(result.open, {}, &open_message::offset);
  return result;
}

} // namespace cafmq
