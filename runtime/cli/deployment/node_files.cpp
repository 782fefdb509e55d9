#include "runtime/cli/deployment/node_files.hpp"

#include <algorithm>
#include <filesystem>
#include <set>

#include "config/config_reader.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"

namespace cafmq::program {

namespace {

constexpr const char* store_path_key = "store.storePathRootDir";
/// A new broker name must not inherit these, even if all present ones agree.
constexpr std::string_view unshared_keys[] = {store_path_key,
                                              "node.logFile",
                                              "broker.drainTo",
                                              "broker.brokerPermission",
                                              "store.tieredStoreDeleteGrant",
                                              "store.tieredStoreGiveUp"};

const cluster_layout& site_of(const site_layouts& sites, const machine_node& id) {
  return sites.first.machine(id.host) != nullptr ? sites.first : sites.second;
}

bool applies_to(const site_layouts& sites, const machine_node& id, const std::string& key) {
  return has_section_of(id.node, key)
         && (!key.starts_with("controller.")
             || site_of(sites, id).machine(id.host)->controller_id != 0);
}

file_settings chosen_for(const cluster_file& file, const site_layouts& sites,
                         const machine_node& id) {
  file_settings result;
  for (const auto& [selector, keys] : file.settings)
    for (const auto& [key, value] : keys)
      if (selector.selects(id) && applies_to(sites, id, key)) result[key] = value;
  return result;
}

/// `chosen` with the addresses, the security settings and the recommended defaults.
file_settings completed(const file_settings& chosen, const site_layouts& sites,
                        const machine_node& id, const security_choice& choice) {
  const auto& site = site_of(sites, id);
  const auto text = node_text(site, *site.machine(id.host), id.node, configuration_of(chosen));
  auto result = keys_in(secured_text(text, read_settings(text, id.text()).values,
                                     node_paths(installed_security_folder, id.host), choice));
  if (chosen.contains(first_user_key) && !chosen.at(first_user_key).is_set())
    result.erase(first_user_key);
  return result;
}

/// Without edits of addresses and other keys that are always generated.
file_settings edits_in(const machine_file& one, const cluster_file& file, const site_layouts& sites,
                       const security_choice& choice) {
  auto present = keys_in(one.text);
  auto original =
    one.original.empty() ? completed({}, sites, one.id, choice) : keys_in(one.original);
  auto edits = changed_keys(original, present);
  if (edits.empty()) return edits;
  present.insert(edits.begin(), edits.end()); // the removed keys
  auto kept = completed(present, sites, one.id, choice);
  auto described = completed(chosen_for(file, sites, one.id), sites, one.id, choice);
  std::erase_if(edits, [&](const auto& edit) {
    return edit.second != kept[edit.first] || edit.second == described[edit.first]
           || !applies_to(sites, one.id, edit.first);
  });
  for (const auto& [key, value] : edits)
    if (described[key] != original[key])
      throw command_failed(exit_code::wrong_use,
                           to_line({file.path, key,
                                    "was changed here, and differently in " + one.id.text()
                                      + ".json; make them agree, or delete that file",
                                    ""}));
  return edits;
}

/// Replaces the more specific values of `key`.
void assign_setting(cluster_file& file, const machine_node& selector, const std::string& key,
                    const file_setting& value) {
  for (auto& [other, keys] : file.settings)
    if (selector.selects(other)) keys.erase(key);
  if (value.is_set() || key == first_user_key || selector.text() != "*/*")
    file.settings[selector][key] = {value.json};
}

} // namespace

std::string import_edits(cluster_file& file, const site_layouts& sites,
                         const std::vector<machine_file>& files, const security_choice& choice) {
  std::map<machine_node, file_settings> edits, wanted;
  for (const auto& one : files)
    wanted[one.id] = edits[one.id] = edits_in(one, file, sites, choice);
  for (const auto& id : nodes_in(sites))
    wanted[id].merge(chosen_for(file, sites, id));
  std::string lines;
  const auto enter = [&](const machine_node& id, const std::string& key,
                         const file_setting& value) {
    for (const auto& selector : {machine_node{"*", "*"}, {"*", id.node}, id}) {
      if (selector.node == "*" && std::ranges::count(unshared_keys, key) > 0) continue;
      const auto agrees = [&](const auto& other) {
        return !selector.selects(other.first) || !applies_to(sites, other.first, key)
               || (other.second.contains(key) && other.second.at(key) == value);
      };
      const auto chosen = chosen_for(file, sites, id);
      if (chosen.contains(key) ? chosen.at(key) == value : !value.is_set() && key != first_user_key)
        return;
      if (!std::ranges::all_of(wanted, agrees)) continue;
      assign_setting(file, selector, key, value);
      lines.append("  ").append(key).append(" for ").append(
        selector.node == "*" ? "all nodes" : selector.text()) += '\n';
    }
  };
  for (const auto& [id, keys] : edits)
    for (const auto& [key, value] : keys)
      enter(id, key, value);
  return lines.empty()
           ? ""
           : "These edits of the machines' files are now in " + file.path + ":\n" + lines;
}

std::vector<machine_file> generate_nodes(const cluster_file& file, const site_layouts& sites,
                                         const std::vector<machine_file>& former,
                                         const security_choice& choice) {
  std::vector<machine_file> result;
  std::set<std::pair<std::string, std::string>> stores;
  for (const auto& id : nodes_in(sites)) {
    auto chosen = chosen_for(file, sites, id);
    const auto keys = completed(chosen, sites, id, choice);
    const auto old = std::ranges::find(former, id, &machine_file::id);
    const auto text =
      old != former.end() && keys_in(old->text) == keys ? old->text : configuration_of(keys);
    auto read = read_settings(text, file.path);
    for (const auto& [key, value] : changed_keys(keys, chosen))
      if (value.is_set())
        read.faults.push_back({"", key, "is set by cafmq cluster init; remove it", ""});
    const std::filesystem::path store = read.values.broker.store.store_path_root_dir;
    if (!store.empty() && !stores.emplace(id.host, (store / "").lexically_normal()).second)
      read.faults.push_back(
        {"", store_path_key,
         "is the same for two brokers of a machine; set it in overrides, for */" + id.node, ""});
    if (read.values.broker.min_in_sync_replicas > std::int32_t{cluster_layout::replicas})
      read.faults.push_back(
        {"", "broker.minInSyncReplicas",
         "exceeds the three replicas of a broker name, so all sends would fail; use 2", ""});
    for (auto& fault : read.faults)
      fault.where = file.at(chosen[fault.path].line);
    result.push_back({id, text, usable(std::move(read))});
  }
  return result;
}

bool accepts_proxy_header(const std::vector<machine_file>& nodes) {
  return std::ranges::none_of(nodes, [](const machine_file& one) {
    return one.values.has("namesrv") && one.values.node.proxy_protocol_addresses.empty();
  });
}

file_settings changed_keys(const file_settings& before, file_settings after) {
  for (const auto& [key, value] : before)
    if (after[key] == value) after.erase(key);
  return after;
}

} // namespace cafmq::program
