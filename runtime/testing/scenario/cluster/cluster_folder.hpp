#pragma once

#include <string>
#include <vector>

#include "config/config_fault.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// Gives `scenario` the nodes of the configuration files in `folder` and in its subfolders, each of
/// which is a machine. No address, path, user or key is taken over, so the scenario cannot reach
/// the cluster that the files describe. Returns what is wrong with them.
std::vector<config_fault> read_cluster_folder(const std::string& folder, story& scenario);

} // namespace cafmq::scenario
