#include "actors/client/consumer/record_runs.hpp"

#include <cassert>
#include <string>

#include "messages/codec/big_endian.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

constexpr std::size_t at_queue_offset = 20; // see messages/codec/record.hpp

std::uint32_t size_at(const byte_block& records, std::uint32_t at) {
  return static_cast<std::uint32_t>(load_big_endian<std::int32_t>(records.data() + at));
}

} // namespace

caf::expected<record_run> read_run(const byte_block& records, queue_offset from) {
  auto end = static_cast<std::uint32_t>(records.size());
  record_run run{from, from, records, {0, end, 0}};
  for (std::uint32_t at = 0; at < end; ++run.all.count) {
    auto size = record_size(records.span().subspan(at));
    bool fits = size >= static_cast<std::int32_t>(record_fixed_bytes_v1)
                && static_cast<std::uint32_t>(size) <= end - at;
    if (!fits || offset_at(records, at) < from)
      return make_error(errc::store_corrupt,
                        "byte " + std::to_string(at)
                          + " of a pull response does not begin a record at or after queue offset "
                          + std::to_string(from.value));
    run.last = offset_at(records, at);
    if (run.all.count == 0) run.first = run.last;
    from = run.last + 1;
    at += static_cast<std::uint32_t>(size);
  }
  return run;
}

batch_part front_of(const byte_block& records, const batch_part& part, std::int32_t count_max) {
  batch_part front{part.begin, part.begin, 0};
  for (; front.end < part.end && front.count < count_max; ++front.count)
    front.end += size_at(records, front.end);
  assert(front.end <= part.end);
  return front;
}

batch_part part_before(const byte_block& records, const batch_part& part, queue_offset offset) {
  batch_part front{part.begin, part.begin, 0};
  for (; front.end < part.end && offset_at(records, front.end) < offset; ++front.count)
    front.end += size_at(records, front.end);
  return front;
}

queue_offset offset_at(const byte_block& records, std::uint32_t at) {
  assert(at + record_fixed_bytes_v1 <= records.size());
  return {load_big_endian<std::int64_t>(records.data() + at + at_queue_offset)};
}

byte_block copy_record(const byte_block& records, const batch_part& part, queue_offset offset) {
  auto at = part_before(records, part, offset).end;
  if (at == part.end || offset_at(records, at) != offset) return {};
  auto bytes = records.span().subspan(at, size_at(records, at));
  return byte_block{{bytes.begin(), bytes.end()}};
}

} // namespace cafmq
