#pragma once

#include <map>
#include <optional>
#include <vector>

#include "runtime/testing/scenario/judge/evidence.hpp"
#include "runtime/testing/scenario/judge/outages.hpp"
#include "runtime/testing/scenario/judge/retention_rules.hpp"

namespace cafmq::scenario {

/// Decides which acknowledged messages may be missing. Each rule is as tight as the store's own
/// promise: docs/internals/allowances.md. `evidence` must outlive it.
class loss_rules {
public:
  explicit loss_rules(const evidence& seen);

  /// Why faults may have taken it before `until`, however many messages each of them took.
  ///
  /// A message of a broker name with slaves is there as long as one member has it that can give it
  /// to the others.
  std::optional<allowance> reason_to_be_gone(const message_fate& message,
                                             story_time until = story_time::max()) const;

private:
  struct disk {
    const broker_role* broker;
    std::int32_t process;
    story_time flushed_within;
  };
  /// What matters to a message that members of a broker name have: a slave has copied, a member
  /// becomes the master, a disk loses something.
  struct turn {
    story_time at;
    happening what; ///< copied, leads, or `lost_power` for any loss of a disk
    std::int32_t process;
    std::int64_t position = 0;
    const disk_loss* loss = nullptr;
  };
  using holders = std::map<std::int32_t, story_time>; ///< members, and since when they have it

  std::optional<allowance> removal(const message_fate& message, story_time until) const;
  std::optional<allowance> takes(const disk_loss& loss, const message_fate& message) const;
  bool was_not_flushed(const message_fate& message, std::int32_t process, story_time stored,
                       story_time cut) const;
  std::optional<allowance> all_have_lost(const message_fate& message, story_time until) const;
  bool loses(const turn& what, const message_fate& message, story_time stored) const;
  /// `lost_by`: what took the message from that member; null: it never had it.
  std::optional<allowance> may_lead_without(const turn& what, const message_fate& message,
                                            const holders& by, const deed* lost_by) const;
  bool could_answer(std::int32_t process, story_time from, story_time to) const;
  story_time last_start(std::int32_t process, story_time before) const;
  story_time flush_limit(const broker_role& broker) const;
  story_time running_time(std::int32_t process, story_time from, story_time to) const;
  const disk* disk_of(std::int32_t process) const;

  const evidence& seen_;
  retention_rules retention_;
  std::vector<disk> disks_;
  std::vector<seen_event> lives_;
  std::vector<outage> outages_;
  std::vector<turn> turns_; ///< by time; only where there are slaves
};

} // namespace cafmq::scenario
