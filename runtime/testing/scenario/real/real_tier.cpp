#include "runtime/testing/scenario/real/real_tier.hpp"

#include <filesystem>
#include <fstream>

#include "config/config_reader.hpp"
#include "runtime/deployment/secured_settings.hpp"

namespace cafmq::scenario {

std::string real_tier::path_of(const std::optional<std::string>& location) const {
  return cluster_.files().tier() + (location ? "-" + *location : "");
}

std::string real_tier::folder_of(const std::string& replica,
                                 const std::optional<std::string>& location) {
  const auto config = cluster_.files().nodes().of(replica)->broker;
  return path_of(location) + "/" + config.broker_cluster_name + "/" + config.broker_name + "/";
}

/// A running broker may remove files meanwhile.
bucket_objects real_tier::read(const std::string& folder) {
  bucket_objects objects;
  std::error_code gone;
  for (const auto& entry : std::filesystem::recursive_directory_iterator{folder, gone}) {
    const auto size = entry.file_size(gone);
    if (gone) continue;
    byte_block::bytes bytes(size);
    if (std::ifstream{entry.path()}.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes)))
      objects[entry.path().lexically_relative(folder)] = byte_block{std::move(bytes)};
  }
  return objects;
}

/// An object is replaced as a whole.
void real_tier::put(const std::string& key, const byte_block& contents) {
  const auto draft = cluster_.folder().path + "/.object";
  write_private_file(draft, std::string{contents.view()});
  std::filesystem::create_directories(std::filesystem::path{key}.parent_path());
  std::filesystem::rename(draft, key);
}

void real_tier::erase(const std::string& key) { std::filesystem::remove(key); }

void real_tier::set_location(const std::string& replica,
                             const std::optional<std::string>& location) {
  cluster_.files().move_tier(replica, location == "" ? "" : path_of(location));
}

/// The copy has a name server of its own, and shares only the tier with the cluster.
caf::error real_tier::start_copy(const std::string& replica, const std::string& name) {
  auto& processes = cluster_.processes();
  auto values = standalone_settings();
  values.broker = config_of_copy(cluster_.files().nodes().of(replica)->broker);
  values.broker.store.tiered_store_file_path = path_of(std::nullopt);
  const int name_server_port = cluster_.relay().reserve(name);
  const int broker_port = cluster_.relay().reserve(name);
  node_wiring wiring{link_relay::inner_address, name_server_wiring{name_server_port}};
  wiring.replica = {.broker = values.broker.broker_name,
                    .port = broker_port,
                    .address = "127.0.0.1",
                    .store = cluster_files::store_of(name)};
  last_name_server_ = cluster_files::address_at(name_server_port);
  const site_wiring site{{last_name_server_}};
  const auto file = cluster_.files().file_of(name);
  write_private_file(file, wired_text(settings_text(values), wiring, site));
  processes.add_node(name, file, "");

  const bool runs = processes.responds(replica);
  if (runs) processes.freeze(replica); // so that the files are those of one moment
  const auto store = cluster_.store_of(name) + "/";
  for (const auto& [path, contents] : read(cluster_.store_of(replica)))
    put(store + path, contents);
  if (runs) processes.thaw(replica);

  processes.start(name);
  last_copy_ = {{}, {values.broker.broker_name}, 0, cluster_files::address_at(broker_port)};
  return {};
}

} // namespace cafmq::scenario
