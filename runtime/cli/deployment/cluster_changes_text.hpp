#pragma once

#include <string>
#include <vector>

#include "runtime/cli/deployment/node_files.hpp"

namespace cafmq::program {

// What `cafmq cluster init` says about its changes. Each text is empty if there are none.

/// Each changed value, with the nodes that get it. It shows no secret.
std::string changed_settings_text(const std::vector<machine_file>& before,
                                  const std::vector<machine_file>& after);

/// The added and removed nodes, and what the operator must know or do about such changes.
std::string changed_layout_text(const cluster_file& file, const site_layouts& before,
                                const site_layouts& after, const layout_request& options);

} // namespace cafmq::program
