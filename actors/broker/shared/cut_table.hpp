#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "actors/broker/shared/topic_readers.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// From this epoch on, the log has a row for each remoting consumer that was served. Before it, an
/// earlier release or Apache's broker may have served any.
inline checked_reader tracking_row(std::int64_t epoch) {
  return {{}, {{}, {-4}}, {}, false, epoch};
}
/// A broadcasting member's row in this queue has the last epoch in which it read the topic.
inline constexpr queue_id served_member_queue{-3};

/// The lossy cuts of a log, and the remoting consumers that have passed them (decision 0043). Of a
/// clustering group it keeps the last reader of each queue. A forgotten reader repeats messages.
/// It also has the rows of broadcast_members.hpp, which outlast the deletion of a topic.
class cut_table {
public:
  static constexpr std::size_t cuts_max = 256;
  static constexpr std::size_t broadcast_readers_max = 100'000; ///< of one group

  /// False: nothing has changed.
  bool apply(const cut_changes& changes);
  void forget(const group_name& group);
  void forget(const topic_name& topic);

  /// The oldest first.
  const std::vector<log_cut>& cuts() const { return cuts_; }
  /// The entry that `reader` would replace, or null.
  const checked_reader* find(const checked_reader& reader) const;
  /// Applied to an empty table, it gives this one, or its part that concerns `group`.
  cut_changes snapshot(const group_name* group = nullptr) const;
  /// The part of the group's rows that a broadcasting member's join can change: the memberships of
  /// its host, and the slowest offsets. The cost does not grow with the members of other hosts.
  cut_changes rows_for_join(const group_name& group, const client_id& client) const;
  /// The membership rows of broadcasting consumers: all, or those of one topic.
  std::vector<checked_reader> members() const;
  std::vector<checked_reader> members_of(const topic_name& topic) const;

private:
  using reader_key = std::pair<local_queue, client_id>;
  static reader_key key_of(const checked_reader& reader) {
    return {reader.queue, reader.is_broadcasting ? reader.client : client_id{}};
  }

  std::vector<log_cut> cuts_;
  std::map<group_name, std::map<reader_key, checked_reader>> readers_;
  /// Of all rows, and some more. Groups with membership rows are also under the empty name.
  topic_readers topics_;
};

/// The metadata store's table, from which groups start.
struct shared_cuts {
  std::mutex mutex;
  cut_table table;
};

/// What a group needs for its checks.
struct group_cuts {
  cut_changes known{};
  /// Where an earlier topic of this name ends; 0: the log has none.
  std::function<log_position(const topic_name&)> deletion = [](const topic_name&) {
    return log_position{};
  };
  /// Whether the cut is older than the retention of the queue.
  std::function<bool(const local_queue&, const log_cut&)> has_expired =
    [](const local_queue&, const log_cut&) { return false; };
  /// Whether messages from after the cut may have left the log, for the tier or a retained file.
  /// Their offsets cannot be found by position.
  std::function<bool(const local_queue&, const log_cut&)> precedes_log =
    [](const local_queue&, const log_cut&) { return false; };
  std::function<void(const checked_reader&)> save = [](const checked_reader&) {};
};

/// To the metadata store: the next `change_metadata_role` is a takeover with a lossy cut.
struct expect_lossy_cut {};
/// To the metadata store, from a group.
struct save_checked_reader {
  checked_reader reader;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::expect_lossy_cut)
CAFMQ_LOCAL_MESSAGE(cafmq::save_checked_reader)
