#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/admin/dead_letter_questions.hpp"

// Chooses stored messages, and gives them to one group again. Each function throws `refused`.

namespace cafmq::administration {

/// Either ids, or conditions that a message must all meet.
struct message_choice {
  std::vector<std::string> ids{}; ///< unique keys or offset message ids
  std::string key{};
  std::string tags{};
  std::string sql{};
  time_range stored{};
  std::int64_t count_max = INT64_MAX; ///< the oldest ones

  bool has_conditions() const;
  message_query applied_to(message_query query) const;
};

struct chosen_messages {
  /// Ascending. Those that are not to be sent are marked as discarded.
  std::map<message_queue, std::vector<settled_range>> ranges{};
  std::int64_t passed_over = 0; ///< they are settled, or the group will get them anyway
  std::vector<list_gap> gaps{};
  /// Of a topic's messages: those whose dead letters wait. nullopt: they cannot be read.
  std::optional<std::int64_t> dead_letters = 0;
  /// Of a topic's messages: the choice has seen all redeliveries before these log positions.
  std::map<broker_name, log_position> seen_until{};
};

/// The number of messages that are marked so.
std::int64_t size_of(const std::vector<settled_range>& ranges, bool is_discarded);

/// Visits the dead letters with this id, whatever their state. False: there is none.
bool visit_dead_letters_with_id(const cluster_questions& cluster, const dead_letter_index& index,
                                const std::string& id, std::vector<list_gap>& gaps,
                                const message_cursor::visitor& visit);

/// Of the waiting ones. One of a compacted topic is discarded if its key has a newer value. Refuses
/// an id that no dead letter has.
chosen_messages choose_dead_letters(const cluster_questions& cluster,
                                    const dead_letter_index& index, const message_choice& choice,
                                    bool discards);
/// Likewise of a topic, without those that the group has a retry or redelivery of.
chosen_messages choose_messages(const cluster_questions& cluster, const topic_name& topic,
                                const group_name& group, const message_choice& choice);

struct redelivery_counts {
  std::int64_t sent = 0;
  std::int64_t discarded = 0;
  std::int64_t repeats = 0; ///< not sent, because another request has done it first
};
/// Sends the chosen messages of one queue to the group's retry topic, as if they had never failed.
/// The broker stores a dead letter once, and another message unless it was redelivered since the
/// choice. Dead letters are recorded as resent or discarded in steps of a hundred. `counts` is also
/// valid after a refusal.
void redeliver(const cluster_questions& cluster, const group_name& group,
               const chosen_messages& chosen, const message_queue& queue,
               redelivery_counts& counts);

} // namespace cafmq::administration
