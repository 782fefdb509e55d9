#pragma once

#include <string>

#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

/// A session asks its name server for `readiness_changed`: at once, before the response to any
/// later request, and at each change until the session exits.
struct watch_readiness {};

struct readiness_changed {
  std::string obstacle; ///< as in `name_server_status`
};

using readiness_watcher_handle = typed_handle<void(readiness_changed)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::watch_readiness)
CAFMQ_LOCAL_MESSAGE(cafmq::readiness_changed)
