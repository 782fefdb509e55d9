#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>

#include "actors/broker/consumer_group/delivery_table.hpp"
#include "messages/byte_block.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// A record in a block that was pulled.
struct pulled_record {
  byte_block block;
  std::uint32_t at = 0;
  std::uint32_t size = 0;
  mutable std::uint32_t known_order = 0;

  std::span<const std::uint8_t> bytes() const { return block.span().subspan(at, size); }
  /// Its message group as a number, never 0. Two groups with one number only wait for each other.
  std::uint32_t order() const;
};

void for_each_pulled(const byte_block& records,
                     const std::function<void(queue_offset, pulled_record)>& use);

/// The messages of a popped queue that were read and never delivered.
///
/// A blocked message group must not fill it. So its later messages are dropped, and only the offset
/// of the first one is kept as its *backlog*. They are read again when the group needs them.
class pop_buffer {
public:
  /// Nothing is read while it holds this many messages or bytes.
  static constexpr std::size_t capacity = 2'048;
  static constexpr std::size_t bytes_max = std::size_t{8} * 1024 * 1024;

  struct message {
    queue_offset offset;
    pulled_record record;
  };
  /// Whether an earlier message of this message group is unfinished.
  using blocked_check = std::function<bool(std::uint32_t order)>;
  using held_groups = std::map<std::uint32_t, queue_offset>; ///< as in `pulled_messages`
  enum class choice : std::uint8_t { take, keep, stop };

  /// Ascending. The backlog of a message group follows its messages here.
  const std::deque<message>& messages() const { return messages_; }
  bool is_full() const { return messages_.size() >= capacity || bytes_ >= bytes_max; }
  std::size_t bytes() const { return bytes_; }
  std::size_t backlog_count() const { return backlogs_.size(); }
  /// The lowest offset that is not delivered, also in a backlog.
  std::optional<queue_offset> first() const;
  /// The same for each message group.
  std::map<std::uint32_t, queue_offset> as_backlogs() const;
  /// Replaces all that it holds.
  void reset(const std::map<std::uint32_t, queue_offset>& backlogs = {});

  /// These message groups wait for messages elsewhere. Their backlogs begin at these offsets,
  /// unless they have one, so that they are read again from there. Call it before `add`.
  void hold(const held_groups& held);
  /// The backlogs that begin here cannot be read now.
  void defer_at(queue_offset from);
  /// Held and deferred backlogs are needed again.
  void retry_deferred();
  /// Whether all backlogs that begin here were held when they were read last.
  bool was_held_at(queue_offset from) const;

  /// Pre: it is behind all that were added.
  void add(queue_offset offset, pulled_record record);
  /// Offers the messages in their order, and removes those that are taken.
  template <class Choose>
  void offer(Choose choose) {
    auto kept = messages_.begin();
    auto next = kept;
    for (; next != messages_.end(); ++next) {
      const choice chosen = choose(*next);
      if (chosen == choice::stop) break;
      if (chosen == choice::take) {
        if (auto* rest = backlog_of(next->record)) --rest->buffered;
        bytes_ -= next->record.size;
        continue;
      }
      if (kept != next) *kept = std::move(*next);
      ++kept;
    }
    messages_.erase(kept, next);
  }

  /// If it is full, leaves the blocked message groups equal shares of half the capacity.
  void make_room(const blocked_check& is_blocked);
  /// Leaves them equal shares of `count` messages.
  void drop_blocked(const blocked_check& is_blocked, std::size_t count);
  /// Where to read for the message groups that wait for nothing else.
  std::optional<queue_offset> needed_backlog(const blocked_check& is_blocked) const;
  /// `records` are all messages from `from` up to `to`. `end`: the first that `add` has not seen.
  void refill(const byte_block& records, queue_offset from, queue_offset to, queue_offset end,
              const held_groups& held = {});

private:
  struct backlog {
    queue_offset from;
    std::size_t buffered = 0; ///< messages of its group in `messages_`
    bool was_held = false;
    bool is_deferred = false;
  };

  backlog* backlog_of(const pulled_record& record);

  std::deque<message> messages_;
  std::size_t bytes_ = 0; ///< of their records
  std::map<std::uint32_t, backlog> backlogs_;
};

} // namespace cafmq
