#include "config/rocketmq_properties.hpp"

#include <algorithm>
#include <cctype>

#include "config/rocketmq/key_rules.hpp"

namespace cafmq {

namespace {

/// The first one is that of the role itself.
std::vector<std::string> sections_of(rocketmq::apache_file& file, rocketmq::role of) {
  if (of == rocketmq::role::broker) return {"broker", "store", "node"};
  if (of == rocketmq::role::controller) return {"controller", "node"};
  if (file.flag("enableControllerInNamesrv")) return {"namesrv", "controller", "node"};
  return {"namesrv", "node"};
}

/// Other text is the rest of a comment or of a value, and may be a password.
bool looks_like_key(const std::string& text) {
  return !text.empty() && std::isalpha(static_cast<unsigned char>(text.front())) != 0
         && std::ranges::all_of(text, [](unsigned char c) {
              return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
            });
}

/// Otherwise an operator finds out when the dashboards stay empty.
void note_metrics_exporter(rocketmq::apache_file& file) {
  const std::string key = "metricsExporterType";
  if (!file.has(key)) return;
  const auto type = rocketmq::lower_case(file.text(key));
  if (type.empty() || type == "disable") return;
  const auto port = file.has("metricsPromExporterPort") ? file.text("metricsPromExporterPort") : "";
  file.note(key, "has no effect; the console's port serves the metrics for Prometheus at /metrics. "
                 "Add console.listenPort="
                   + (port.empty() ? "5557" : port)
                   + " and console.bindAddress: docs/monitoring.md");
}

/// Adds the faults of the resulting settings, unless their key has one already.
void add_faults(const rocketmq::apache_file& file, read_settings_result& to) {
  auto faults = file.faults();
  for (auto& fault : to.faults) {
    const auto key = fault.path.substr(fault.path.find('.') + 1);
    if (std::ranges::find(file.faults(), key, &config_fault::path) != file.faults().end()) continue;
    fault.where = file.origin_of(fault.path);
    faults.push_back(std::move(fault));
  }
  to.faults = std::move(faults);
}

} // namespace

read_properties_result read_properties(std::string_view text, const std::string& file,
                                       const std::string& own_address,
                                       const std::vector<std::string>& overrides,
                                       const rocketmq::context& around) {
  using rocketmq::role;
  rocketmq::apache_file from{text, file, around};
  const auto of = from.faults().empty() ? role_of(from) : std::nullopt;
  if (!of) return {{{}, from.faults()}, {}};
  from.add_overrides(overrides, sections_of(from, *of).front());
  const auto sections = sections_of(from, *of);
  settings start;
  start.sections = {sections.begin(), sections.end()};
  start.node.listens_without_serving = true; // Apache's nodes listen on all addresses
  read_properties_result result;
  take_same_named_keys(from, sections);
  if (*of == role::broker) {
    auto store = translate_store(from);
    translate_tier(from, store);
    translate_broker(from, own_address, store);
    result.store = std::move(store.setup);
  }
  if (*of == role::name_server) {
    set_bind_address(from, "namesrv", around.has_ipv6 ? "::" : "0.0.0.0");
    if (from.text("kvConfigPath").empty() && !from.home().empty())
      from.set("namesrv.kvConfigPath", from.home() + "/namesrv/kvConfig.json");
  }
  if (start.has("controller")) translate_controller(from, *of == role::name_server);
  translate_access(from, *of);
  result.read = override_settings(std::move(start), from.arguments());
  if (auto problem = rocketmq::peer_access_problem(result.read.values); !problem.empty()) {
    if (result.read.values.broker.broker_id != 0) {
      from.refuse("brokerRole", problem);
    } else {
      from.note("", problem);
      result.works_only_alone = true;
    }
  }
  note_metrics_exporter(from);
  for (const auto& key : from.unread_keys())
    if (looks_like_key(key) && !from.text(key).empty()) result.without_effect.push_back(key);
  add_faults(from, result.read);
  result.notes = from.notes();
  return result;
}

} // namespace cafmq
