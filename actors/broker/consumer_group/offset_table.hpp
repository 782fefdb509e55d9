#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "actors/broker/shared/log_past.hpp"
#include "messages/queue_position.hpp"

namespace cafmq {

/// How far a group is in each queue: its committed offsets, and which of them are not yet with the
/// metadata store. All belong to the present life of the log.
class offset_table {
public:
  struct progress {
    queue_offset offset = no_offset; ///< no_offset: nothing is committed
    queue_history history;

    bool operator==(const progress&) const = default;
  };

  offset_table() = default;
  /// From the stored offsets.
  explicit offset_table(const std::vector<queue_position>& stored, log_past past = {});

  enum class outcome : std::uint8_t {
    kept,
    set_back, ///< it counts messages that are no longer there; the group goes on where `find` says
    no_room,  ///< beyond `queues_max`: nothing was kept
  };
  /// The last writer wins, lower offsets too (RocketMQ: ConsumerOffsetManager.commitOffset); one
  /// from an earlier life of the log wins only as far as it is still true, and sets nobody back.
  /// Negative offsets say nothing.
  outcome commit(const queue_position& position);

  enum class precedence : std::uint8_t {
    higher, ///< the higher offset counts
    theirs,
  };
  /// What the group has done at another member of the broker's name. False when nothing changed.
  bool merge(const queue_position& theirs, precedence rule);

  /// Drops everything in a topic; false when there was nothing.
  bool forget(const topic_name& topic);

  progress find(const local_queue& queue) const;
  queue_position position_of(const local_queue& queue) const {
    const auto [offset, history] = find(queue);
    return {queue, offset, history};
  }
  std::vector<queue_position> positions() const;

  bool has_changes() const { return !changed_.empty(); }
  /// What changed since the last call, each once.
  std::vector<queue_position> take_changes();

  const std::map<local_queue, progress>& all() const { return offsets_; }

  /// Commits may name any queue, so their number has a limit.
  static constexpr std::size_t queues_max = 100'000;

private:
  log_past past_;
  std::map<local_queue, progress> offsets_;
  std::set<local_queue> changed_;
};

} // namespace cafmq
