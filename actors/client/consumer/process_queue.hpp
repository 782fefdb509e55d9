#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "actors/client/consumer/record_runs.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// A run in a process queue; counted from 0, never reused.
using run_id = named_type<struct run_id_tag, std::int64_t>;

/// A message that failed on its own and is finished apart from its run.
struct straggler {
  queue_offset offset;
  std::int64_t bytes = 0;
};

/// How much may be fetched and unfinished before pulling pauses.
struct flow_limits {
  std::int64_t messages = 10'000;
  std::int64_t bytes = 100 * 1024 * 1024;
  std::int64_t span = 20'000; ///< of offsets; concurrent consumption only, 0: no limit
};

enum class pull_permit : std::uint8_t {
  granted,
  too_many_messages,
  too_many_bytes,
  span_too_wide, ///< an old message is unfinished while far newer ones are fetched
};

/// A consumer's messages of one queue: what was pulled, and what of it is unfinished. They finish
/// in any order; what may be committed is the smallest unfinished offset, so a commit never skips a
/// message.
class process_queue {
public:
  explicit process_queue(queue_offset start = {}) : next_(start) {}

  /// Takes a pulled run. Pre: it is not empty, and lies at or after `next()`.
  run_id add(record_run run);
  /// Pulling goes on at `next`: also what was filtered out after the last run is passed.
  void advance(queue_offset next);

  /// These messages of a run were tried; those of `failed`, ascending, are still unfinished.
  /// Pre: none of them was finished before.
  void finish(run_id id, const batch_part& part, const std::vector<straggler>& failed = {});
  /// A straggler has been consumed.
  void finish_straggler(queue_offset offset);

  /// Null when the run is finished.
  const record_run* find(run_id id) const;
  /// In order: the unfinished messages of the oldest run; their count is not known.
  struct front {
    run_id run;
    batch_part part;
  };
  std::optional<front> head() const;

  queue_offset next() const { return next_; }
  /// The smallest unfinished offset, or `next()` when nothing is unfinished. Never decreases.
  queue_offset committable() const;
  bool empty() const { return messages_ == 0; }
  std::int64_t messages() const { return messages_; }
  std::int64_t bytes() const { return bytes_; }
  std::int64_t span() const { return empty() ? 0 : last_ - committable(); }

  pull_permit permit(const flow_limits& limits) const;
  void check_invariants() const;

private:
  struct range {
    std::uint32_t begin = 0;
    std::uint32_t end = 0;
  };
  struct entry {
    record_run run;
    std::vector<range> open; ///< unfinished bytes, ascending; empty: the run is finished
  };
  entry* entry_of(run_id id);

  queue_offset next_;
  queue_offset last_{}; ///< of the newest run
  std::deque<entry> runs_;
  std::int64_t front_id_ = 0;
  std::map<queue_offset, std::int64_t> stragglers_; ///< bytes
  std::int64_t messages_ = 0;
  std::int64_t bytes_ = 0;
};

} // namespace cafmq
