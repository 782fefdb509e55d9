#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messages/codec/record.hpp"
#include "messages/message.hpp"

namespace cafmq {

// Some messages are stored twice: in the topic where they wait, and then in their own. A delayed
// one waits until it is due, a half message until its transaction is committed (RocketMQ:
// HookUtils.transformDelayLevelMessage, ScheduleMessageService.messageTimeUp,
// TransactionalMessageBridge.parseHalfMessageInner, EndTransactionProcessor.endMessageTransaction).

/// The value of a property that is a number; what is none counts as 1, what is negative as 0.
std::int64_t positive_number(std::string_view text);

/// When a message is to be delivered.
struct delivery_wish {
  std::int64_t level = 0; ///< property DELAY; 0: none
  wall_time_ms due = 0;   ///< by another property, without a level; 0: none
};
delivery_wish wish_of(std::string_view properties, wall_time_ms now);
/// Error: message_illegal, if a property that says when to deliver the message is not an integer.
caf::error check_delay(std::string_view topic, std::string_view properties);

/// The same message as a draft for the topic of those that wait: for a level, or until `due`. It
/// remembers `own`, its queue. Error: message_illegal, when there is no room for that.
caf::expected<std::vector<std::uint8_t>> put_off(const record_view& message, queue_id own,
                                                 wall_time_ms due = 0);
/// Who has sent a half message, as in `send_batch`.
struct half_sender {
  std::string_view client;
  std::string_view application;
};
/// How a half message stores a name of `half_sender`: a long one ends with its digest.
std::string stored_sender_name(std::string_view name);
/// The same for the topic of half messages, sent by `group`. Error: message_illegal.
caf::expected<std::vector<std::uint8_t>> half_of(const record_view& message, queue_id own,
                                                 std::string_view group, half_sender sender = {});
/// A half message that stays open, as a draft for the end of the same topic: it was asked for so
/// often, and was stored first at `first`.
std::vector<std::uint8_t> half_again(const record_view& half, std::int32_t checks,
                                     queue_offset first);

/// What a half message says of its transaction.
struct half_facts {
  std::string_view group;
  std::string_view unique_key;
  std::int32_t checks = 0;
  queue_offset first;                   ///< where it was stored first
  std::optional<std::int64_t> immunity; ///< seconds in which nobody is to be asked
  half_sender sender;                   ///< stored names; empty: unknown
};
half_facts facts_of(const record_view& half);

/// An operator's decision about a parked message. It is a record in the same topic, with the same
/// unique key and without an own topic.
struct parked_decision {
  queue_offset parked;
  bool is_commit = false;
};
std::vector<std::uint8_t> decision_draft(const record_view& parked, bool is_commit);
std::optional<parked_decision> parked_decision_of(const record_view& record);

/// A message that is due already, as a draft for its own topic.
std::vector<std::uint8_t> at_once(const record_view& message);
/// Where `at_once` keeps the delivery time that the sender has named.
inline constexpr std::string_view past_delivery_property = "TIMER_PAST_MS";

/// What the unit of a message says that waits for a time of its own: when that is; negative: that
/// another message of that time was recalled; 0: it does not say.
std::int64_t timer_code(std::string_view properties);
/// A record that recalls `waiting`, as a draft for the same topic.
std::vector<std::uint8_t> recall_of(const record_view& waiting);
/// Before RocketMQ could recall a timer, a second one for the same time cancelled it, by naming it
/// in TIMER_DEL_UNIQKEY. Returns the recall that such a message means; nothing for other messages.
std::optional<std::vector<std::uint8_t>> recall_in(const record_view& message, wall_time_ms due);

/// Likewise for a message that is known only by its id. The recall lasts until `due`.
std::vector<std::uint8_t> recall_of(std::string_view topic, std::string_view unique_key,
                                    wall_time_ms due, wall_time_ms now);
/// To which topic a message belongs that waits.
std::string own_topic_of(std::string_view properties);
/// Under which name a message is recalled: as itself, or as the record that does it says. That
/// record has the name as its key.
std::string recall_name(std::string_view properties);

struct due_message {
  local_queue own;
  std::vector<std::uint8_t> draft;
};

/// A message that has waited, as a draft for its own queue. nullopt: it does not say which that is.
std::optional<due_message> bring_back(const record_view& waited);

/// Likewise, with the properties that tell its consumers why it has waited, as Apache's brokers
/// deliver it. The store takes such a draft only from its own broker.
std::optional<due_message> for_consumers(const record_view& waited);

/// Tells equal messages of `for_consumers` apart: the log position of the delayed record, or the
/// offset of the first half message. It is in a system property that all releases and proxies hide.
/// Empty for retries, where there was no room, and for what earlier releases have delivered.
std::string_view release_origin(std::string_view properties);

/// Names the record that a drain has moved. A message can come to a broker more than once, and
/// only the same move counts as a repetition.
inline constexpr std::string_view moved_from_property = "DRAIN_SOURCE";
/// Names the record that an operator's copy was made from, while the copy is scheduled.
inline constexpr std::string_view resent_from_property = "CAFMQ_RESENT_FROM";

/// A retry or dead letter, as a draft for another broker.
std::vector<std::uint8_t> as_moved(const record_view& record);

/// A message that waits on a level or for a time, as a timer for another broker.
due_message as_timer(const record_view& waiting, wall_time_ms due);

/// Whether this property makes a message wait, or says that it has waited.
bool is_spent(std::string_view name);
/// Whether the first draft says where it was moved from. Only then can a repeated move be told from
/// a finished record of the same message.
bool has_move_mark(std::span<const std::uint8_t> drafts);

} // namespace cafmq
