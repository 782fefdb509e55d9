#pragma once

#include <caf/actor_clock.hpp>
#include <optional>

#include "actors/broker/replication/log_follower_actor.hpp"
#include "messages/copying.hpp"
#include "messages/metadata_log.hpp"

namespace cafmq {

struct log_follower_state {
  static inline const char* name = "log_follower";

  replica_settings config;
  log_follower_parts parts;
  duty_keeper_handle keeper; ///< who is told the news; it gave the order

  follow_member order;
  bool is_wanted = false;
  /// Grows with each attempt: what an earlier one still hears does not count.
  std::uint64_t attempt = 0;
  bool is_under_way = false; ///< an attempt is
  broker_handle master;      ///< null: not linked
  caf::actor_clock::time_point heard{};
  caf::actor_clock::time_point next_attempt{};
  caf::actor_clock::time_point reminder = caf::actor_clock::time_point::max(); ///< the earliest
  std::chrono::milliseconds retry{}; ///< the wait after the next failure
  bool wants_metadata = false;       ///< catching up: what is here must be taken first
  follow_news last;
  /// Of this order: the master lacks what this log must keep, or the two logs differ where their
  /// epochs say that they are equal.
  bool is_master_stale = false;
  bool logs_differ = false;
  bool has_misfit = false; ///< the master's records did not fit, so the damaged end must go
  std::optional<log_position> catches_up_at; ///< where the master's log ended when copying began

  // Of this attempt.
  log_description other;
  log_position received; ///< the next piece begins here
  log_position appended;
  log_position confirmed;   ///< all that a fetch may acknowledge
  bool awaits_sync = false; ///< it has asked the commit log for the next one
  std::int32_t fetches = 0; ///< sent, and their pieces not appended yet
  std::int32_t fetches_max = 1;
};

} // namespace cafmq
