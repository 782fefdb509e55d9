#pragma once

#include <functional>
#include <string>
#include <vector>

#include "runtime/migration/live_cluster.hpp"

namespace cafmq::migration {

/// Hears each change once it is made: "topic", "orders", "copied to broker-b".
using change_listener =
  std::function<void(const std::string& kind, const std::string& name, const std::string& text)>;

enum class copy_mode : std::uint8_t {
  write,
  preview, ///< reports the same, and changes nothing
};

// These block, and throw migration_failed. Each can be repeated after a failure at any point.

/// Creates the users that a target lacks, with their policies. Existing users keep theirs.
void copy_users(live_cluster& cluster, const cluster_state& state, const change_listener& report,
                copy_mode mode = copy_mode::write);

/// Gives the targets the settings of all groups, and their request modes.
void copy_groups(live_cluster& cluster, const cluster_state& state, const change_listener& report,
                 copy_mode mode = copy_mode::write);

void carry_out(live_cluster& cluster, const cluster_state& whole, const step& what,
               const change_listener& report);

/// Records at the name servers that routes change at this time.
void note_change(live_cluster& cluster, wall_time_ms now);

} // namespace cafmq::migration
