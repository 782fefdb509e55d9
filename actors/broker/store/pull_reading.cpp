#include "actors/broker/store/pull_reading.hpp"

#include <algorithm>
#include <cassert>
#include <set>

#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/log/unit_record.hpp"
#include "actors/broker/store/queue_reading.hpp"
#include "actors/broker/store/tier/tier_reading.hpp"
#include "messages/append_bytes.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/filter/property_filter.hpp"

namespace cafmq {

namespace {

/// What a pull asks of a record's properties.
struct property_check {
  const property_filter* condition = nullptr;
  const record_selector* selects = nullptr;

  bool accepts(queue_offset offset, std::span<const std::uint8_t> record) const {
    if (condition == nullptr && selects == nullptr) return true;
    const auto properties = check_record(record).record.properties;
    return (condition == nullptr || condition->accepts(properties))
           && (selects == nullptr || (*selects)(offset, properties));
  }
};

bool is_pull_full(const local_pull& request, std::int32_t count, std::int64_t bytes_with_next) {
  return count > 0 && (count >= request.count_max || bytes_with_next > request.bytes_max);
}

/// A check reads both ends of a record, and would wait for the memory at each.
void prefetch_record(std::span<const std::uint8_t> bytes, std::int64_t at, std::int64_t size) {
  constexpr std::int64_t line = 64;
  const auto last = at + size - 1;
  for (const auto place : {at, at + line, at + 2 * line, last - 2 * line, last - line, last})
    if (place >= 0 && place < std::ssize(bytes)) __builtin_prefetch(bytes.data() + place);
}

bool has_sound_body(const record_view& record) {
  const auto* body = reinterpret_cast<const std::uint8_t*>(record.body.data());
  return record.body.empty() || masked_crc32({body, record.body.size()}) == record.body_crc;
}

/// What stands where a unit points to.
enum class unit_target : std::uint8_t {
  sound,
  damaged, ///< bytes that are not the unit's record
  gone,    ///< retention was faster
  refused, ///< by the filter
};

/// Collects records of one queue into a block; neighbours in the log are copied as one run.
class record_collector {
public:
  record_collector(const store_contents& contents, const local_queue& queue,
                   const property_check& wanted)
      : contents_(contents), queue_(queue), wanted_(wanted) {}

  /// Adds the record of the unit at `offset` when it is sound and wanted. `later` follows soon.
  unit_target add(const queue_unit& unit, queue_offset offset, bool has_wanted_tag,
                  const queue_unit& later) {
    if (contents_.damage.covers(unit.position)) return unit_target::damaged;
    if (unit.position != rest_at_ || rest_.empty()) {
      finish_run();
      reading_ = read_bytes(contents_, unit.position);
      rest_ = reading_.bytes;
      rest_at_ = unit.position;
    }
    const auto bytes = rest_;
    if (bytes.empty()) return unit_target::gone;
    prefetch_record(bytes, later.position - unit.position, later.size);
    const auto checked = check_record(bytes, body_check::header);
    if (!is_record_of(unit, queue_, offset, checked)) return unit_target::damaged;
    const auto& record = checked.record;
    // Another group of the family checks the body of its own record.
    const bool is_own = wanted_.selects == nullptr || (*wanted_.selects)(offset, record.properties);
    if (is_own && !has_sound_body(record)) return unit_target::damaged;
    const auto size = static_cast<std::size_t>(unit.size);
    rest_ = bytes.subspan(size);
    rest_at_ = unit.position + unit.size;
    if (!is_own || !has_wanted_tag
        || (wanted_.condition != nullptr && !wanted_.condition->accepts(record.properties))) {
      finish_run();
      return unit_target::refused;
    }
    run_ = run_.empty() ? bytes.first(size) : std::span{run_.data(), run_.size() + size};
    ++count_;
    return unit_target::sound;
  }
  void reserve(std::size_t bytes) { bytes_.reserve(bytes); }
  std::int32_t count() const { return count_; }
  byte_block take() {
    finish_run();
    return without_checksums(std::move(bytes_));
  }

private:
  void finish_run() {
    append_bytes(bytes_, run_);
    run_ = {};
  }

