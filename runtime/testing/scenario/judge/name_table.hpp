#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace cafmq::scenario {

/// Numbers for names, from 0 on, in the order in which they came. A run is judged in microseconds,
/// so this is one flat table without an allocation for each name. Views: the names must outlive it.
class name_table {
public:
  static constexpr std::int32_t unknown = -1;

  explicit name_table(std::size_t expected = 0) { resize(expected); }

  /// The number of `name`, which is new or known.
  std::int32_t add(std::string_view name) {
    if (names_.size() * 2 >= slots_.size()) resize(names_.size() * 2);
    auto& slot = slots_[slot_of(name)];
    if (slot == unknown) {
      slot = static_cast<std::int32_t>(names_.size());
      names_.push_back(name);
    }
    return slot;
  }
  std::int32_t find(std::string_view name) const { return slots_[slot_of(name)]; }

  std::int32_t size() const { return static_cast<std::int32_t>(names_.size()); }
  std::string_view operator[](std::int32_t number) const {
    return names_[static_cast<std::size_t>(number)];
  }

private:
  /// Where `name` is, or would be. There is always a free slot, so the search ends.
  std::size_t slot_of(std::string_view name) const {
    const auto mask = slots_.size() - 1;
    auto at = std::hash<std::string_view>{}(name)&mask;
    while (slots_[at] != unknown && (*this)[slots_[at]] != name)
      at = (at + 1) & mask;
    return at;
  }
  /// Room for `names`, with at least half of the slots free.
  void resize(std::size_t names) {
    std::size_t size = 16;
    while (size < names * 2 + 2)
      size *= 2;
    slots_.assign(size, unknown);
    for (std::size_t i = 0; i < names_.size(); ++i)
      slots_[slot_of(names_[i])] = static_cast<std::int32_t>(i);
  }

  std::vector<std::int32_t> slots_; ///< a power of two of them
  std::vector<std::string_view> names_;
};

} // namespace cafmq::scenario
