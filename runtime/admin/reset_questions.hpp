#pragma once

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// How `admin` moves a group in a topic; see there. Throws `refused`.
group_move move_group(const cluster_questions& cluster, const group_name& group,
                      const topic_name& topic, const group_target& target, bool only_shows);

} // namespace cafmq::administration
