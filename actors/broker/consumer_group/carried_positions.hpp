#pragma once

#include <optional>
#include <set>
#include <vector>

#include "actors/broker/consumer_group/broadcast_readers.hpp"
#include "actors/broker/consumer_group/offset_table.hpp"
#include "actors/broker/consumer_group/queue_facts.hpp"
#include "messages/choosing_members.hpp"

namespace cafmq {

/// Checks the positions that remoting consumers bring from an earlier master or an earlier topic.
///
/// D27: after a lossy takeover, a push consumer may be past messages whose retries are lost, or at
/// offsets that other messages have now. The stored offsets never are.
class carried_positions {
public:
  /// For this long after a takeover, a commit without a heartbeat before it may be a consumer's.
  static constexpr wall_time_ms anonymous_commit_window = 120'000;

  carried_positions() = default;
  carried_positions(queue_facts facts, const std::vector<queue_owner>& saved);

  /// Where the client has to continue, the first time that it joins after a lossy takeover.
  std::optional<std::vector<queue_position>> join(const join_consumer_group& joined,
                                                  const offset_table& offsets);
  /// `queue_claimed::resume_at`. In a recreated topic, a carried position may be of the former one.
  queue_offset check_claim(const claim_queue& wanted, queue_offset stored) const;
  /// The same for a broadcasting member, which has no stored offset: it is moved back once per
  /// recreation, and once per lossy takeover.
  queue_offset check_broadcast_claim(const claim_queue& wanted);

  bool may_be_of_former_topic(const client_id& client, const queue_position& committed) const;
  bool may_be_of_former_log(const client_id& client) const;

  /// The broadcasting members that have begun in a recreated topic. They are saved as its owners.
  broadcast_readers& restarted() { return restarted_; }

private:
  bool doubts_positions() const;

  queue_facts facts_;
  std::set<client_id> resumed_;       ///< since a lossy takeover
  broadcast_readers resumed_readers_; ///< likewise
  broadcast_readers restarted_;
};

} // namespace cafmq
