#include "actors/broker/consumer_group/delivery_queue.hpp"

#include <algorithm>
#include <iterator>

#include "messages/codec/record.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::milliseconds between_reads{100}; ///< of messages that are not readable yet

/// A queue may deliver before it has read new messages, and a receipt handle cannot say that its
/// epoch is unknown.
const queue_history& first_known(const queue_history& of_new, const queue_history& of_reread) {
  return of_new.log_epoch != 0 ? of_new : of_reread;
}

} // namespace

// -- reading --------------------------------------------------------------------------------------

void delivery_queue::retry_backlogs_after(time_point now) {
  if (!backlogs_readable_at_) backlogs_readable_at_ = now + between_reads;
}

void delivery_queue::take_new(const read_range& asked, const pulled_messages& found,
                              time_point now) {
  if (asked.from != next_) return; // the queue goes on elsewhere meanwhile
  history_ = found.history;
  if (found.status == pull_status::offset_illegal || found.status == pull_status::history_changed)
    return begin_at(found);
  add_new(found, now);
}

/// A record keeps its whole block in memory.
std::size_t delivery_queue::redelivery_bytes() const {
  std::set<const std::uint8_t*> blocks;
  std::size_t bytes = 0;
  for (const auto& [offset, record] : again_)
    if (blocks.insert(record.block.data()).second) bytes += record.block.size();
  return bytes;
}

void delivery_queue::drop_redeliveries(bool only_blocked) {
  std::erase_if(again_,
                [&](const auto& one) { return !only_blocked || open_.is_blocked(one.first); });
}

/// The visible messages that were not read again.
std::vector<queue_offset> delivery_queue::unread_in(queue_offset from, queue_offset end) const {
  std::vector<queue_offset> result;
  std::copy_if(open_.visible().lower_bound(from), open_.visible().lower_bound(end),
               std::back_inserter(result), [this](auto one) { return !again_.contains(one); });
  return result;
}

/// Beyond the limits it reads only what a pop could not do without: all that were read may wait
/// for an earlier message, or for the member that they are reserved for.
std::optional<queue_offset>
delivery_queue::first_redelivery(const std::set<queue_offset>& wanted) const {
  if (wanted.size() == again_.size()) return std::nullopt;
  const bool has_room =
    !is_memory_tight_ && again_.size() < again_max && redelivery_bytes() < pop_buffer::bytes_max;
  const bool is_any_ready = !has_room && std::ranges::any_of(again_, [this](const auto& one) {
    return !open_.is_blocked(one.first) && !open_.is_reserved(one.first);
  });
  for (const auto one : wanted)
    if (!again_.contains(one) && open_.visible().contains(one)
        && (has_room || ((!is_any_ready || open_.is_reserved(one)) && !open_.is_blocked(one))))
      return one;
  return std::nullopt;
}

std::optional<delivery_queue::read_range>
delivery_queue::next_redeliveries(const std::set<queue_offset>& wanted) const {
  const auto first = first_redelivery(wanted);
  if (!first) return std::nullopt;
  // Neighbours come together, with those between them that nobody needs.
  const auto last = unread_in(*first, *first + (again_.size() < again_max ? read_at_once : 1));
  return read_range{*first, static_cast<std::int32_t>(last.back() - *first) + 1};
}

void delivery_queue::take_redeliveries(const read_range& asked, const pulled_messages& found,
                                       time_point now) {
  // A new master hides its newest messages until its slaves have confirmed them.
  if (found.status == pull_status::no_new_message) {
    for (const auto offset : unread_in(asked.from, {INT64_MAX}))
      open_.postpone(offset, now + between_reads);
    return;
  }
  for_each_pulled(found.records, [&](queue_offset offset, const pulled_record& record) {
    if (open_.visible().contains(offset)
        && (!asked.selects || open_.was_received(offset)
            || (*asked.selects)(offset, check_record(record.bytes()).record.properties)))
      again_.try_emplace(offset, record);
  });
  // What did not come is not there any more: its file has expired, or the disk has damaged it.
  const auto gone = unread_in(asked.from, std::max(found.next, asked.from + 1));
  for (const auto offset : gone)
    open_.finish(offset);
  note_released(gone);
}

// -- giving ---------------------------------------------------------------------------------------

bool delivery_queue::give_again(response& to, queue_offset offset) {
  const auto known = again_.find(offset);
  if (known == again_.end()) return true;
  const auto& record = known->second;
  const auto order = order_for(to, record);
  if (!open_.may_go(to, order, offset) || !to.wanted.accepts(record.bytes())) return true;
  if (!to.has_room(record.bytes())) return false;
  open_.deliver(to, offset, record.bytes(), order);
  again_.erase(known);
  return !to.is_full();
}

bool delivery_queue::has_ready(const terms& wanted) const {
  return can_fill({wanted}) || open_.has_attempt(wanted.attempt);
}

popped_messages delivery_queue::give(const terms& wanted, time_point now) {
  response to{wanted, now};
  fill(to);
  open_.close(to);
  if (wanted.cache == 0) to.uncounted.clear(); // the application has got each delivery
  return to.take(first_known(history_, reread_history_), since_);
}

popped_messages delivery_queue::give_dead(std::int32_t deliveries_max, time_point now) {
  response to{delivery_table::dead_letter_terms(), now};
  const auto dead = std::ranges::find_if(
    again_, [&](const auto& one) { return open_.is_dead(one.first, deliveries_max); });
  if (dead == again_.end()) return {};
  open_.deliver(to, dead->first, dead->second.bytes(), 0);
  again_.erase(dead);
  return to.take(first_known(history_, reread_history_), since_);
}

// -- the end of a delivery ------------------------------------------------------------------------

bool delivery_queue::settle(const pop_receipt& receipt, pop_outcome outcome,
                            std::chrono::milliseconds after, time_point now, bool is_from_proxy) {
  if (receipt.since < since_) return false;
  if (receipt.offset >= next_ && !open_.contains(receipt.offset))
    return outcome == pop_outcome::done && finish_unread(receipt.offset);
  if (!open_.settle(receipt, outcome, after, now, is_from_proxy)) return false;
  if (!open_.visible().contains(receipt.offset)) again_.erase(receipt.offset);
  if (!open_.is_hidden(receipt.offset)) note_released({receipt.offset});
  return true;
}

bool delivery_queue::is_finished(const pop_receipt& receipt, bool is_own) const {
  return receipt.since >= since_ && !open_.contains(receipt.offset)
         && has_passed(receipt.offset, is_own);
}

void delivery_queue::expire(time_point now) {
  if (backlogs_readable_at_ && *backlogs_readable_at_ <= now) {
    backlogs_readable_at_.reset();
    retry_backlogs();
  }
  note_released(open_.expire(now));
}

std::optional<delivery_queue::time_point> delivery_queue::next_expiry() const {
  const auto next = open_.next_expiry();
  return next && backlogs_readable_at_ ? std::min(next, backlogs_readable_at_)
                                       : std::max(next, backlogs_readable_at_);
}

} // namespace cafmq
