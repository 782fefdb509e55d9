#include "runtime/tier/open_tier.hpp"

#include "runtime/backup/open_file.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/tier/folder_backend.hpp"
#include "runtime/tier/s3_backend.hpp"

namespace cafmq {

namespace {

/// Only once: after that a missing folder means that its volume is not mounted.
caf::expected<void> create_tier_folder(const std::string& folder, const std::string& store_root) {
  constexpr const char* marker = "tierFolder";
  if (auto made = backup::make_folders(store_root, 0755); !made) return made;
  file_directory store{store_root};
  const auto known = store.read_small(marker);
  if (!known) return known.error();
  if (*known == folder) return caf::unit;
  auto made = backup::make_folders(folder, 0700);
  if (!made) return made;
  return store.write_small(marker, folder);
}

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
  const auto folder = place + "/" + own;
  if (use == tier_use::serve)
    if (const auto made = create_tier_folder(folder, store_root); !made) return made.error();
  return make_folder_backend(folder);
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
