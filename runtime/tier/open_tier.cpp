#include "runtime/tier/open_tier.hpp"

#include <filesystem>

#include "runtime/backup/folder_location.hpp"
#include "runtime/backup/s3_location.hpp"

namespace cafmq {

namespace {

caf::expected<std::shared_ptr<backup::object_location>> backend_of(const broker_config& config,
                                                                   tier_use use) {
  const auto& place = config.store.tiered_store_file_path;
  const auto& store_root = config.store.store_path_root_dir;
  const auto own = config.broker_cluster_name + "/" + config.broker_name;
  if (use == tier_use::serve && store_root.empty())
    return make_error(errc::config_invalid, "a tier needs a store on disk; set storePathRootDir");
  if (place.find("://") != std::string::npos) {
    const auto settings = resolve_s3_tier(place, own, backup::process_variable);
    if (!settings) return settings.error();
    return backup::s3_location::open(*settings);
  }
  const auto root = std::filesystem::path{place + "/" + own}.lexically_normal();
  return std::shared_ptr<backup::object_location>{
    std::make_shared<backup::folder_location>(root.string(), backup::folder_use::tier)};
}

} // namespace

caf::expected<backup::s3_settings> resolve_s3_tier(std::string_view url, const std::string& folder,
                                                   const backup::environment& variable) {
  const auto parsed = parse_tier_url(url);
  if (!parsed) return parsed.error();
  auto settings = backup::resolve_s3(parsed->place + "/" + folder, parsed->options, variable);
  if (settings) settings->attempts_max = 2; // the broker repeats what has failed
  return settings;
}

caf::expected<std::shared_ptr<threaded_object_store>> open_tier(const broker_config& config,
                                                                tier_use use) {
  if (config.store.tiered_store_file_path.empty()) return std::shared_ptr<threaded_object_store>{};
  auto backend = backend_of(config, use);
  if (!backend)
    return make_error(code_of(backend.error()),
                      "store.tieredStoreFilePath: " + sentence(backend.error()));
  return std::make_shared<threaded_object_store>(std::move(*backend));
}

} // namespace cafmq
