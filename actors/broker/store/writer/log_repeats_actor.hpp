#pragma once

#include <caf/error.hpp>
#include <optional>
#include <vector>

#include "actors/broker/store/indexes/earlier_send.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"

namespace cafmq::writing {

/// Finds the messages of a send that are stored already, and reports them (decision 0050).
class log_repeats : writer_part {
public:
  using writer_part::writer_part;

  /// It closes the burst only where the log may have one of the messages.
  earlier_send find(const local_send& batch);
  /// Error: system_busy, if the store may hold no more keys.
  caf::error check_room(const local_send& batch) const;
  /// Counts the repeats, and returns their notes for the log. nullopt: there are none.
  std::optional<local_send> report(const local_send& batch, const earlier_send& earlier);
  /// Adds the referrals for each message that is not found. It can close the burst.
  void list_referrals(const local_send& batch, earlier_send& earlier);
  /// On each tick.
  void expire();
};

/// The messages that are not repeats; `count` can be 0.
local_send new_part_of(const local_send& batch, const earlier_send& earlier);

/// New referrals to the `searcher`, for the messages that are not found. nullopt: there are none.
std::optional<local_send> referrals_for(const local_send& batch, const earlier_send& earlier);

/// What has become of each message, where `added` are those of `new_part_of`.
std::vector<stored_message> merge_messages(const earlier_send& earlier,
                                           const std::vector<stored_message>& added);

} // namespace cafmq::writing
