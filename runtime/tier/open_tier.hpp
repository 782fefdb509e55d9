#pragma once

#include "config/broker_config.hpp"
#include "runtime/backup/s3_settings.hpp"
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

/// The settings for `folder` below `s3://BUCKET[/PREFIX][?OPTION=VALUE&...]`. The options are those
/// of `cafmq backup`. Errors: as `resolve_s3`.
caf::expected<backup::s3_settings> resolve_s3_tier(std::string_view url, const std::string& folder,
                                                   const backup::environment& variable);

} // namespace cafmq