  const store_contents& contents_;
  const local_queue& queue_;
  property_check wanted_;
  byte_block::bytes bytes_;
  stored_bytes reading_;
  std::span<const std::uint8_t> run_;  ///< of `reading_`, not copied yet
  std::span<const std::uint8_t> rest_; ///< what follows the last record that was examined
  log_position rest_at_;
  std::int32_t count_ = 0;
};

/// Units that a pull examines. Retained ones have gaps between their offsets.
struct examined_units {
  std::vector<queue_unit> units;
  std::vector<queue_offset> offsets; ///< of retained units; empty: the units follow each other
  queue_offset end;                  ///< the pull goes on here after all of them
};

caf::expected<examined_units> units_for(const store_contents& contents, const stored_queue& queue,
                                        queue_offset from, queue_offset log_min,
                                        std::int64_t count) {
  examined_units result;
  if (from >= log_min) {
    auto units = queue.units.read(from, static_cast<std::size_t>(count));
    if (!units) return units.error();
    result.end = from + std::ssize(*units);
    result.units = std::move(*units);
    return result;
  }
  result.end =
    contents.sealed.for_each_local(queue, from, log_min, [&](const retained_record& one) {
      if (std::ssize(result.units) == count) return false;
      result.units.push_back(one.unit);
      result.offsets.push_back(one.offset);
      return true;
    });
  return result;
}

/// Units have no checksum. So a pull skips units from the disk only by a code that one record has
/// confirmed.
class skipped_codes {
public:
  skipped_codes(const stored_queue& queue, const examined_units& from, queue_offset first)
      : queue_(queue), units_(from.units), first_(first) {}

