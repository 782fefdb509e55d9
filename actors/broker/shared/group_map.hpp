#pragma once

#include "actors/broker/shared/persistent_map.hpp"
#include "messages/group_settings.hpp"

namespace cafmq {

/// The settings of a broker's consumer groups. A copy is a cheap snapshot.
using group_map = persistent_map<group_name, group_settings>;

} // namespace cafmq
