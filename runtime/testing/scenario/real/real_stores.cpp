#include "runtime/testing/scenario/real/real_stores.hpp"

#include <filesystem>
#include <fstream>

#include "messages/errors.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/testing/scenario/virtual/disk_wounds.hpp"

namespace cafmq::scenario {

caf::error real_stores::apply(const step& what, const std::string& node) {
  file_directory disk{cluster_.store_of(node)};
  switch (what.what) {
    case deed::wipe_disk: wipe(node); return {};
    case deed::back_up: steps_.back_up(node); return {};
    case deed::roll_back: steps_.roll_back(node); return {};
    case deed::restore: steps_.restore(node); return {};
    case deed::damage_disk: return damage_log(disk, what.amount, system_random());
    case deed::tear_disk:
      if (auto problem = tear_log(disk, what.amount, system_random())) return problem;
      // The broker would refuse to start without the synced end of its log. This accepts the loss.
      erase(node, "manifest");
      return {};
    default:
      if (!steps_.damage(what, node, system_random()).empty()) return {};
      return make_error(errc::invalid_parameter, "no such file can be changed");
  }
}

bool real_stores::repair(const std::string& node) {
  if (!steps_.put_back(node, cluster_.processes().last_output(node))) return false;
  cluster_.processes().start(node);
  return true;
}

store_copy real_stores::copy_of(const std::string& node) {
  store_copy files;
  const auto store = cluster_.store_of(node);
  if (!std::filesystem::exists(store)) return files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator{store}) {
    if (!entry.is_regular_file()) continue;
    auto& bytes = files[entry.path().lexically_relative(store)].bytes;
    bytes.resize(entry.file_size());
    if (!std::ifstream{entry.path()}.read(reinterpret_cast<char*>(bytes.data()), std::ssize(bytes)))
      throw std::runtime_error("cannot read " + entry.path().string());
  }
  return files;
}

void real_stores::put(const std::string& node, const std::string& path,
                      const stored_file& content) {
  const auto file = std::filesystem::path{cluster_.store_of(node)} / path;
  std::filesystem::create_directories(file.parent_path());
  write_private_file(file,
                     {reinterpret_cast<const char*>(content.bytes.data()), content.bytes.size()});
}

void real_stores::erase(const std::string& broker, const std::string& path) {
  std::filesystem::remove(cluster_.store_of(broker) + "/" + path);
}

void real_stores::wipe(const std::string& node) {
  std::filesystem::remove_all(cluster_.store_of(node));
}

} // namespace cafmq::scenario
