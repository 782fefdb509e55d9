#pragma once

#include <caf/expected.hpp>
#include <string>
#include <vector>

#include "actors/broker/store/recovery/store_manifest.hpp"

namespace cafmq::backup {

/// The queues of the store at `root` whose messages all lie before `log_begin`. A start rebuilds
/// every other queue from the log, but only a manifest can tell it where these go on. The store is
/// only read. Errors: store_corrupt; io_error, also if a broker removes a file meanwhile.
caf::expected<std::vector<store_checkpoint_contents::queue_range>>
expired_queues(const std::string& root, log_position log_begin);

} // namespace cafmq::backup
