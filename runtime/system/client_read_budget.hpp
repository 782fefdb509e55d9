#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

namespace cafmq {

/// What all clients together may read in one turn of a loop that also serves links and timers.
/// Those are served in every turn, however many clients are ready. The clients take turns: each
/// reads once in a round, which lasts until none is left waiting.
class client_read_budget {
public:
  static constexpr std::size_t turn_bytes = std::size_t{256} * 1024;
  /// What a read costs beside its bytes.
  static constexpr std::size_t read_overhead_bytes = 1'024;

  void begin_turn() {
    used_bytes_ = 0;
    if (!std::exchange(has_waiting_, false)) ++round_;
  }

  /// `last_round` belongs to the client, and starts as 0. False: it must ask again in the next
  /// turn.
  bool may_read(std::uint64_t& last_round) {
    if (last_round == round_) return false;
    if (used_bytes_ >= turn_bytes) {
      has_waiting_ = true;
      return false;
    }
    last_round = round_;
    return true;
  }

  void charge(std::size_t bytes) { used_bytes_ += bytes + read_overhead_bytes; }

private:
  std::uint64_t round_ = 1;
  std::size_t used_bytes_ = 0;
  bool has_waiting_ = false;
};

} // namespace cafmq
