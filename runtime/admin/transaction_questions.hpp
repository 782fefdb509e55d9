#pragma once

#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/message_cursor.hpp"

// The part of `admin` about transactions; what each function does is said there. They throw
// `refused`.

namespace cafmq::administration {

transaction_overview open_transactions(const cluster_questions& cluster, std::int32_t count_max);
transaction_overview parked_transactions(const cluster_questions& cluster, std::int32_t count_max);
waiting_transaction describe_transaction(const cluster_questions& cluster, const std::string& id);
transaction_end resolve_transaction(const cluster_questions& cluster, const std::string& id,
                                    transaction_state state);

struct transaction_outcome {
  transaction_end end = transaction_end::gone; ///< `gone`: no record says how it has ended
  waiting_transaction transaction;
};
/// Refuses with message_not_found if there is no such half message.
transaction_outcome outcome_of_transaction(const cluster_questions& cluster, const std::string& id);

struct transaction_query {
  bool is_parked = false;
  std::string position{}; ///< the `next` of an earlier page
  page_limits limits{};
  bool with_messages = true; ///< as they are stored; an open one that cannot be read has none
};
struct transaction_page {
  page_end end;
  std::int64_t total = 0; ///< of all pages
};
/// Open ones come broker by broker, the oldest first.
transaction_page visit_transactions(const cluster_questions& cluster,
                                    const transaction_query& query,
                                    const std::function<void(const waiting_transaction&)>& visit);

} // namespace cafmq::administration
