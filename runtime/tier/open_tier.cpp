#include "runtime/tier/open_tier.hpp"

#include "runtime/tier/folder_backend.hpp"
#include "runtime/tier/s3_backend.hpp"

namespace cafmq {

namespace {

caf::expected<std::shared_ptr<tier_backend>> backend_of(const broker_config& config, tier_use use) {
  const auto& place = config.store.tiered_store_file_path;
  const auto& store_root = config.store.store_path_root_dir;
  const auto own = config.broker_cluster_name + "/" + config.broker_name;
  if (use == tier_use::serve && store_root.empty())
    return make_error(errc::config_invalid, "a tier needs a store on disk; set storePathRootDir");
  if (place.find("://") != std::string::npos) {
    const auto settings = resolve_s3_tier(place, own, backup::process_variable);
    if (!settings) return settings.error();
    return make_s3_backend(*settings);
  }
  return make_folder_backend(place + "/" + own);
}

} // namespace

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
