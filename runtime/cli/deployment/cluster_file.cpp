#include "runtime/cli/deployment/cluster_file.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "config/config_reader.hpp"
#include "config/field_table.hpp"
#include "config/json_tree.hpp"
#include "config/nearest_name.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/deployment/deployment_files.hpp"

namespace cafmq::program {

namespace {

using nlohmann::ordered_json;

constexpr std::pair<const char*, std::vector<std::string> layout_request::*> layout_lists[] = {
  {"hosts", &layout_request::hosts},
  {"zones", &layout_request::zones},
  {"standbyHosts", &layout_request::standby_hosts},
  {"sites", &layout_request::sites},
  {"brokers", &layout_request::brokers}};
constexpr std::pair<const char*, std::string layout_request::*> layout_texts[] = {
  {"balancer", &layout_request::balancer}, {"tier", &layout_request::tier}};

ordered_json sections_of(const file_settings& keys) {
  auto result = ordered_json::object();
  for (const auto& [key, value] : keys)
    result[key.substr(0, key.find('.'))][key.substr(key.find('.') + 1)] =
      ordered_json::parse(value.json);
  return result;
}

class cluster_file_reader {
public:
  explicit cluster_file_reader(const std::string& path) : file_{path} {}

  cluster_file read(const std::string& text) {
    const auto tree = read_json(text, file_.path);
    if (!tree.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(tree.faults));
    const auto whole = ordered_json::parse(text);
    for (const auto& part : members(tree.top))
      if (part.key == "settings")
        read_sections({"*", "*"}, part, whole[part.key]);
      else if (part.key == "overrides")
        for (const auto& one : members(part))
          read_sections(selector_in(one), one, whole[part.key][one.key]);
      else
        read_layout_key(part);
    for (const std::string key : {"hosts", "brokers"})
      if (tree.top.find(key) == nullptr) refuse(tree.top, "needs the key " + key);
    if (const auto& zones = file_.layout.zones;
        !zones.empty() && zones.size() != file_.layout.hosts.size())
      refuse(*tree.top.find("zones"), "must name one zone for each of hosts, in the same order");
    return file_;
  }

private:
  using shape = scanned_value::shape;

  [[noreturn]] void refuse(const json_tree& part, const std::string& why,
                           const std::string& meant = {}) const {
    throw command_failed(exit_code::wrong_use,
                         to_line({file_.at(part.line), part.key, why, meant}));
  }

  const std::vector<json_tree>& members(const json_tree& object) const {
    if (object.value.what != shape::object) refuse(object, "must be an object of keys");
    for (const auto& one : object.parts)
      if (object.find(one.key) != &one) refuse(one, "is given twice");
    return object.parts;
  }

  void read_layout_key(const json_tree& part) {
    std::vector<std::string> known{"settings", "overrides"};
    for (const auto& [key, member] : layout_lists)
      if (known.emplace_back(key) == part.key) {
        if (part.value.what != shape::strings)
          refuse(part, R"(must be an array of strings, such as ["a", "b"])");
        file_.layout.*member = std::get<std::vector<std::string>>(part.value.value);
        return;
      }
    for (const auto& [key, member] : layout_texts)
      if (known.emplace_back(key) == part.key) {
        if (part.value.what != shape::text) refuse(part, "must be a string");
        file_.layout.*member = std::get<std::string>(part.value.value);
        return;
      }
    if (std::ranges::count(config_sections, part.key) > 0) refuse(part, "belongs inside settings");
    refuse(part, "is not a known key", nearest_name(part.key, known));
  }

  machine_node selector_in(const json_tree& part) const {
    if (part.key == "*/*") refuse(part, "selects all nodes; use settings for that");
    if (std::ranges::count(part.key, '/') != 1)
      refuse(part, "must be HOST/NODE, such as mq1/broker-a, mq1/* or */name-server");
    return {part.key.substr(0, part.key.find('/')), part.key.substr(part.key.find('/') + 1)};
  }

  /// The values are checked in the nodes' files, where they meet the others.
  void read_sections(const machine_node& selector, const json_tree& sections,
                     const ordered_json& values) {
    const auto refuse_name = [&](const json_tree& part, const ordered_json& configuration) {
      const auto fault = read_settings(configuration.dump(), file_.path).faults.at(0);
      refuse(part, fault.sentence, fault.meant);
    };
    for (const auto& section : members(sections)) {
      if (std::ranges::count(config_sections, section.key) == 0)
        refuse_name(section, {{section.key, values[section.key]}});
      for (const auto& one : members(section)) {
        const auto* field = find_field(section.key, one.key);
        if (field == nullptr)
          refuse_name(one, {{section.key, {{one.key, 0}}}});
        else if (selector.node != "*" && !has_section_of(selector.node, field->path()))
          refuse(section, "has no effect on the node " + selector.node);
        else
          file_.settings[selector][field->path()] = {values[section.key][one.key].dump(), one.line};
      }
    }
  }

