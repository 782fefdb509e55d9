#pragma once

#include "runtime/cli/command.hpp"
#include "runtime/storage/store_inspection.hpp"

namespace cafmq::program {

/// Where a command finds the settings of a broker that has a tier.
struct tier_options {
  std::string config_file;
  std::vector<std::string> overrides;
};
void add_tier_options(CLI::App& command, tier_options& options);

struct checked_tier {
  std::int64_t objects = 0;
  std::int64_t messages = 0;
  std::vector<finding> findings{};
};
/// Reads all objects that a stopped store lists. If the options name no tier, a note says what is
/// unchecked. Throws command_failed.
checked_tier check_tier_of(const std::string& directory, const tier_options& options);

/// The same by a catalog in the tier, so that the broker may run. `catalog`: empty for the newest.
checked_tier check_live_tier(const tier_options& options, const std::string& catalog);

void add_rebuild_command(CLI::App& store, action& chosen);

} // namespace cafmq::program
