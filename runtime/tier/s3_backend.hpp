#pragma once

#include <memory>

#include "runtime/backup/s3_settings.hpp"
#include "runtime/tier/tier_backend.hpp"

namespace cafmq {

/// The settings for `folder` below `s3://BUCKET[/PREFIX][?OPTION=VALUE&...]`. The options are those
/// of `cafmq backup`. Errors: as `resolve_s3`.
caf::expected<backup::s3_settings> resolve_s3_tier(std::string_view url, const std::string& folder,
                                                   const backup::environment& variable);

/// It contacts no server yet. Error: io_error, without libcurl.
caf::expected<std::shared_ptr<tier_backend>> make_s3_backend(const backup::s3_settings& settings);

} // namespace cafmq
