#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "messages/batch_messages.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// First wait before a failed address is dialled again, and the longest; it doubles in between.
/// The longest bounds the pause after a partition.
struct reconnect_policy {
  std::chrono::milliseconds first{100};
  std::chrono::milliseconds longest{1'000};
};

/// Which addresses a client wants links to, and when each is dialled: a state an address, nothing
/// of the links themselves.
class link_table {
public:
  using time_point = std::chrono::steady_clock::time_point;
  enum class state : std::uint8_t {
    idle,     ///< to be dialled at `due`
    dialling, ///< since `due`
    linked,   ///< since `due`
  };

  explicit link_table(reconnect_policy policy = {}) : policy_(policy) {}

  /// The addresses wanted now; others are forgotten, new ones are due at once.
  void want(const std::vector<std::string>& addresses, time_point now);
  bool is_wanted(const std::string& address) const { return entries_.count(address) > 0; }
  /// Addresses to dial now; each is `dialling` afterwards.
  std::vector<std::string> take_due(time_point now);
  void linked(const std::string& address, time_point now);
  /// A link broke. One that has lived is dialled at once, because only the connection may be gone;
  /// else this is like a failed dial.
  void broke(const std::string& address, time_point now, std::uint64_t chance);
  /// A dial failed. `chance` spreads the retries of many clients over half the wait.
  void failed(const std::string& address, time_point now, std::uint64_t chance);
  /// Its server seems to be back: dial it with the next `take_due`, whatever the back-off says. A
  /// dial that is under way may have begun too early: when it fails, the next one follows at once.
  void hurry(const std::string& address, time_point now);

private:
  struct entry {
    state now = state::idle;
    time_point due{};
    std::chrono::milliseconds wait{0};
    bool is_urgent = false; ///< hurried while it was dialled
  };

  reconnect_policy policy_;
  std::map<std::string, entry> entries_;
};

} // namespace cafmq
