#pragma once

#include <string_view>

namespace cafmq {

/// Names the calling thread for top, perf and debuggers. Linux keeps 15 characters. If another
/// living thread has that name, this one gets a number: `worker`, `worker.2`.
void name_this_thread(std::string_view name);

} // namespace cafmq
