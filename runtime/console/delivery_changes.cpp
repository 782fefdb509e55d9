#include "runtime/console/change_context.hpp"

namespace cafmq::web {

std::vector<console_change> delivery_changes() { return {}; }

} // namespace cafmq::web
