#pragma once

#include <algorithm>
#include <cassert>
#include <cstdint>
#include <utility>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// How far the log has got. Each position is behind the last record of which it is true.
struct log_progress {
  log_position written; ///< in the log's files: survives the process
  log_position synced;  ///< on the disk: survives the machine
  log_position visible; ///< in queues and index: can be read

  void check_invariants() const {
    assert(synced <= written);
    assert(visible <= written);
  }
};

/// Those who wait until the log has got behind a position.
template <class Ticket>
class log_waiters {
public:
  bool empty() const { return waiting_.empty(); }
  std::size_t size() const { return waiting_.size(); }
  void add(log_position end, Ticket ticket) { waiting_.push_back({end, std::move(ticket)}); }
  /// Calls `tell(ticket)` for each who need not wait any more, in the order in which they came.
  template <class Tell>
  void settle(log_position reached, Tell&& tell) {
    std::erase_if(waiting_, [&](waiter& one) {
      if (one.end > reached) return false;
      tell(one.ticket);
      return true;
    });
  }
  /// Ends all waiting.
  template <class Tell>
  void refuse(Tell&& tell) {
    for (auto& one : std::exchange(waiting_, {}))
      tell(one.ticket);
  }

private:
  struct waiter {
    log_position end;
    Ticket ticket;
  };

  std::vector<waiter> waiting_;
};

} // namespace cafmq
