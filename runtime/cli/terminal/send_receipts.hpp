#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/terminal/line_ranges.hpp"
#include "runtime/client/producer.hpp"

namespace cafmq::program {

/// What became of the sends: receipts as they come, counts at the end. Used by several threads.
class send_receipts {
public:
  /// A delayed message gets its offset in the topic when it is due, so the summary shows none.
  explicit send_receipts(bool as_json, bool are_delayed = false)
      : as_json_(as_json), are_delayed_(are_delayed) {}

  void stored(const send_result& result);
  void ended(const transaction_result& result);
  void failed(const failure& why, std::span<const std::int64_t> lines);

  std::int64_t failures() const;
  bool has_acknowledged() const;
  /// For how long all sends have failed, except for faults of their own messages.
  std::chrono::steady_clock::duration outage() const;
  /// Names the lines that were not acknowledged.
  void say_missing_lines() const;
  std::string summary(double seconds) const;

private:
  struct offset_span {
    offset_span(std::int64_t from, std::int64_t to, std::int64_t n)
        : first(from), last(to), count(n) {}
    std::int64_t first, last, count;
  };

  void count(const send_result& result);

  const bool as_json_;
  const bool are_delayed_;
  mutable std::mutex mutex_;
  std::int64_t stored_ = 0;
  std::int64_t repeats_ = 0;                   ///< the topic had their deduplication keys
  std::int64_t repeated_transactions_ = 0;     ///< likewise
  std::string first_repeat_;                   ///< where its first copy is
  std::int64_t failed_ = 0;                    ///< not stored
  std::int64_t unknown_ = 0;                   ///< not confirmed
  std::int64_t undecided_ = 0;                 ///< transactions that have not ended as they should
  std::array<std::int64_t, 3> transactions_{}; ///< open, committed, rolled back
  std::map<message_queue, offset_span> queues_;
  std::optional<std::chrono::steady_clock::time_point> outage_begin_;
  std::chrono::steady_clock::time_point last_failure_;
  line_ranges failed_lines_, unknown_lines_;
  std::set<errc> told_;
  line_printer printer_;
};

} // namespace cafmq::program
