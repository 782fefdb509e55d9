#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <map>

#include "actors/broker/store/sealed/pending_rules.hpp"

namespace cafmq {

/// Copies pending records out of segments that are about to expire, and removes them from the
/// retained files when they are finished. Each step does a bounded amount of work, and writes a
/// file that the writer of the store then installs.
class carry_forward {
public:
  struct offset_range {
    queue_offset begin;
    queue_offset end;
  };
  /// What the steps have done.
  struct tally {
    std::int64_t carried = 0;
    std::int64_t damaged = 0; ///< pending, but unreadable
    std::map<local_queue, offset_range> dead_letters_expired;
    std::vector<retained_change> changes;
  };

  carry_forward(store_contents& contents, pending_rules& rules)
      : contents_(contents), rules_(rules), retained_(contents.sealed.retained.snapshot()),
        deletions_(contents.deletions.shared()) {}

  /// Retains the pending records from `begin` towards `end`, and returns how far it got. Pre: the
  /// range lies in one segment and after all retained files. Error: io_error.
  caf::expected<log_position> carry(log_position begin, log_position end);

  /// The files that one step rewrites as one.
  struct merge {
    log_position begin;
    log_position end;
    bool is_needed = false; ///< false: they stay as they are
  };
  /// Looks at the retained files of expired segments from `begin` on. An empty range: there are no
  /// more.
  merge plan_merge(log_position begin);
  /// Error: io_error.
  caf::expected<void> rewrite(const merge& files);

  /// Whether the steps so far were enough work for one turn.
  bool is_exhausted() const;
  const tally& done() const { return done_; }

private:
  using record_visitor = std::function<void(const local_queue&, const retained_record&, bool)>;
  void for_each_judged(const retained_file& file, const record_visitor& visit);
  caf::expected<void> write(log_position begin, log_position end, const retained_file_writer& file,
                            tally counted);

  store_contents& contents_;
  pending_rules& rules_;
  std::shared_ptr<const retained_set> retained_;
  topic_deletions deletions_;
  std::int64_t units_read_ = 0;
  std::int64_t bytes_written_ = 0;
  tally done_;
};

} // namespace cafmq
