#include "messages/remoting/frame.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "messages/codec/big_endian.hpp"

namespace cafmq::remoting {

namespace {

std::uint32_t number_at(const char* bytes) {
  return load_big_endian<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(bytes));
}

/// The size of the frame at the front; 0: too few bytes to know it.
caf::expected<std::size_t> frame_size(const char* bytes, std::size_t count) {
  if (count < 4) return std::size_t{0};
  const std::size_t size = std::size_t{number_at(bytes)} + 4;
  if (size > frame_bytes_max || size < frame_prefix_bytes)
    return make_error(errc::invalid_parameter,
                      "a frame states a length of " + std::to_string(size) + " bytes; from "
                        + std::to_string(frame_prefix_bytes) + " to "
                        + std::to_string(frame_bytes_max) + " are possible");
  if (count < frame_prefix_bytes) return size;
  const auto mark = number_at(bytes + 4);
  const std::size_t header = mark & 0xFFFFFF;
  if (mark >> 24 > 1 || header > size - frame_prefix_bytes)
    return make_error(errc::invalid_parameter, "a frame of " + std::to_string(size)
                                                 + " bytes states a header of "
                                                 + std::to_string(header) + " bytes in format "
                                                 + std::to_string(mark >> 24));
  return size;
}

} // namespace

/// A frame that announces much and sends little gets at most twice what has arrived.
std::vector<char>& frame_cutter::input(std::size_t expected_bytes) {
  if (const auto needed = rest_.size() + expected_bytes; needed > rest_.capacity())
    rest_.reserve(std::min(2 * needed, needed + missing_));
  return rest_;
}

caf::expected<std::vector<char>> frame_cutter::take(const std::vector<char>& received) {
  input(received.size());
  rest_.insert(rest_.end(), received.begin(), received.end());
  std::size_t whole = 0;
  count_ = 0;
  for (missing_ = 0; whole < rest_.size();) {
    const auto left = rest_.size() - whole;
    const auto size = frame_size(rest_.data() + whole, left);
    if (!size) return size.error();
    if (*size == 0 || *size > left) {
      missing_ = *size == 0 ? frame_prefix_bytes - left : *size - left;
      break;
    }
    whole += *size;
    ++count_;
  }
  if (whole == rest_.size()) return std::exchange(rest_, {});
  if (whole == 0) return std::vector<char>{};
  // The buffer goes with the frames, so that a connection does not keep a large one.
  auto frames =
    std::exchange(rest_, {rest_.begin() + static_cast<std::ptrdiff_t>(whole), rest_.end()});
  frames.resize(whole);
  return frames;
}

} // namespace cafmq::remoting
