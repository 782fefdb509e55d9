#pragma once

#include <string>

#include "runtime/admin/cluster_questions.hpp"

namespace cafmq::administration {

/// What `admin::life_of` says; see there. Throws `refused`.
message_life life_of(const cluster_questions& cluster, const std::string& id,
                     const topic_name& topic);

} // namespace cafmq::administration
