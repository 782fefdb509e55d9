#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace cafmq::program {

/// Does pieces of work in child processes, several at a time. Work that crashes or never ends is a
/// result, too. No threads may hold what the work needs: a child has the calling thread alone.
class child_pool {
public:
  /// What a child did.
  struct outcome {
    std::int64_t ticket = 0;
    std::string text;     ///< what the work returned
    std::string death;    ///< why it returned nothing: one line; empty: it did
    bool is_late = false; ///< it was killed at its time limit
  };

  explicit child_pool(int places) : places_(places) {}
  child_pool(const child_pool&) = delete;
  /// Ends all that still runs.
  ~child_pool();

  bool is_full() const { return static_cast<int>(children_.size()) >= places_; }
  bool is_empty() const { return children_.empty(); }
  /// Begins a piece of work, which may take `limit`. Pre: `!is_full()`. Throws std::runtime_error.
  void begin(std::int64_t ticket, const std::function<std::string()>& work,
             std::chrono::seconds limit);
  /// The next child that is done. Pre: `!is_empty()`.
  outcome wait();

private:
  struct child {
    std::int64_t ticket;
    pid_t process;
    int output;
    std::chrono::steady_clock::time_point deadline;
    std::string said;
    std::chrono::seconds limit;
    std::chrono::nanoseconds worked{0}; ///< at its last deadline
    int deadlines = 0;
  };

  static bool may_go_on(child& one);
  outcome finish(std::size_t index, bool is_late);

  int places_;
  std::vector<child> children_;
};

/// One piece of work in a child of its own.
child_pool::outcome do_apart(const std::function<std::string()>& work, std::chrono::seconds limit);

} // namespace cafmq::program
