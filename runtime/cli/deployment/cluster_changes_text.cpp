#include "runtime/cli/deployment/cluster_changes_text.hpp"

#include <algorithm>
#include <sstream>

#include "config/config_show.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"

namespace cafmq::program {

namespace {

std::string nodes_only_in(const site_layouts& one, const site_layouts& other, const char* heading) {
  const auto others = nodes_in(other);
  std::string text;
  for (const auto& id : nodes_in(one))
    if (std::ranges::count(others, id) == 0)
      text.append(text.empty() ? heading : ", ").append(id.text());
  return text.empty() ? text : text + "\n";
}

bool has_broker_name(const site_layouts& sites, const std::string& name) {
  return std::ranges::count(sites.first.brokers, name, &layout_broker::name) > 0;
}

void note_uninherited(const cluster_file& file, const site_layouts& before,
                      const std::string& added, std::ostream& out) {
  for (const auto& [selector, keys] : file.settings) {
    const auto own = file.settings.find({selector.host, added});
    for (const auto& [key, value] : keys)
      if (has_broker_name(before, selector.node)
          && (own == file.settings.end() || !own->second.contains(key)))
        out << "note: " << added << " does not get " << key << ", an override of "
            << selector.text() << ".\n";
  }
}

void note_overridden(const cluster_file& file, const site_layouts& sites, std::ostream& out) {
  const auto shared = file.settings.find({"*", "*"});
  if (shared == file.settings.end()) return;
  for (const auto& setting : shared->second) {
    const auto& key = setting.first;
    const auto uses_shared = [&](const machine_node& id) {
      return has_section_of(id.node, key)
             && std::ranges::count_if(file.settings, [&](const auto& one) {
                  return one.first.selects(id) && one.second.contains(key);
                }) == 1;
    };
    if (std::ranges::none_of(nodes_in(sites), uses_shared))
      out << "note: " << key << " in settings has no effect, because all nodes override it.\n";
  }
}

std::string shown_setting(const std::string& key, const file_setting& value) {
  return !value.is_set()                                ? "not set"
         : is_secret_key(key.substr(key.find('.') + 1)) ? "***"
                                                        : value.json;
}

void add_changed_controllers(change_plan& plan, const cluster_layout& before,
                             const cluster_layout& after) {
  const auto id_text = [](const layout_machine* one) {
    return one == nullptr || one->controller_id == 0 ? "" : std::to_string(one->controller_id);
  };
  auto hosts = before.hosts();
  for (const auto& one : after.machines)
    if (before.machine(one.host) == nullptr) hosts.push_back(one.host);
  for (const auto& host : hosts)
    add_step(plan, {.subject = "machine " + host,
                    .field = "controller id",
                    .before = id_text(before.machine(host)),
                    .after = id_text(after.machine(host))});
}

} // namespace

void add_changed_settings(change_plan& plan, const std::string& node, const std::string& before,
                          const std::string& after) {
  auto former = keys_in(before);
  for (const auto& [key, value] : changed_keys(former, keys_in(after)))
    plan.steps.push_back({.subject = "node " + node,
                          .field = key,
                          .before = shown_setting(key, former[key]),
                          .after = shown_setting(key, value)});
}

void add_changed_layout(change_plan& plan, const site_layouts& before, const site_layouts& after,
                        const layout_request& options) {
  const auto former = nodes_in(before), wanted = nodes_in(after);
  for (const auto& id : wanted)
    if (std::ranges::count(former, id) == 0)
      plan.steps.push_back({.subject = "node " + id.text(), .after = "added"});
  std::string replicas;
  for (const auto& id : former) {
    if (std::ranges::count(wanted, id) > 0) continue;
    plan.steps.push_back({.subject = "node " + id.text(), .after = "removed"});
    if (id.node != name_server_node)
      replicas.append(replicas.empty() ? "" : ", ").append(id.text());
  }
  add_changed_controllers(plan, before.first, after.first);
  add_changed_controllers(plan, before.second, after.second);
  if (!replicas.empty())
    plan.warnings.push_back("the cluster will no longer have these replicas: " + replicas);
  if (options.is_rebuild && !former.empty())
    plan.warnings.emplace_back(
      "the folders will describe a new cluster, and the machines of the present one refuse them");
  plan.is_dangerous = !plan.warnings.empty();
}

std::string changed_settings_text(const std::vector<machine_file>& before,
                                  const std::vector<machine_file>& after) {
  std::map<std::string, std::string> nodes_by_change;
  const auto describe = [](const std::string& key, const file_setting& from,
                           const file_setting& to) {
    return key + ": " + shown_setting(key, from) + " -> " + shown_setting(key, to);
  };
  for (const auto& one : after) {
    const auto old = std::ranges::find(before, one.id, &machine_file::id);
    if (old == before.end()) continue;
    auto former = keys_in(old->text);
    for (const auto& [key, value] : changed_keys(former, keys_in(one.text)))
      nodes_by_change[describe(key, former[key], value)] += " " + one.id.text();
  }
  std::ostringstream out;
  if (!nodes_by_change.empty()) out << "Changed settings:\n";
  for (const auto& [change, nodes] : nodes_by_change)
    out << "  " << change << "\n    in" << nodes << "\n";
  return out.str();
}

std::string changed_layout_text(const cluster_file& file, const site_layouts& before,
                                const site_layouts& after, const layout_request& options) {
  std::ostringstream out;
  if (before.first.machines.empty())
    out << file.path << " describes the cluster. To change it, edit it and repeat the command.\n";
  else
    out << nodes_only_in(after, before, "Added nodes: ")
        << nodes_only_in(before, after, "Removed nodes: ");
  note_overridden(file, after, out);
  for (const auto& one : after.first.brokers)
    if (!has_broker_name(before, one.name))
      note_uninherited(file, before, one.name, out);
    else if (!options.brokers.empty() && std::ranges::count(options.brokers, one.name) == 0)
      out << "note: " << one.name
          << " stays, because --brokers only adds names. To remove it, delete it from " << file.path
          << ".\n";
  for (const auto& one : before.first.brokers)
    if (!has_broker_name(after, one.name))
      out << "Before you install, run cafmq cluster drain " << one.name
          << ", and stop its replicas. Their stores are kept.\n";
  if (!before.second.machines.empty() && after.second.machines.empty())
    out << "Before you stop site " << before.second.site << ", site " << before.first.site
        << " must be the active one.\n";
  if (const auto& tier = after.first.tier; tier != before.first.tier) {
    if (!before.first.tier.empty())
      out << "note: the tier has changed, and no object is moved. See docs/storage.md.\n";
    if (tier.starts_with("s3://") && tier.find("credentials") == std::string::npos)
      out << "note: brokers need credentials for the tier. Append ?credentials=FILE to it, or see "
             "docs/storage.md.\n";
  }
  if (options.is_rebuild)
    out << "These folders are for empty machines. Those of the former cluster refuse them.\n";
  return out.str();
}

} // namespace cafmq::program
