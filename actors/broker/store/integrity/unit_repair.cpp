#include "actors/broker/store/integrity/unit_repair.hpp"

#include <algorithm>
#include <bit>

#include "actors/broker/store/indexes/dispatch.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/log/log_reader.hpp"
#include "actors/broker/store/log/record_verification.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "messages/batch_messages.hpp"
#include "messages/codec/record_checksum.hpp"

namespace cafmq {

namespace {

/// Looks for the record at one offset of a queue.
class unit_search {
public:
  unit_search(const store_contents& contents, const stored_queue& queue, queue_offset offset,
              const queue_unit& stored)
      : contents_(contents), queue_(queue), offset_(offset), stored_(stored) {}

  /// True: the search is over, because the record is at `position`, intact or not.
  bool look_at(log_position position) {
    const auto found = read_bytes(contents_, position);
    const auto framed = check_record(found.bytes);
    if (!is_record_at(framed, position)) return false;
    const auto& record = framed.record;
    if (!matches_checksum(found.bytes, record)) {
      if (framed.size == stored_.size) note_damage(contents_, {position, position + framed.size});
      return framed.size == stored_.size;
    }
    const bool is_placeholder = record.born_timestamp == lost_born_time;
    if (!is_wanted(record, offset_)) {
      // Apache's broker enters one record into several queues.
      if (is_record_of(stored_, queue_.name, offset_, found.bytes, body_check::crc))
        result_ = stored_;
      return result_ || (is_placeholder && framed.size == stored_.size);
    }
    const auto right = unit_of(contents_, found.bytes, record, stored_);
    if (right != stored_) correct(right);
    if (check_record(found.bytes, body_check::crc).kind != record_kind::valid)
      note_damage(contents_, {position, position + framed.size});
    else if (!is_placeholder)
      result_ = right;
    return true;
  }

  /// Reads the log behind the last earlier record of the queue that can be found.
  void walk() {
    const auto deletions = contents_.deletions.shared();
    for_each_logged(
      contents_, end_of_previous(), {contents_.copy_end.load(std::memory_order_acquire)},
      body_check::header,
      [&](std::span<const std::uint8_t>, const record_view& record) {
        if (record.offset < offset_ || !is_wanted(record, record.offset)
            || deletions.covers(record.topic, record.position))
          return true;
        if (record.offset == offset_) look_at(record.position);
        return false;
      },
      [&](const log_gap& gap) { note_damage(contents_, gap); });
  }

  /// A segment is deleted just before its units are.
  bool has_expired() const {
    const auto begin = contents_.log.read_begin();
    if (stored_.position >= begin || stored_.size <= 0) return false;
    const auto next = queue_.units.read(offset_ + 1, 1);
    return next && !next->empty() && next->front().position < begin;
  }

  /// Else the record is from before the queue began again, or its offset was given out again.
  bool follows_previous(log_position position) const {
    if (offset_ == queue_.units.min()) return true;
    const auto previous = queue_.units.read(offset_ + -1, 1);
    return previous && !previous->empty() && previous->front().position < position;
  }

  const std::optional<queue_unit>& result() const { return result_; }

private:
  bool is_wanted(const record_view& record, queue_offset offset) const {
    return record.offset == offset && record.queue == queue_.name.id && takes_offset(record)
           && record.topic == queue_.name.topic.value;
  }

  log_position end_of_previous() const {
    const auto begin = contents_.log.read_begin();
    for (auto offset = offset_ + -1; offset >= queue_.units.min(); offset = offset + -1) {
      const auto units = queue_.units.read(offset, 1);
      if (!units || units->empty()) break;
      const auto position = units->front().position;
      const auto found = read_bytes(contents_, position);
      const auto one = check_record(found.bytes, body_check::header);
      if (is_record_at(one, position) && is_wanted(one.record, offset))
        return std::max(begin, position + one.size);
    }
    return begin;
  }

  void correct(const queue_unit& right) {
    if (offset_ < queue_.units.min()) return; // it is retained, and that index has a checksum
    queue_.units.correct(offset_, stored_, right);
    contents_.integrity->has_corrected_units = true;
    contents_.integrity->count_entries(1, "consumequeue/" + queue_.name.topic.value + "/"
                                            + std::to_string(queue_.name.id.value));
  }

  const store_contents& contents_;
  const stored_queue& queue_;
  const queue_offset offset_;
  const queue_unit stored_;
  std::optional<queue_unit> result_;
};

} // namespace

/// The code in the delay topic follows messageDelayLevel, which may have changed since.
queue_unit unit_of(const store_contents& contents, std::span<const std::uint8_t> bytes,
                   const record_view& record, const queue_unit& stored) {
  const bool is_same = stored.position == record.position && stored.size == record.size;
  if (is_same && (!has_checksum(bytes, record) || record.topic == schedule_topic)) return stored;
  return dispatch(record, contents.delays, 0, nullptr).unit;
}

std::optional<queue_unit> verify_unit(const store_contents& contents, const stored_queue& queue,
                                      queue_offset offset, const queue_unit& stored,
                                      std::optional<log_position> found_at) {
  if (contents.damage.covers(stored.position)) return std::nullopt;
  unit_search search{contents, queue, offset, stored};
  if (search.look_at(stored.position)) return search.result();
  if (offset < queue.units.min()) {
    if (stored.position < contents.log.read_begin())
      note_damage(contents, {stored.position, stored.position + stored.size});
  } else if (found_at) {
    if (search.follows_previous(*found_at)) search.look_at(*found_at);
  } else if (!search.has_expired()) {
    search.walk();
  }
  return search.result();
}

bool may_hide_wanted_tag(const message_filter& filter, const queue_unit& unit) {
  constexpr std::size_t code_bits = 32; // that a filter compares
  if (unit.size <= 0) return true;
  const auto stored = static_cast<std::uint32_t>(unit.tags_code);
  if (filter.codes.size() <= code_bits)
    return std::ranges::any_of(filter.codes, [=](std::int32_t code) {
      return std::has_single_bit(static_cast<std::uint32_t>(code) ^ stored);
    });
  for (std::size_t bit = 0; bit < code_bits; ++bit)
    if (filter.accepts(stored ^ 1U << bit)) return true;
  return false;
}

} // namespace cafmq
