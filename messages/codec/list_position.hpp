#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cafmq {

/// The order of a list of messages. A list by key has no queue, and log positions as its offsets.
/// One of scheduled messages has no time, and delay levels as its queues.
struct list_place {
  /// As `offset`: only the time is known. One for each direction, so that it comes first.
  static constexpr std::int64_t before_all = -1, behind_all = INT64_MAX;

  std::int64_t stored = 0;
  std::string broker{};
  std::int32_t queue = 0;
  std::int64_t offset = 0;

  auto operator<=>(const list_place&) const = default; // NOLINT(modernize-use-nullptr)
};

/// Where a list continues. Its size does not depend on the number of queues.
struct list_position {
  std::uint32_t list = 0; ///< a hash of what gives `first` its meaning
  list_place first{};     ///< that the next page may have
  bool has_gaps = false;  ///< before it

  bool operator==(const list_position&) const = default;
};

/// A token that needs no quoting in a shell or in a URL.
std::string token_of(const list_position& position);
/// nullopt: `token_of` does not return this text.
std::optional<list_position> parse_list_position(std::string_view token);

} // namespace cafmq
