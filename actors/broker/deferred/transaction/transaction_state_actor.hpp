#pragma once

#include <caf/actor_clock.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/broker/deferred/due_batches.hpp"
#include "actors/broker/deferred/transaction/transaction_actor.hpp"
#include "actors/broker/deferred/transaction/transaction_table.hpp"
#include "actors/rules/retention_time.hpp"
#include "messages/local_decisions.hpp"
#include "messages/message_carrier.hpp"

// The inside of the actor that ends transactions: transaction_actor.cpp carries out decisions,
// transaction_notes_actor.cpp stores and confirms them, transaction_checks_actor.cpp asks for them.

namespace cafmq::transactions {

/// Reminders to itself: write down what has ended,
struct note_ends {};
/// and look for those that stay open.
struct look_at_open {
  caf::actor_clock::time_point at;
};

/// To itself, while it reads which transactions are open.
struct recovery_step {
  std::function<void()> run;
};

/// What a producer has decided, on its way.
struct decisions {
  local_decisions request;
  caf::typed_response_promise<transactions_ended> promise;
  transactions_ended answer;
  std::vector<std::size_t> undecided;       ///< indices: nothing is done about these yet
  std::map<queue_offset, std::size_t> open; ///< by their places; their half messages are read
  struct ending {
    std::size_t index = 0;
    queue_offset at;
    queue_offset first;
    transaction_end how = transaction_end::committed;
  };
  std::vector<ending> endings;
  due_batches committed;
  std::size_t lookups = 0; ///< under way: of the half messages, and of earlier outcomes

  explicit decisions(std::size_t bytes_max) : committed(bytes_max) {}
  /// The halves at each origin. Many decisions name one batch, and a search may read the disk.
  std::map<log_position, std::pair<queue_offset, queue_offset>> origins;
};

/// Counts the ends that this actor has put into notes. One note is under way at a time.
struct note_progress {
  struct unconfirmed_decisions {
    std::int64_t ends = 0; ///< so many must be stored
    std::shared_ptr<decisions> all;
  };
  std::int64_t taken = 0;
  std::int64_t stored = 0;
  bool is_due = false; ///< a `note_ends` is scheduled
  std::deque<unconfirmed_decisions> unconfirmed;
};

struct transaction_settings : transaction_config {
  broker_name broker;
  std::chrono::milliseconds retention{}; ///< the longest, with the tier
};

inline transaction_settings transaction_settings_of(const broker_config& config) {
  return {config, {config.broker_name}, retention_with_tier(config.store)};
}

struct state {
  static inline const char* name = "transactions";

  transaction_settings config;

  transaction_parts parts;
  transaction_table table;
  bool has_begun = false;             ///< it is known what the former master has settled
  bool has_settled_inherited = false; ///< also what it has committed without a note
  bool has_failed = false;            ///< to find that out, and tries again
  note_progress notes;
  std::optional<caf::actor_clock::time_point> woken; ///< the next look is then
  /// They came while their half messages were being stored again, or ended by others.
  std::vector<std::shared_ptr<decisions>> waiting;
};

using pointer = caf::stateful_actor<state>*;

/// Messages of one topic's queue 0, in the order of their offsets. `use` gets each that can be
/// read, `then` follows when all were tried, or with false when reading has failed.
struct wanted_records {
  std::string_view topic;
  std::vector<queue_offset> offsets;
  std::function<void(const record_view&)> use;
  std::function<void(bool all_tried)> then;
};
void read(pointer self, wanted_records wanted);

/// Reads which transactions are open.
void begin(pointer self);
/// Decisions that waited go before the next questions: else the broker could ask, and miss the
/// answer, again and again.
void decide_waiting(pointer self);
/// What has ended is written down soon, together with what ends meanwhile.
void note_soon(pointer self);
void write_note(pointer self);
/// Answers once the outcomes are in the log.
void confirm(pointer self, const std::shared_ptr<decisions>& all);

/// Whether the log shows that a half message was parked or, if `wanted` is a rollback, committed; a
/// repeated commit is deduplicated anyway. `then` gets `open` if not, and nullopt if reading
/// failed.
void find_earlier_outcome(pointer self, const record_view& half, transaction_state wanted,
                          std::function<void(std::optional<transaction_end>)> then);

/// Ends the open transactions that the former master has committed without a note. Their producers
/// may stay away until the committed message has expired, and would then commit it again.
void settle_inherited_later(pointer self, std::chrono::minutes after);

/// Stores an operator's decision about a parked message, after which that may expire.
caf::result<transactions_ended> record_decision(pointer self, const local_decisions& request);

/// Asks producers about what stays open. Only the earliest reminder counts.
void look_later(pointer self, std::chrono::milliseconds after = std::chrono::seconds{1});
void look(pointer self, const look_at_open& reminder);
caf::result<open_transactions> list(pointer self, const list_transactions& request);

} // namespace cafmq::transactions

CAFMQ_LOCAL_MESSAGE(cafmq::transactions::note_ends)
CAFMQ_LOCAL_MESSAGE(cafmq::transactions::look_at_open)
CAFMQ_LOCAL_MESSAGE(cafmq::transactions::recovery_step)
