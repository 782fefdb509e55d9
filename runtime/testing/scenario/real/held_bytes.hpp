#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/testing/scenario/real/link_rules.hpp"

namespace cafmq::scenario {

/// Bytes on their way over a slow link. They arrive in order: what is late holds up what follows.
class held_bytes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void add(std::string_view bytes, time_point arrives);
  /// What has arrived and was not taken yet, or a part of it; empty: nothing.
  std::string_view arrived(time_point now) const;
  /// Pre: `count` <= arrived().size().
  void take(std::size_t count);
  void clear();

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  /// When the first bytes arrive; nullopt: there are none.
  std::optional<time_point> next_arrival() const;

private:
  struct piece {
    std::string bytes;
    time_point arrives;
  };
  std::deque<piece> pieces_; // none is empty
  std::size_t taken_ = 0;    // of the first piece
  std::size_t size_ = 0;
};

/// How long a packet is under way. A lost one is sent again after 200 ms, and then after twice as
/// long each time (Linux: TCP_RTO_MIN; RFC 6298, 5.5). `percent` returns a random number 0..99.
std::chrono::milliseconds travel_time(const link_state& link,
                                      const std::function<std::int64_t()>& percent);

} // namespace cafmq::scenario
