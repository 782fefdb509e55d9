#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "messages/lag.hpp"
#include "messages/local_reads.hpp"

namespace cafmq {

/// The offsets from `from` up to, and without, `end`.
struct offset_span {
  queue_offset from{};
  queue_offset end{};

  std::int64_t size() const { return std::max<std::int64_t>(end - from, 0); }
  offset_span within(const offset_span& other) const {
    return {std::max(from, other.from), std::min(end, other.end)};
  }
  bool operator==(const offset_span&) const = default;
};

/// Asks the store which of these messages pass.
struct selection_scan {
  local_queue queue;
  offset_span span;
  message_filter filter{};                          ///< only its tags apply
  std::shared_ptr<const record_selector> selects{}; ///< null: no record is read
};
/// Ascending. nullopt: the span cannot be read from the local disk.
using selected_offsets = std::optional<std::vector<queue_offset>>;

/// The size of a set of messages.
struct selected_count {
  std::int64_t messages = 0; ///< an estimate, unless `is_exact`
  std::int64_t at_most = 0;
  bool is_exact = true;
  std::optional<queue_offset> first{};           ///< the first that is known to be in it
  std::optional<queue_offset> first_unscanned{}; ///< the first that may be

  static selected_count all_of(const offset_span& span);
  std::optional<queue_offset> oldest() const { return first ? first : first_unscanned; }
  void add(const selected_count& more);
};

/// Remembers how many messages of a backlog one filter selects, in blocks of offsets. So a repeated
/// count reads only what is new. Of a backlog with too many blocks it takes evenly spaced ones.
class selection_index {
public:
  struct limits {
    std::int64_t block_size = 0; ///< at most 65,536
    std::int64_t blocks_max = 0;
  };
  explicit selection_index(limits of) : limits_(of) {}

  /// Counts can now be exact for `backlog`, and for its parts before and from `cut`.
  void focus(const offset_span& backlog, queue_offset cut);
  /// What to scan next, spread over the backlog: about `offsets_max`, and at least one block.
  std::vector<offset_span> missing(std::int64_t offsets_max);
  /// Pre: `missing` has returned the span, possibly before the last `focus`.
  void learn(const offset_span& span, const selected_offsets& selected);
  /// What was not scanned is estimated from the blocks beside it. Without any, all of it counts.
  selected_count count(const offset_span& span);

private:
  struct block {
    offset_span scanned{};
    bool is_readable = true;
    std::int64_t count = 0;
    queue_offset first{};
    /// From the start of the block. Kept only where a count can begin or end.
    std::optional<std::vector<std::uint16_t>> selected{};
  };

  std::int64_t number_of(queue_offset offset) const { return offset.value / limits_.block_size; }
  bool is_edge(std::int64_t number) const;
  offset_span missing_in(std::int64_t number) const;
  std::optional<selected_count> count_in(const block& one, const offset_span& part) const;
  selected_count sum_blocks(const offset_span& span) const;

  limits limits_;
  offset_span backlog_;
  queue_offset cut_{};
  std::int64_t stride_ = 1; ///< a power of two, so that a growing backlog reuses its sample
  bool is_complete_ = false;
  std::map<std::int64_t, block> blocks_;
  std::map<std::pair<queue_offset, queue_offset>, selected_count> counts_; ///< until a change
};

} // namespace cafmq
