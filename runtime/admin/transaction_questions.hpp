#pragma once

#include <string>
#include <vector>

#include "runtime/admin/cluster_questions.hpp"

// The part of `admin` about transactions; what each function does is said there. They throw
// `refused`.

namespace cafmq::administration {

transaction_overview open_transactions(const cluster_questions& cluster, std::int32_t count_max);
transaction_overview parked_transactions(const cluster_questions& cluster, std::int32_t count_max);
waiting_transaction describe_transaction(const cluster_questions& cluster, const std::string& id);
transaction_end resolve_transaction(const cluster_questions& cluster, const std::string& id,
                                    transaction_state state);

} // namespace cafmq::administration
