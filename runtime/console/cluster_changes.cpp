#include "runtime/console/change_context.hpp"

namespace cafmq::web {

std::vector<console_change> cluster_changes() { return {}; }

} // namespace cafmq::web
