#include "config/default_paths.hpp"

namespace cafmq {

settings with_default_paths(settings values) {
  if (values.node.in_memory) return values;
  const auto fill = [](std::string& path, const std::string& role, std::uint16_t port) {
    if (path.empty()) path = "cafmq-data/" + role + "-" + std::to_string(port);
  };
  if (values.has("broker"))
    fill(values.broker.store.store_path_root_dir, "broker", values.broker.listen_port);
  if (values.has("controller"))
    fill(values.controller.controller_store_path, "controller", values.controller.listen_port);
  // Beside another role, a name server uses the store of that one.
  if (auto& own = values.name_server; values.has("namesrv") && own.kv_config_path.empty()
                                      && !values.has("broker") && !values.has("controller")) {
    fill(own.kv_config_path, "namesrv", own.listen_port);
    own.kv_config_path += "/kvConfig.json";
  }
  return values;
}

} // namespace cafmq
