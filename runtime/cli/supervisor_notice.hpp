#pragma once

#include <string_view>

namespace cafmq::program {

/// Tells the supervisor that has started this process how it is, in the words of sd_notify(3):
/// `READY=1`, `STOPPING=1`. Does nothing when NOTIFY_SOCKET names no socket. Returns false when
/// there is one that cannot be reached.
bool notify_supervisor(std::string_view state);

} // namespace cafmq::program
