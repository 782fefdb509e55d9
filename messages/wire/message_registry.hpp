#pragma once

#include <map>
#include <string_view>

#include "messages/message_carrier.hpp"

namespace cafmq::wire {

/// Every struct with `CAFMQ_WIRE`, by its name.
const std::map<std::string_view, const detail::message_functions*>& all_structs();

/// Null if this build has no such struct.
const detail::message_functions* find_struct(std::string_view name);

} // namespace cafmq::wire
