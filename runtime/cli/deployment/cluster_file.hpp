#pragma once

#include <map>
#include <string>
#include <vector>

#include "runtime/cli/deployment/cluster_layout.hpp"

namespace cafmq::program {

// cluster.json, which describes a cluster of `cafmq cluster init`. These functions touch no files,
// and throw command_failed.

/// A node of a machine. In a selector, each part can be `*`.
struct machine_node {
  std::string host;
  std::string node;

  std::string text() const { return host + "/" + node; }
  bool selects(const machine_node& one) const {
    return (host == "*" || host == one.host) && (node == "*" || node == one.node);
  }
  /// `*` sorts first, so of the selectors of one node, the more specific comes later.
  auto operator<=>(const machine_node&) const = default;
};

struct file_setting {
  std::string json = "null"; ///< null: the key is not set
  int line = 0;              ///< 0: it is not from the file

  bool is_set() const { return json != "null"; }
  bool operator==(const file_setting& other) const { return json == other.json; }
};
/// By `section.key`.
using file_settings = std::map<std::string, file_setting>;

inline constexpr const char* first_user_key = "broker.initAuthenticationUser";

struct cluster_file {
  std::string path; ///< only named in messages
  layout_request layout{};
  /// By selector. `*/*` has the shared settings.
  std::map<machine_node, file_settings> settings{};

  /// The path, with the line if it is known.
  std::string at(int line) const { return line == 0 ? path : path + ":" + std::to_string(line); }
};

cluster_file read_cluster_file(const std::string& text, const std::string& path);
/// For a folder that has none yet. It has no settings.
cluster_file cluster_file_of(const site_layouts& sites, const std::string& path);
std::string to_text(const cluster_file& file);

/// Enters the command's options into `file`, and returns the layouts that follow from it. The
/// overrides of a machine pass to its successor, and those of removed nodes are dropped.
site_layouts apply_options(cluster_file& file, const site_layouts& before,
                           const layout_request& options);

std::vector<machine_node> nodes_in(const site_layouts& sites);
/// Whether a node of this name has the section of `key`.
bool has_section_of(const std::string& node, const std::string& key);

/// Converts between a node's configuration, which must be JSON, and its keys.
file_settings keys_in(const std::string& configuration);
std::string configuration_of(file_settings keys);

} // namespace cafmq::program
