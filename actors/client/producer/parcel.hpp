#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "actors/client/producer/outgoing.hpp"
#include "messages/byte_block.hpp"

namespace cafmq {

/// Sends that left in one request, with their records in the same order.
///
/// The broker stores all of them or none. When no answer comes they are repeated, so that it finds
/// what it has already: hence only neighbours may be repeated together.
struct parcel {
  using time_point = std::chrono::steady_clock::time_point;

  byte_block drafts;
  std::vector<outgoing> sends;
  std::size_t open = 0;              ///< sends that still wait for its outcome
  std::uint64_t number = 0;          ///< of the first request that it left in
  std::optional<time_point> lost_at; ///< no answer came: set for a repetition
  bool is_pinned = false; ///< its broker has stored it, so it goes to no other broker name

  parcel() = default;
  parcel(byte_block records, std::vector<outgoing> content)
      : drafts(std::move(records)), sends(std::move(content)), open(sends.size()) {}

  bool is_delayed_batch() const { return sends.size() > 1 && sends.front().delay != not_delayed; }

  /// Gives `use(send, records)` each open send that `is_wanted`. It is not waited for any more, but
  /// its records stay.
  template <class Wanted, class Use>
  void take_if(Wanted is_wanted, Use use) {
    auto records = drafts.span();
    for (auto& send : sends) {
      const auto own = records.first(send.bytes);
      records = records.subspan(own.size());
      if (send.gone || !is_wanted(std::as_const(send))) continue;
      auto taken = std::move(send);
      send.gone = true;
      --open;
      use(std::move(taken), own);
    }
  }
  template <class Use>
  void take_all(Use use) {
    take_if([](const outgoing&) { return true; }, use);
  }

  /// The open sends, as runs of neighbours of at most `longest` each.
  std::vector<parcel> split(std::size_t longest) &&;
};

} // namespace cafmq
