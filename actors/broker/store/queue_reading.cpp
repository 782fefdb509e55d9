#include "actors/broker/store/queue_reading.hpp"

#include <algorithm>
#include <utility>

#include "actors/broker/store/integrity/unit_repair.hpp"
#include "actors/broker/store/log/log_gaps.hpp"

namespace cafmq {

/// The log comes first: a record is retained before its segment is deleted.
stored_bytes read_bytes(const store_contents& contents, log_position position) {
  if (auto reading = contents.log.read(position); !reading.bytes.empty())
    return {reading.bytes, std::move(reading.file)};
  auto retained = contents.sealed.retained.snapshot();
  const auto bytes = retained->at(position);
  return {bytes, std::move(retained)};
}

std::optional<stored_record> read_record(const store_contents& contents, log_position position) {
  auto found = read_bytes(contents, position);
  const auto checked = check_record(found.bytes, body_check::header);
  if (checked.kind != record_kind::valid) return std::nullopt;
  return stored_record{checked.record, std::move(found.owner)};
}

std::optional<stored_record> read_record(const store_contents& contents, const local_queue& queue,
                                         queue_offset offset) {
  std::optional<stored_record> found;
  static_cast<void>(
    for_each_unit(contents, queue, offset, [&](queue_offset first, const queue_unit& unit) {
      if (first == offset) found = read_record(contents, unit.position);
      return false;
    }));
  return found;
}

caf::expected<bool> is_indexed(const store_contents& contents, const record_view& record) {
  const auto stored = contents.queues.find(record.topic, record.queue);
  if (!stored || record.offset.value < 0 || record.offset >= stored->units.max()) return false;
  bool matches = false;
  const auto compare = [&](queue_offset first, const queue_unit& unit) {
    const auto is_its = [&](const queue_unit& one) {
      return one.position == record.position && one.size == record.size;
    };
    matches =
      first == record.offset
      && (is_its(unit) || is_its(verify_unit(contents, *stored, first, unit).value_or(unit)));
    return false;
  };
  if (auto read = for_each_unit(contents, stored->name, record.offset, compare); !read)
    return read.error();
  return matches;
}

std::optional<std::pair<log_position, std::string>>
read_body(const store_contents& contents, const local_queue& queue, queue_offset offset) {
  std::optional<std::pair<log_position, std::string>> result;
  const auto read = [&](queue_offset first, const queue_unit& unit) {
    const auto stored = contents.queues.find(queue.topic.value, queue.id);
    if (first != offset || !stored) return false;
    if (const auto sound = verify_unit(contents, *stored, offset, unit))
      if (const auto found = read_record(contents, sound->position))
        result.emplace(sound->position, found->record.body);
    return false;
  };
  static_cast<void>(for_each_unit(contents, queue, offset, read));
  return result;
}

caf::expected<void>
for_each_unit(const store_contents& contents, const local_queue& queue, queue_offset from,
              const std::function<bool(queue_offset, const queue_unit&)>& visit) {
  constexpr std::size_t read_count_max = 16'384;
  const auto stored = contents.queues.find(queue.topic.value, queue.id);
  if (!stored) return caf::unit;
  // Many callers want one unit.
  for (std::size_t count = 1;; count = std::min(count * 16, read_count_max)) {
    if (const auto min = stored->units.min(); from < min) {
      bool goes_on = true;
      contents.sealed.retained.snapshot()->for_each(queue, from, [&](const retained_record& one) {
        return one.offset < min && (goes_on = visit(one.offset, one.unit));
      });
      if (!goes_on) return caf::unit;
      from = min;
    }
    const auto units = stored->units.read(from, count);
    if (!units) return units.error();
    if (units->empty() && from >= stored->units.min()) return caf::unit;
    for (const auto& unit : *units) {
      if (unit.size != pre_blank_size && !visit(from, unit)) return caf::unit;
      from = from + 1;
    }
  }
}

wall_time_ms first_store_time(const store_contents& contents, const local_queue& queue,
                              queue_offset from) {
  wall_time_ms stored = 0;
  static_cast<void>(for_each_unit(contents, queue, from, [&](queue_offset, const queue_unit& unit) {
    if (const auto found = read_record(contents, unit.position))
      stored = found->record.store_timestamp;
    return stored == 0;
  }));
  return stored;
}

} // namespace cafmq
