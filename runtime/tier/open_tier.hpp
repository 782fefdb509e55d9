#pragma once

#include "config/broker_config.hpp"
#include "runtime/tier/threaded_object_store.hpp"

namespace cafmq {

enum class tier_use : std::uint8_t {
  inspect,
  serve, ///< it needs a store on disk
};

/// The tier of this broker name, at `tieredStoreFilePath`/CLUSTER/BROKER; null if it has none. The
/// bucket need not be reachable. Errors: config_invalid, io_error.
caf::expected<std::shared_ptr<threaded_object_store>> open_tier(const broker_config& config,
                                                                tier_use use);

} // namespace cafmq
