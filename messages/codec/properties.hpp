#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace cafmq {

// The properties block of a record: each property is name, 0x01, value, 0x02. The last 0x02 is
// missing in blocks written up to RocketMQ 5.1 (store.md of the format:
// MessageDecoder.string2messageProperties).

inline constexpr char property_separator = '\x01';
inline constexpr char property_end = '\x02';
/// The block's length is a signed 16-bit value.
inline constexpr std::size_t properties_bytes_max = 32'767;

using property_map = std::map<std::string, std::string, std::less<>>;

/// The value of `name` in `block`, without allocation; empty when it is absent. A duplicate name:
/// the later one wins.
std::string_view find_property(std::string_view block, std::string_view name);

/// All properties of `block`; malformed pieces are ignored, as RocketMQ ignores them.
property_map parse_properties(std::string_view block);

/// Calls `visit(name, value)` for each well-formed property, in order.
template <class Visit>
void for_each_property(std::string_view block, Visit&& visit) {
  while (!block.empty()) {
    auto end = block.find(property_end);
    auto piece = block.substr(0, end);
    block = end == std::string_view::npos ? std::string_view{} : block.substr(end + 1);
    auto separator = piece.find(property_separator);
    if (piece.size() >= 3 && separator != std::string_view::npos && separator != 0
        && separator + 1 != piece.size())
      visit(piece.substr(0, separator), piece.substr(separator + 1));
  }
}

/// Calls `visit(key)` for each key in the value of KEYS, which separates them by spaces.
template <class Visit>
void for_each_key(std::string_view keys, Visit&& visit) {
  while (!keys.empty()) {
    auto end = std::min(keys.find(' '), keys.size());
    if (end > 0) visit(keys.substr(0, end));
    keys.remove_prefix(std::min(end + 1, keys.size()));
  }
}

/// Bytes that one property takes in a block.
constexpr std::size_t property_size(std::string_view name, std::string_view value) {
  return name.size() + value.size() + 2;
}

/// Appends one property to a block under construction. The caller checks the value. Pre: `name` is
/// not empty, and holds neither 0x01 nor 0x02.
void append_property(std::string& block, std::string_view name, std::string_view value);

/// The block without the properties for which `drops(name)`.
template <class Drops>
std::string properties_without(std::string_view block, Drops&& drops) {
  constexpr std::size_t room = 128; // callers add some
  std::string result;
  result.reserve(block.size() + room);
  // Neighbours that stay are copied together.
  const char* begin = nullptr;
  const char* end = nullptr;
  const auto copy = [&] {
    if (begin != nullptr) result.append(begin, end).push_back(property_end);
    begin = nullptr;
  };
  for_each_property(block, [&](std::string_view name, std::string_view value) {
    if (drops(name)) return copy();
    if (begin != nullptr && name.data() != end + 1) copy();
    if (begin == nullptr) begin = name.data();
    end = value.data() + value.size();
  });
  copy();
  return result;
}

/// Whether name and value can stand in a block: neither is empty or holds a separator.
bool is_storable_property(std::string_view name, std::string_view value);

} // namespace cafmq
