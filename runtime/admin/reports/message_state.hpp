#pragma once

#include <optional>
#include <string>
#include <vector>

#include "actors/rules/dead_letter_rules.hpp"
#include "actors/rules/read_selection.hpp"
#include "actors/rules/reset_history.hpp"
#include "messages/admin/message_progress.hpp"
#include "messages/transactions.hpp"
#include "runtime/admin/admin_types.hpp"

// The state of a message, from what the brokers have told of it.

namespace cafmq {

/// A record that a failure, a resend or a lane's handover has made for one group.
struct copy_facts {
  enum class place : std::uint8_t { scheduled, retry_topic, dead_letters };

  place where = place::scheduled;
  wall_time_ms stored = 0;
  std::int64_t position = 0; ///< in its broker's log
  std::int32_t failures = 0;
  bool is_resent = false;      ///< by an operator
  wall_time_ms due = 0;        ///< of a scheduled one
  message_progress progress{}; ///< in the retry topic
  pass_history passes{};       ///< likewise
  dead_letter_state decision = dead_letter_state::waiting;
};

struct group_facts {
  group_name group;
  /// With the message in its own topic. nullopt: it has expired there.
  std::optional<message_progress> progress{};
  exclusion excluded = exclusion::none;
  bool is_lane = false;
  std::vector<copy_facts> copies{};
  std::string problem{}; ///< why these facts are incomplete
  /// A copy that is newer than the message and all of `copies` may be deleted or expired.
  bool may_lack_copies = false;
  pass_history passes{}; ///< with the message in its own topic
};

struct message_facts {
  enum class place : std::uint8_t { own_topic, timer, transaction };

  place where = place::own_topic; ///< of its newest record, apart from the groups' copies
  bool was_transaction = false;   ///< in its own topic
  bool is_scheduled = false;      ///< the broker will deliver the timer
  bool has_recall = false;
  transaction_end end = transaction_end::gone;
  std::string problem{}; ///< why these facts are incomplete
  std::vector<group_facts> groups{};
};

struct message_status {
  send_state state = send_state::stored;
  std::string detail{};
  std::vector<message_mark> groups{};
};

message_status status_of(const message_facts& facts);

/// Whether the group will get this copy, or is consuming it.
bool is_pending(const copy_facts& copy);

} // namespace cafmq
