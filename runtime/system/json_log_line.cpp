#include "runtime/system/json_log_line.hpp"

#include <nlohmann/json.hpp>

#include "runtime/format/time_text.hpp"

namespace cafmq {

std::vector<log::fact> facts_about(const node_config& writer) {
  std::string role, node;
  auto add = [&](const char* one, const std::string& name) {
    role += (role.empty() ? "" : "+") + std::string{one};
    if (node.empty()) node = name;
  };
  if (const auto& broker = writer.broker)
    add("broker", broker->broker_name + "/" + std::to_string(broker->broker_id));
  if (const auto& controller = writer.controller)
    add("controller", "controller/" + std::to_string(controller->controller_id));
  if (const auto& server = writer.name_server)
    add("namesrv", "namesrv/" + std::to_string(server->listen_port));
  return {{"role", std::move(role)}, {"node", std::move(node)}};
}

std::string json_log_line(const log::line& what, std::int64_t time_ms,
                          const std::vector<log::fact>& writer) {
  using nlohmann::ordered_json;
  static constexpr const char* levels[] = {"debug", "info", "warn", "error"};
  ordered_json fields{{"time", utc_text(time_ms)},
                      {"level", levels[static_cast<std::size_t>(what.severity)]},
                      {"event", what.event},
                      {"message", what.sentence}};
  for (const auto* facts : {&writer, &what.facts})
    for (const auto& fact : *facts)
      std::visit([&](const auto& x) { fields.emplace(fact.name, x); }, fact.value);
  // Names that come from clients may be no UTF-8.
  return fields.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
}

} // namespace cafmq
