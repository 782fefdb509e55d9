#include "runtime/testing/scenario/virtual/simulated_stores.hpp"

namespace cafmq::scenario {

store_copy simulated_stores::copy_of(const std::string& node) {
  auto files = cluster_.disk(node).copy_files();
  if (!broker_name_of(story_, node).empty())
    for (const auto& [name, text] : cluster_.metadata(node).files)
      files[std::string{metadata_mark} + name] = {{text.begin(), text.end()}};
  return files;
}

void simulated_stores::put(const std::string& node, const std::string& path,
                           const stored_file& content) {
  if (!path.starts_with(metadata_mark)) return cluster_.disk(node).put(path, content);
  cluster_.metadata(node).files[path.substr(metadata_mark.size())].assign(content.bytes.begin(),
                                                                          content.bytes.end());
}

void simulated_stores::erase(const std::string& broker, const std::string& path) {
  if (!path.starts_with(metadata_mark)) return cluster_.disk(broker).erase(path);
  cluster_.metadata(broker).files.erase(path.substr(metadata_mark.size()));
}

} // namespace cafmq::scenario
