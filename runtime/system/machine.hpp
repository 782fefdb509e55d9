#pragma once

#include "messages/figures.hpp"

namespace cafmq {

/// What this process has of its machine now. The number of open files may be some seconds old.
machine_status look_at_machine(wall_time_ms certificate_ends);

} // namespace cafmq
