#pragma once

#include <map>
#include <vector>

#include "actors/rules/dead_letter_rules.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_cursor.hpp"

// Each function throws `refused`.

namespace cafmq::administration {

/// Which dead letters of a group wait, on the masters that respond.
struct dead_letter_index {
  group_name group;
  std::map<message_queue, dead_letter_queue> queues{};
  std::vector<unreachable_broker> unreachable{};
  std::map<broker_name, log_position> log_ends{}; ///< as `dead_letter_queues::log_end`

  dead_letter_state state_of(const received_message& message) const;
  dead_letter_count count() const;
  /// For the waiting ones, or for all. It refers to this index.
  message_query query(bool with_settled) const;
  /// Reads a page of such a query. Its gaps include `unreachable`.
  page_end read(const cluster_questions& cluster, message_query wanted, const page_limits& limits,
                const message_cursor::visitor& visit, const std::string& position = {}) const;
  void add_gaps(std::vector<list_gap>& gaps) const;
};
dead_letter_index index_dead_letters(const cluster_questions& cluster, const group_name& group);

/// WAITING, RESENT or DISCARDED.
const char* name_of_state(dead_letter_state state);

// See `admin`.
dead_letter_overview dead_letter_counts(const cluster_questions& cluster);
std::vector<received_message> dead_letters(const cluster_questions& cluster,
                                           const group_name& group, std::int64_t count_max,
                                           bool with_resent, std::size_t bytes_max);
std::int64_t resend_dead_letters(const cluster_questions& cluster, const group_name& group,
                                 std::int64_t count_max);

} // namespace cafmq::administration
