#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "messages/topic_retention.hpp"
#include "runtime/testing/scenario/judge/calendar.hpp"

namespace cafmq::scenario {

/// When docs/storage.md lets a message expire. Scenario and history must outlive it.
class retention_rules {
public:
  retention_rules(const story& of, const chronicle& run);

  /// Why a message may be gone at `at`, if it has been in `topic` since `delay` after `since`.
  std::optional<allowance> expiry(std::string_view topic, story_time since, story_time at,
                                  story_time delay = {}) const;
  /// The same by the topic's own retention, which hides messages before their records are removed.
  std::optional<allowance> own_expiry(std::string_view topic, story_time since, story_time at,
                                      story_time delay = {}) const;
  /// The same for a tombstone, which stays for a day.
  std::optional<allowance> tombstone_expiry(story_time since, story_time at) const {
    return outlives(std::chrono::hours{24}, since, at, {});
  }
  /// The same for a dead letter.
  std::optional<allowance> dead_letter_expiry(story_time since, story_time at) const;

private:
  std::optional<allowance> outlives(story_time retention, story_time since, story_time at,
                                    story_time delay) const;
  story_time retention_of(std::string_view topic) const;
  story_time unseen_clock_jumps(story_time until) const;

  const story& story_;
  const chronicle& run_;
  calendar calendar_;
  story_time retention_;
  story_time tier_retention_;
  story_time dead_letter_retention_;
  std::vector<const event*> starts_; ///< of processes, and of masters
  bool has_failed_retain_ = false;
};

/// The delay of a producer's messages, by the shortest delay levels that the brokers have had.
story_time shortest_delay(const story& of, const sender_role& sender);

/// By how much clock steps up to `until` can make a delayed message early.
story_time clock_skew(const story& of, story_time until);

} // namespace cafmq::scenario