  cluster_file file_;
};

std::vector<std::string> zones_of(const cluster_layout& site, std::vector<std::string> hosts) {
  for (auto& one : hosts)
    one = site.machine(one)->zone;
  if (std::ranges::count(hosts, "") == std::ssize(hosts)) hosts.clear();
  return hosts;
}

layout_request with_options(layout_request wanted, const layout_request& options) {
  const auto place_of = [](const std::string& tier) { return tier.substr(0, tier.find('?')); };
  const auto& tier = options.tier;
  if (!wanted.tier.empty() && is_tier_location(tier) && place_of(tier) != place_of(wanted.tier))
    throw command_failed(exit_code::wrong_use, "--tier: the cluster already uses " + wanted.tier
                                                 + "; docs/storage.md says how to move a tier");
  auto brokers = wanted.brokers;
  for (const auto& name : options.brokers)
    if (std::ranges::count(brokers, name) == 0) brokers.push_back(name);
  if (wanted.hosts.empty() && brokers.empty()) brokers = {"broker-a"};
  if (!options.hosts.empty()) wanted.zones.clear();
  for (const auto& [key, member] : layout_lists)
    if (!(options.*member).empty()) wanted.*member = options.*member;
  for (const auto& [key, member] : layout_texts)
    if (!(options.*member).empty()) wanted.*member = options.*member;
  wanted.brokers = std::move(brokers);
  wanted.is_rebuild = options.is_rebuild;
  return wanted;
}

void move_overrides(cluster_file& file, const site_layouts& before, const site_layouts& sites) {
  const auto is_used = [](const machine_node& selector, const site_layouts& in) {
    return std::ranges::any_of(nodes_in(in),
                               [&](const auto& one) { return selector.selects(one); });
  };
  for (auto& [former, keys] : std::exchange(file.settings, {})) {
    auto selector = former;
    for (const auto* site : {&sites.first, &sites.second})
      if (site->successors.contains(former.host)) selector.host = site->successors.at(former.host);
    if (is_used(selector, sites)) {
      auto& target = file.settings[selector];
      if (selector == former) target.swap(keys); // its own values win over inherited ones
      target.merge(keys);
    } else if (!keys.empty() && !is_used(former, before)) {
      throw command_failed(
        exit_code::wrong_use,
        file.at(keys.begin()->second.line) + ": " + former.text()
          + ": selects no node; check the host, and the broker name or name-server");
    }
  }
}

} // namespace

cluster_file read_cluster_file(const std::string& text, const std::string& path) {
  return cluster_file_reader{path}.read(text);
}

cluster_file cluster_file_of(const site_layouts& sites, const std::string& path) {
  const auto& first = sites.first;
  cluster_file file{path,
                    {first.hosts(),
                     zones_of(first, first.hosts()),
                     {},
                     first.balancer,
                     first.tier,
                     sites.second.hosts()}};
  std::ranges::transform(first.brokers, std::back_inserter(file.layout.brokers),
                         &layout_broker::name);
  return file;
}

std::string to_text(const cluster_file& file) {
  ordered_json whole;
  for (const auto& [key, member] : layout_lists)
    if (!(file.layout.*member).empty()) whole[key] = file.layout.*member;
  for (const auto& [key, member] : layout_texts)
    if (!(file.layout.*member).empty()) whole[key] = file.layout.*member;
  whole["settings"] = ordered_json::object();
  whole["overrides"] = ordered_json::object();
  for (const auto& [selector, keys] : file.settings)
    if (!keys.empty())
      (selector.text() == "*/*" ? whole["settings"] : whole["overrides"][selector.text()]) =
        sections_of(keys);
  return whole.dump(2) + "\n";
}

site_layouts apply_options(cluster_file& file, const site_layouts& before,
                           const layout_request& options) {
  auto sites = before;
  auto& wanted = file.layout;
  for (auto& one : sites.first.machines)
    for (std::size_t i = 0; i < wanted.hosts.size(); ++i)
      if (wanted.zones.empty() || wanted.hosts[i] == one.host)
        one.zone = wanted.zones.empty() ? "" : wanted.zones[i];
  const bool is_from_file =
    options == layout_request{.is_rebuild = options.is_rebuild} && wanted != layout_request{};
  wanted = with_options(wanted, options);
  try {
    sites.first = updated(sites.first, wanted);
    sites.second = updated_standby(sites.second, sites.first, wanted);
  } catch (const command_failed& fault) {
    if (!is_from_file) throw;
    std::string why = fault.what(); // it names the option, which has the name of the key
    if (const auto dashes = why.find("--"); dashes != std::string::npos) why.erase(dashes, 2);
    throw command_failed(fault.code, file.path + ": " + why);
  }
  wanted.zones = zones_of(sites.first, wanted.hosts);
  wanted.sites.clear();
  if (!sites.first.site.empty()) wanted.sites = {sites.first.site, sites.second.site};
  move_overrides(file, before, sites);
  if (options.is_rebuild) // empty machines have neither controllers to join nor users
    for (auto& [selector, keys] : file.settings) {
      keys.erase("controller.controllerJoin");
      keys.erase(first_user_key);
    }
  return sites;
}

std::vector<machine_node> nodes_in(const site_layouts& sites) {
  std::vector<machine_node> result;
  for (const auto* site : {&sites.first, &sites.second})
    for (const auto& machine : site->machines)
      for (const auto& node : nodes_on(*site, machine))
        result.push_back({machine.host, node});
  return result;
}

bool has_section_of(const std::string& node, const std::string& key) {
  return node == name_server_node ? !key.starts_with("broker.") && !key.starts_with("store.")
                                  : !key.starts_with("namesrv.") && !key.starts_with("controller.");
}

file_settings keys_in(const std::string& configuration) {
  file_settings result;
  const auto whole = ordered_json::parse(configuration);
  for (const auto& section : whole.items())
    for (const auto& one : section.value().items())
      result[section.key() + "." + one.key()] = {one.value().dump()};
  return result;
}

std::string configuration_of(file_settings keys) {
  std::erase_if(keys, [](const auto& one) { return !one.second.is_set(); });
  return sections_of(keys).dump(2) + "\n";
}

} // namespace cafmq::program
