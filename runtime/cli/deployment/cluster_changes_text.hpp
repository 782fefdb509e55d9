#pragma once

#include <string>
#include <vector>

#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/cli/deployment/node_files.hpp"

namespace cafmq::program {

// What `cafmq cluster init` says about its changes. Each text is empty if there are none.

/// Each changed value, with the nodes that get it. It shows no secret.
std::string changed_settings_text(const std::vector<machine_file>& before,
                                  const std::vector<machine_file>& after);

/// A step for each value that differs between two texts of a node's file. It shows no secret.
void add_changed_settings(change_plan& plan, const std::string& node, const std::string& before,
                          const std::string& after);

/// A step for each added or removed node and each controller id, and warnings of what is given up.
void add_changed_layout(change_plan& plan, const site_layouts& before, const site_layouts& after,
                        const layout_request& options);

/// The added and removed nodes, and what the operator must know or do about such changes.
std::string changed_layout_text(const cluster_file& file, const site_layouts& before,
                                const site_layouts& after, const layout_request& options);

} // namespace cafmq::program
