#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "actors/broker/store/log/log_gaps.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::test {

/// A log of two segments in memory, with messages of one queue.
class memory_log {
public:
  static constexpr std::int64_t segment_bytes = 1024;
  static constexpr wall_time_ms store_time = 1'700'000'000'000;

  log_position end() const { return {end_}; }

  log_position add(const std::string& body) {
    std::vector<std::uint8_t> record;
    draft d;
    d.topic = "orders";
    d.body = body;
    encode_draft(record, d);
    const log_position at{end_};
    stamp_record(record, {{0}, {next_++}, at, store_time, 0x7F000001, 10911});
    std::copy(record.begin(), record.end(), bytes_.begin() + end_);
    end_ += static_cast<std::int64_t>(record.size());
    return at;
  }
  void end_segment() {
    const auto left = segment_bytes - end_ % segment_bytes;
    write_blank(std::span{bytes_}.subspan(static_cast<std::size_t>(end_)),
                static_cast<std::int32_t>(left));
    end_ += left;
  }

  void flip(log_position at) { bytes_[static_cast<std::size_t>(at.value)] ^= 0x20; }
  void zero(log_position from, log_position to) {
    std::fill(bytes_.begin() + from.value, bytes_.begin() + to.value, std::uint8_t{0});
  }
  void copy(log_position from, log_position to, log_position target) {
    std::copy(bytes_.begin() + from.value, bytes_.begin() + to.value,
              bytes_.begin() + target.value);
    zero(target + (to - from), {2 * segment_bytes});
  }
  void put(log_position at, const std::vector<std::uint8_t>& bytes) {
    std::copy(bytes.begin(), bytes.end(), bytes_.begin() + at.value);
  }
  std::vector<std::uint8_t> bytes(log_position from, log_position to) const {
    return {bytes_.begin() + from.value, bytes_.begin() + to.value};
  }

  readable_log source() const {
    return {[this](log_position at) {
              const auto rest = segment_bytes - at.value % segment_bytes;
              return at.value >= 2 * segment_bytes
                       ? std::span<const std::uint8_t>{}
                       : std::span{bytes_}.subspan(static_cast<std::size_t>(at.value),
                                                   static_cast<std::size_t>(rest));
            },
            {0},
            {2 * segment_bytes},
            segment_bytes};
  }

private:
  std::vector<std::uint8_t> bytes_ = std::vector<std::uint8_t>(2 * segment_bytes);
  std::int64_t end_ = 0;
  std::int64_t next_ = 0;
};

} // namespace cafmq::test
