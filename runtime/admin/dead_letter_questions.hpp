#pragma once

#include <vector>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

// What `admin` says of dead letters and does with them; see there. Each function throws `refused`.

dead_letter_overview dead_letter_counts(const cluster_questions& cluster);
std::vector<received_message> dead_letters(const cluster_questions& cluster,
                                           const group_name& group, std::int64_t count_max,
                                           bool with_resent, std::size_t bytes_max);
std::int64_t resend_dead_letters(const cluster_questions& cluster, const group_name& group,
                                 std::int64_t count_max);

} // namespace cafmq::administration
