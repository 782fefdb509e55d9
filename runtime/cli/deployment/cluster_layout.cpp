#include "runtime/cli/deployment/cluster_layout.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <tuple>

#include "runtime/cli/command.hpp"
#include "runtime/net/certificate.hpp"

namespace cafmq::program {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(former_host, host, controller_id)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(layout_machine, host, address, zone, controller_id)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(layout_broker, name, hosts)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(cluster_layout, id, machines, brokers, balancer, tier)

namespace {

constexpr std::size_t layout_entries_max = 50;

[[noreturn]] void refuse_layout(const std::string& why) {
  throw command_failed(exit_code::wrong_use, why);
}

/// Such a word is safe as the name of a file or a service, and in a shell script.
bool is_plain_word(std::string_view word, std::string_view punctuation, std::size_t size_max) {
  const auto is_alphanumeric = [](char one) {
    return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9');
  };
  return !word.empty() && word.size() <= size_max && is_alphanumeric(word.front())
         && is_alphanumeric(word.back()) && std::ranges::all_of(word, [&](char one) {
              return is_alphanumeric(one) || punctuation.find(one) != std::string_view::npos;
            });
}

void check_host(const std::string& option, const std::string& host) {
  if (host == "operator") refuse_layout(option + ": the name operator is reserved for a folder");
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string::npos;
  if (!is_plain_word(host, ".-", 253) || (is_numeric && !is_ip_address(host)) || host == "0.0.0.0"
      || host.find("..") != std::string::npos)
    refuse_layout(option + ": '" + host
                  + "' is not a DNS name or an IPv4 address of a machine; give it without a port");
}

void check_hosts(const std::vector<std::string>& hosts) {
  if (hosts.size() < cluster_layout::replicas || hosts.size() > layout_entries_max)
    refuse_layout("--hosts: name 3 to " + std::to_string(layout_entries_max)
                  + " machines, separated by commas, also those that the cluster already has");
  std::set<std::string> seen;
  for (auto host : hosts) {
    check_host("--hosts", host);
    std::ranges::transform(host, host.begin(), [](char one) { return one | ' '; }); // lower case
    if (!seen.insert(host).second) refuse_layout("--hosts: " + host + " is named twice");
  }
}

void check_broker_name(const std::string& name) {
  if (name == "name-server" || name == "standalone" || name == "controller")
    refuse_layout("--brokers: '" + name + "' cannot be a broker name, because it is reserved");
  if (!is_plain_word(name, "-_", 64))
    refuse_layout("--brokers: '" + name
                  + "' cannot be a broker name; use up to 64 letters, digits, "
                  + "- and _, such as broker-b");
}

void check_layout(const cluster_layout& layout) {
  std::vector<std::string> hosts;
  std::set<std::int64_t> controllers;
  for (const auto& one : layout.machines) {
    hosts.push_back(one.host);
    if (!one.address.empty()) check_host("address", one.address);
    for (const auto& earlier : one.predecessors)
      check_host("predecessors", earlier.host);
    if (!one.zone.empty() && !is_plain_word(one.zone, ".-_", 64))
      refuse_layout("--zones: '" + one.zone + "' cannot be a zone; use letters, digits, . - and _");
    if (one.controller_id > 0 && one.controller_id < INT32_MAX)
      controllers.insert(one.controller_id);
  }
  check_hosts(hosts);
  if (!layout.balancer.empty()) check_host("--balancer", layout.balancer);
  if (layout.machine(layout.balancer) != nullptr)
    refuse_layout("--balancer: it needs a name of its own, because it uses the ports of the nodes");
  if (layout.brokers.size() > layout_entries_max)
    refuse_layout("--brokers: at most " + std::to_string(layout_entries_max) + " names");
  std::ranges::for_each(layout.removed_brokers, check_broker_name);
  bool is_whole =
    controllers.size() == cluster_layout::replicas && is_plain_word(layout.id, "", 64);
  for (const auto& [name, places, slot] : layout.brokers) {
    check_broker_name(name);
    is_whole = is_whole && slot >= 0 && slot < int{layout_entries_max}
               && std::ranges::count(layout.brokers, slot, &layout_broker::slot) == 1
               && places.size() == cluster_layout::replicas
               && std::set(places.begin(), places.end()).size() == places.size()
               && std::ranges::all_of(places, [&](const auto& one) { return layout.machine(one); });
  }
  if (!is_whole) refuse_layout("it needs an id, three controllers, and three machines per broker");
}

std::ptrdiff_t replicas_on(const cluster_layout& layout, const std::string& host) {
  return std::ranges::count_if(layout.brokers, [&](const layout_broker& one) {
    return std::ranges::count(one.hosts, host) > 0;
  });
}

/// Completes `chosen`.
std::vector<std::string> choose_hosts(const cluster_layout& layout,
                                      std::vector<std::string> chosen = {}) {
  std::multiset<std::string> zones;
  for (const auto& host : chosen)
    zones.insert(layout.machine(host)->zone);
  const auto rank = [&](const layout_machine& one) {
    return std::tuple{std::ranges::count(chosen, one.host), zones.count(one.zone),
                      replicas_on(layout, one.host)};
  };
  while (chosen.size() < cluster_layout::replicas) {
    const auto& next = *std::ranges::min_element(layout.machines, {}, rank);
    chosen.push_back(next.host);
    zones.insert(next.zone);
  }
  return chosen;
}

/// For the successor of a controller.
std::int64_t next_controller_id(cluster_layout& layout) {
  if (!layout.has_replaced_controller()) layout.first_controllers = layout.controller_hosts();
  return std::ranges::max(layout.machines, {}, &layout_machine::controller_id).controller_id + 1;
}

void set_controller(cluster_layout& layout, const std::string& host, std::int64_t id) {
  std::ranges::find(layout.machines, host, &layout_machine::host)->controller_id = id;
}

/// Where no name resolves, an unknown one says nothing.
bool is_unknown_name(const cluster_layout& layout, const layout_machine& machine) {
  return machine.address.empty() && std::ranges::any_of(layout.machines, [](const auto& one) {
           return !one.address.empty();
         });
}

void replace_machine(cluster_layout& layout, layout_machine& machine, const std::string& host) {
  for (auto& broker : layout.brokers)
    std::ranges::replace(broker.hosts, machine.host, host);
  layout.successors[machine.host] = host;
  auto earlier = machine.predecessors;
  const auto own = std::ranges::find(earlier, host, &former_host::host);
  auto id = machine.controller_id;
  const bool is_unknown = is_unknown_name(layout, machine);
  // A later replacement of another controller shows that this one was carried out.
  const auto newest = std::ranges::max(layout.machines, {}, &layout_machine::controller_id);
  const bool returns =
    own != earlier.end() && (own->controller_id == 0) == (id == 0)
    && (id == 0 || id == newest.controller_id)
    && (id == 0
        || std::ranges::count(layout.machines, own->controller_id, &layout_machine::controller_id)
             == 0);
  if (returns || is_unknown) layout.mistyped_hosts.push_back(machine.host);
  if (returns) {
    id = own->controller_id;
    earlier.erase(own, earlier.end());
  } else if (is_unknown) {
    std::ranges::replace(layout.first_controllers, machine.host, host);
  } else {
    std::erase_if(earlier, [&](const auto& one) { return one.host == host; });
    if (earlier.size() >= layout_entries_max) earlier.erase(earlier.begin());
    earlier.push_back({machine.host, id});
    if (id != 0) id = next_controller_id(layout);
  }
  machine = {host, {}, machine.zone, id, std::move(earlier)};
  if (!layout.has_replaced_controller()) layout.first_controllers.clear();
}

void remove_machine(cluster_layout& layout, std::vector<layout_machine>::iterator machine) {
  const auto host = machine->host;
  const auto id = machine->controller_id == 0 ? 0 : next_controller_id(layout);
  layout.machines.erase(machine);
  if (id != 0) set_controller(layout, choose_hosts(layout, layout.controller_hosts()).back(), id);
  for (auto& broker : layout.brokers)
    if (auto others = broker.hosts; std::erase(others, host) > 0)
      std::ranges::replace(broker.hosts, host, choose_hosts(layout, others).back());
}

void set_hosts(cluster_layout& layout, const layout_request& request) {
  const auto& hosts = request.hosts;
  check_hosts(hosts);
  auto added = hosts;
  std::erase_if(added, [&](const auto& host) { return layout.machine(host) != nullptr; });
  const auto is_dropped = [&](const layout_machine& one) {
    return std::ranges::count(hosts, one.host) == 0;
  };
  const auto is_dropped_idle = [&](const layout_machine& one) {
    return is_dropped(one) && one.controller_id == 0 && replicas_on(layout, one.host) == 0;
  };
  for (const auto& one : layout.machines)
    if (is_dropped_idle(one) && is_unknown_name(layout, one))
      layout.mistyped_hosts.push_back(one.host);
  std::erase_if(layout.machines, is_dropped_idle);
  if (!request.is_rebuild && std::ranges::count_if(layout.machines, is_dropped) > 1)
    refuse_layout(
      "--hosts: it lacks several machines of the cluster. Replace one at a time, or the "
      "cluster loses its majority. If all machines are empty, add --rebuild");
  for (auto& one : layout.machines)
    if (is_dropped(one) && !added.empty()) {
      replace_machine(layout, one, added.front());
      added.erase(added.begin());
    }
  while (std::ranges::any_of(layout.machines, is_dropped))
    remove_machine(layout, std::ranges::find_if(layout.machines, is_dropped));
  for (const auto& host : added)
    layout.machines.push_back({host});
}

void set_zones(cluster_layout& layout, const layout_request& request) {
  if (request.zones.empty()) return;
  if (request.zones.size() != request.hosts.size())
    refuse_layout("--zones: name one zone for each machine of --hosts, in the same order");
  for (std::size_t i = 0; i < request.hosts.size(); ++i)
    std::ranges::find(layout.machines, request.hosts[i], &layout_machine::host)->zone =
      request.zones[i];
}

void set_brokers(cluster_layout& layout, const std::vector<std::string>& names) {
  if (names.empty()) refuse_layout("--brokers: name at least one");
  const auto is_dropped = [&](const auto& one) { return std::ranges::count(names, one.name) == 0; };
  for (const auto& one : layout.brokers)
    if (is_dropped(one)) layout.removed_brokers.push_back(one.name);
  std::erase_if(layout.brokers, is_dropped);
  for (const auto& name : names) {
    if (std::ranges::count(names, name) > 1)
      refuse_layout("--brokers: " + name + " is named twice");
    if (std::ranges::count(layout.brokers, name, &layout_broker::name) > 0) continue;
    int slot = 0;
    while (std::ranges::count(layout.brokers, slot, &layout_broker::slot) > 0)
      ++slot;
    layout.brokers.push_back({name, choose_hosts(layout), slot});
    std::erase(layout.removed_brokers, name);
  }
}

} // namespace

std::vector<std::string> cluster_layout::hosts() const {
  std::vector<std::string> result;
  std::ranges::transform(machines, std::back_inserter(result), &layout_machine::host);
  return result;
}

std::vector<std::string> cluster_layout::controller_hosts() const {
  const auto id_of = [this](const std::string& host) { return machine(host)->controller_id; };
  auto result = hosts();
  std::erase_if(result, [&](const auto& host) { return id_of(host) <= 0; });
  std::ranges::sort(result, {}, id_of);
  return result;
}

const layout_machine* cluster_layout::machine(const std::string& host) const {
  const auto found = std::ranges::find(machines, host, &layout_machine::host);
  return found == machines.end() ? nullptr : &*found;
}

bool cluster_layout::has_replaced_controller() const {
  return std::ranges::any_of(
    machines, [](const layout_machine& one) { return one.controller_id > std::int64_t{replicas}; });
}

bool is_tier_location(const std::string& text) {
  return text.starts_with('/') || text.find("://") != std::string::npos;
}

cluster_layout updated(cluster_layout layout, const layout_request& request) {
  const bool is_new = layout.machines.empty();
  set_hosts(layout, request);
  set_zones(layout, request);
  if (is_new || request.is_rebuild) {
    std::int64_t id = 0;
    for (const auto& host : choose_hosts(layout, layout.controller_hosts()))
      set_controller(layout, host, ++id);
    layout.first_controllers.clear();
    for (auto& one : layout.machines)
      one.predecessors.clear();
  }
  layout.balancer = request.balancer;
  if (!request.tier.empty() && !is_tier_location(request.tier))
    refuse_layout("--tier: give an absolute path that all machines share, or s3://BUCKET/PREFIX");
  layout.tier = request.tier;
  set_brokers(layout, request.brokers);
  check_layout(layout);
  return layout;
}

cluster_layout updated_standby(cluster_layout second, cluster_layout& first,
                               const layout_request& request) {
  if (request.standby_hosts.empty()) {
    if (!request.sites.empty() && second.machines.empty())
      refuse_layout("--sites: it needs the hosts of a standby site");
    first.site.clear();
    first.other_hosts.clear();
    return {};
  }
  auto own = request;
  own.hosts = request.standby_hosts;
  own.zones.clear();
  second.id = first.id;
  try {
    second = updated(std::move(second), own);
  } catch (const command_failed& fault) {
    refuse_layout(std::string{"the standby site: "} + fault.what());
  }
  const auto& names = request.sites;
  if (!names.empty()
      && (names.size() != 2 || names[0] == names[1] || !is_plain_word(names[0], "-", 64)
          || !is_plain_word(names[1], "-", 64)))
    refuse_layout("--sites: give two different names of letters, digits and -, such as east,west");
  if (!names.empty() && !second.site.empty() && names != std::vector{first.site, second.site})
    refuse_layout("--sites: they are " + first.site + "," + second.site
                  + ", and cannot be renamed");
  if (second.site.empty()) {
    first.site = names.empty() ? "site-a" : names[0];
    second.site = names.empty() ? "site-b" : names[1];
  }
  for (const auto& one : first.machines)
    if (second.machine(one.host) != nullptr)
      refuse_layout("--standby-hosts: " + one.host + " is a machine of the first site");
  pair_sites(first, second);
  return second;
}

void pair_sites(cluster_layout& first, cluster_layout& second) {
  second.is_second_site = true;
  second.other_hosts = first.hosts();
  first.other_hosts = second.hosts();
}

std::string to_text(const cluster_layout& layout) {
  nlohmann::json stored = layout;
  if (!layout.site.empty()) stored["site"] = layout.site;
  if (!layout.first_controllers.empty()) stored["first_controllers"] = layout.first_controllers;
  if (!layout.removed_brokers.empty()) stored["removed_brokers"] = layout.removed_brokers;
  for (std::size_t i = 0; i < layout.brokers.size(); ++i)
    stored["brokers"][i]["slot"] = layout.brokers[i].slot;
  for (std::size_t i = 0; i < layout.machines.size(); ++i)
    if (const auto& earlier = layout.machines[i].predecessors; !earlier.empty())
      stored["machines"][i]["predecessors"] = earlier;
  return stored.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

cluster_layout read_layout(const std::string& text, const std::string& file) {
  try {
    const auto stored = nlohmann::json::parse(text);
    auto layout = stored.get<cluster_layout>();
    layout.site = stored.value("site", "");
    layout.first_controllers = stored.value("first_controllers", layout.first_controllers);
    layout.removed_brokers = stored.value("removed_brokers", layout.removed_brokers);
    for (std::size_t i = 0; i < layout.brokers.size(); ++i)
      layout.brokers[i].slot = stored["brokers"][i].value("slot", static_cast<int>(i));
    for (std::size_t i = 0; i < layout.machines.size(); ++i)
      layout.machines[i].predecessors =
        stored["machines"][i].value("predecessors", std::vector<former_host>{});
    check_layout(layout);
    return layout;
  } catch (const std::exception& problem) {
    refuse_layout(file + " is damaged; restore it from your copy of the folder: " + problem.what());
  }
}

} // namespace cafmq::program
