#pragma once

#include <vector>

#include "runtime/console/pages.hpp"

namespace cafmq::web {

/// For the page of a group: its settings on each broker, and the message at which a queue stands.
std::vector<page> group_pages();

} // namespace cafmq::web
