#include "runtime/storage/kv_file.hpp"

#include <filesystem>
#include <tuple>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/system/private_files.hpp"

namespace cafmq {

namespace {

std::string named_or_broker_path(const node_config& config) {
  if (config.name_server && !config.name_server->kv_config_path.empty())
    return config.name_server->kv_config_path;
  if (!config.broker || config.broker->store.store_path_root_dir.empty()) return {};
  return config.broker->store.store_path_root_dir + "/config/kvConfig.json";
}

/// Empty: the node has no controller with a store.
std::string beside_controller(const node_config& config, const std::string& name) {
  if (!config.controller || config.controller->controller_store_path.empty()) return {};
  return config.controller->controller_store_path + "/" + name;
}

} // namespace

std::string kv_path_of(const node_config& config) {
  const auto path = named_or_broker_path(config);
  return path.empty() ? beside_controller(config, "kvConfig.json") : path;
}

std::string site_path_of(const node_config& config) {
  const auto path = named_or_broker_path(config);
  return path.empty() ? beside_controller(config, "nameServer.site") : path + ".site";
}

caf::expected<kv_storage> open_kv_file(const std::string& path, file_repair repair) {
  if (path.empty()) return kv_storage{};
  if (repair == file_repair::allowed)
    for (const auto* suffix : {"", ".bak"}) // a foreign file stays as it is
      std::ignore = make_private(path + suffix);
  const std::filesystem::path place{path};
  const auto files = files_in_directory(place.has_parent_path() ? place.parent_path() : ".");
  const auto name = place.filename().string();
  auto text = files.read(name);
  if (text && !*text) text = files.read(name + ".bak");
  if (!text) return text.error();
  auto table = kv_table::read(text->value_or(""));
  if (!table)
    return make_error(errc::store_corrupt,
                      path + " (namesrv.kvConfigPath) cannot be used: " + sentence(table.error())
                        + "; repair it, or remove it to fall back to " + name + ".bak");
  return kv_storage{std::move(*table),
                    [=](const std::string& changed) { return files.replace(name, changed); }};
}

} // namespace cafmq
