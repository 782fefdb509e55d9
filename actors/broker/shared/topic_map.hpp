#pragma once

#include "actors/broker/shared/persistent_map.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// The topics of a broker. A copy is a cheap snapshot.
using topic_map = persistent_map<topic_name, topic_config>;

} // namespace cafmq
