#pragma once

#include <string>
#include <vector>

#include "runtime/cli/deployment/cluster_file.hpp"
#include "runtime/deployment/secured_settings.hpp"

namespace cafmq::program {

// From the cluster file to the nodes' files, and back. These functions touch no files, and throw
// command_failed.

struct machine_file {
  machine_node id;
  std::string text;
  settings values{};
  std::string original{}; ///< as it was generated; empty: unknown, as in release 1.3
};

/// Enters what was edited in `files` into `file`: as a shared setting if all nodes have it, and
/// otherwise as an override. Returns a line for each. Refuses a key that was changed in both.
std::string import_edits(cluster_file& file, const site_layouts& sites,
                         const std::vector<machine_file>& files, const security_choice& choice);

/// A file of `former` keeps its text if its values stay, so that its node is not restarted.
std::vector<machine_file> generate_nodes(const cluster_file& file, const site_layouts& sites,
                                         const std::vector<machine_file>& former,
                                         const security_choice& choice);

/// Whether all name servers take a client's address from a balancer.
bool accepts_proxy_header(const std::vector<machine_file>& nodes);

/// The keys whose values differ, with those of `after`.
file_settings changed_keys(const file_settings& before, file_settings after);

} // namespace cafmq::program
