#pragma once

#include <caf/expected.hpp>
#include <cstddef>
#include <vector>

#include "messages/errors.hpp"

namespace cafmq::remoting {

// RocketMQ's clients and servers exchange frames (RocketMQ: NettyDecoder.java). Big-endian:
//
//   at  bytes  field
//    0      4  length of what follows
//    4      1  how the header is written: 0 JSON, 1 binary
//    5      3  length of the header, then the header, then the body

inline constexpr std::size_t frame_prefix_bytes = 8;
/// The longest frame that RocketMQ's own programs take.
inline constexpr std::size_t frame_bytes_max = 16 * 1024 * 1024;

/// Cuts the bytes that arrive on a connection into whole frames.
class frame_cutter {
public:
  /// The frames that are whole now, one behind another. Error: invalid_parameter, when the next
  /// bytes begin no frame; nothing that follows them can be understood.
  caf::expected<std::vector<char>> take(const std::vector<char>& received);
  /// Saves a copy: append new bytes to this, and call `take` without any.
  std::vector<char>& input(std::size_t expected_bytes);

  /// How many those were.
  std::size_t count() const { return count_; }
  /// Bytes of a frame that has begun, and is not whole.
  std::size_t waiting() const { return rest_.size(); }
  /// Bytes that it needs to be whole, as far as is known.
  std::size_t missing() const { return missing_; }

private:
  std::vector<char> rest_;
  std::size_t missing_ = 0;
  std::size_t count_ = 0;
};

} // namespace cafmq::remoting