  bool needs_record(std::size_t index) {
    if (!is_fresh_) is_fresh_ = queue_.units.fresh_position(first_).has_value();
    if (*is_fresh_ || units_[index].size == pre_blank_size) return false;
    // A lost sector can begin inside a unit, and leave the code of a message without a tag.
    const bool may_be_cut = index + 1 == units_.size() || units_[index + 1].size <= 0;
    return may_be_cut || !confirmed_.contains(units_[index].tags_code);
  }
  void confirm(std::int64_t code) { confirmed_.insert(code); }

private:
  const stored_queue& queue_;
  std::span<const queue_unit> units_;
  queue_offset first_;
  std::optional<bool> is_fresh_;
  std::set<std::int64_t> confirmed_;
};

void collect(const store_contents& contents, const stored_queue& queue, const local_pull& request,
             const property_check& wanted, const examined_units& from, pulled_messages& reply) {
  record_collector records{contents, queue.name, wanted};
  std::int64_t bytes = 0;
  for (const auto& unit : from.units)
    if (unit.size != pre_blank_size && (bytes += unit.size) > request.bytes_max) break;
  records.reserve(
    static_cast<std::size_t>(std::clamp<std::int64_t>(bytes, 0, std::max(request.bytes_max, 0))));
  bytes = 0;
  reply.next = from.end;
  skipped_codes skipped{queue, from, request.from};
  for (std::size_t i = 0; i < from.units.size(); ++i) {
    auto unit = from.units[i];
    const auto offset =
      from.offsets.empty() ? request.from + static_cast<std::int64_t>(i) : from.offsets[i];
    // A lost message has no tags code: it may have been any.
    const bool may_be_lost = unit.tags_code == 0 && contents.damage.any();
    bool has_wanted_tag = request.filter.accepts(unit.tags_code);
    const auto repair_unit = [&] {
      const auto stored = unit;
      unit = verify_unit(contents, queue, offset, stored).value_or(stored);
      has_wanted_tag = request.filter.accepts(unit.tags_code);
      return unit != stored;
    };
    if (!has_wanted_tag && (may_hide_wanted_tag(request.filter, unit) || skipped.needs_record(i))) {
      repair_unit();
      skipped.confirm(unit.tags_code);
    }
    if (unit.size == pre_blank_size || !(has_wanted_tag || may_be_lost)) continue;
    if (is_pull_full(request, records.count(), bytes + unit.size)) {
      reply.next = offset;
      break;
    }
    const auto& later = from.units[std::min(i + 4, from.units.size() - 1)];
    auto target = records.add(unit, offset, has_wanted_tag, later);
    if ((target == unit_target::damaged || target == unit_target::gone) && repair_unit())
      target = records.add(unit, offset, has_wanted_tag, later);
    if (target == unit_target::sound) bytes += unit.size;
    if (target == unit_target::damaged) reply.damaged.push_back(offset);
    if (target != unit_target::gone) continue;
    if (contents.sealed.uploaded(queue).has(offset)) {
      reply.next = offset; // the next pull finds it there
      break;
    }
  }
  reply.count = records.count();
  reply.records = records.take();
}

caf::expected<void> collect_from_tier(const store_contents& contents, const local_queue& queue,
                                      const local_pull& request, const property_check& wanted,
                                      tier_access* tier, pulled_messages& reply) {
  const auto catalog = contents.sealed.tier.catalog();
  const auto* entry = catalog->find(queue);
  const auto skip_lost = [&](queue_offset end) {
    constexpr std::int64_t reported_max = 1'024;
    reply.next = std::min({end, request.from + reported_max, reply.max});
    static_cast<void>(
      for_each_unit(contents, queue, request.from, [&](queue_offset local, const auto&) {
        reply.next = std::min(reply.next, local);
        return false;
      }));
    for (auto offset = request.from; offset < reply.next; offset = offset + 1)
      reply.damaged.push_back(offset);
  };
  if (entry == nullptr || !entry->has(request.from)) {
    if (contents.sealed.tier.is_incomplete) return catalog_incomplete();
    if (entry != nullptr && entry->first <= request.from && request.from < entry->end)
      skip_lost(entry->next_present(request.from));
    return caf::unit; // else it has just expired, and the next pull goes on
  }
  byte_block::bytes records;
  const auto take = [&](queue_offset offset, std::span<const std::uint8_t> record) {
    if (is_pull_full(request, reply.count, std::ssize(records) + std::ssize(record))) return false;
    reply.next = offset + 1;
    const bool has_tag =
      request.filter.codes.empty()
      || request.filter.accepts(tags_code(check_record(record).record.properties));
    if (!has_tag || !wanted.accepts(offset, record)) return true;
    if (reply.count++ == 0)
      records.reserve(static_cast<std::size_t>(
        std::min<std::int64_t>(std::ssize(record) * request.count_max, request.bytes_max)));
    append_bytes(records, record);
    return true;
  };
  while (const auto copy = contents.sealed.popped.find(*catalog, {queue, reply.next}))
    if (!take(reply.next, copy->record.bytes)) break;
  if (reply.next == request.from) {
    tier_reader reader{*catalog, tier};
    const auto next = reader.read(*entry, request.from, take);
    if (!next) return next.error();
    if (*next > request.from)
      skip_lost(*next);
    else if (request.count_max > 1)
      reader.read_ahead(*entry, request.from);
  }
  reply.records = without_checksums(std::move(records));
  return caf::unit;
}

} // namespace

caf::error catalog_incomplete() {
  return make_error(error_reason::tier_unreadable,
                    "this replica does not have the catalog of its tiered storage yet; try again");
}

caf::expected<void> read_pull(const store_contents& contents, const stored_queue& queue,
                              const local_pull& request, const property_filter* condition,
                              tier_access* tier, pulled_messages& reply) {
  assert(reply.min <= request.from && request.from < reply.max);
  const auto count =
    std::min(reply.max - request.from,
             std::max<std::int64_t>(contents.opened_with.max_filter_message_size / queue_unit_bytes,
                                    request.count_max));
  const auto log_min = queue.units.min();
  const auto examined = units_for(contents, queue, request.from, log_min, count);
  if (!examined) return examined.error();
  if (const auto far = contents.old_reads_behind; far > 0 && !examined->units.empty())
    if (contents.log_end.load(std::memory_order_relaxed) - examined->units.front().position.value
        > far)
      reply.suggested_member = contents.old_reads_member;
  const property_check wanted{condition, request.selects.get()};
  const bool is_local = request.from >= log_min || examined->end > request.from;
  if (is_local) collect(contents, queue, request, wanted, *examined, reply);
  // The segment may have been deleted during this read.
  if (!is_local
      || (reply.next == request.from && contents.sealed.uploaded(queue).has(request.from)))
    if (auto read = collect_from_tier(contents, queue.name, request, wanted, tier, reply); !read)
      return read;
  // Damage is news to a consumer, too: it must not wait for the next message.
  reply.status = reply.count > 0 || !reply.damaged.empty() ? pull_status::found
                                                           : pull_status::no_matched_message;
  return caf::unit;
}

} // namespace cafmq
