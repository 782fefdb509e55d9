#include "runtime/testing/scenario/virtual/store_steps.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::scenario {

namespace {

/// The simulator keeps metadata files apart from the disk. This prefix marks them in a copy.
constexpr std::string_view metadata_mark = ":";

std::string real_path(const std::string& key) {
  return key.starts_with(metadata_mark) ? "config/" + key.substr(metadata_mark.size()) : key;
}

bool matches(std::string_view pattern, std::string_view path) {
  if (pattern.ends_with('*')) return path.starts_with(pattern.substr(0, pattern.size() - 1));
  return path == pattern || (path.starts_with(pattern) && path[pattern.size()] == '/');
}

/// Segments have numbers for names, so their top folder identifies them well enough.
bool names_file(const std::string& error, const std::string& path) {
  const auto name = path.substr(path.rfind('/') + 1);
  const bool is_segment = name.find_first_not_of("0123456789") == std::string::npos;
  return error.find(name) != std::string::npos
         || (is_segment && error.find(path.substr(0, path.find('/'))) != std::string::npos);
}

} // namespace

store_steps::store_copy store_steps::copy_of(const std::string& node) {
  auto files = cluster_.disk(node).copy_files();
  if (!broker_name_of(story_, node).empty())
    for (const auto& [name, text] : cluster_.metadata(node).files)
      files[std::string{metadata_mark} + name] = {{text.begin(), text.end()}};
  return files;
}

void store_steps::put(const std::string& node, const std::string& path, const file_copy& content) {
  if (!path.starts_with(metadata_mark)) return cluster_.disk(node).put(path, content);
  cluster_.metadata(node).files[path.substr(metadata_mark.size())].assign(content.bytes.begin(),
                                                                          content.bytes.end());
}

void store_steps::erase(const std::string& broker, const std::string& path) {
  if (!path.starts_with(metadata_mark)) return cluster_.disk(broker).erase(path);
  cluster_.metadata(broker).files.erase(path.substr(metadata_mark.size()));
}

void store_steps::back_up(const std::string& node) { backups_[node] = copy_of(node); }

void store_steps::restore(const std::string& node) {
  cluster_.wipe(node);
  for (const auto& [path, content] : backups_[node])
    put(node, path, content);
  forget_damage(node);
}

std::vector<std::string> store_steps::damage(const step& what, const std::string& broker,
                                             const random_source& random) {
  auto files = copy_of(broker);
  const auto& backup = backups_[broker];
  std::erase_if(files, [&](const auto& file) {
    if (!matches(what.file, real_path(file.first))) return true;
    if (what.what != deed::revert_file)
      return what.what != deed::delete_file && file.second.bytes.empty();
    const auto old = backup.find(file.first);
    return old == backup.end() || old->second.bytes == file.second.bytes;
  });
  if (what.file.ends_with('*') && !files.empty())
    files = {*std::next(files.begin(), static_cast<std::ptrdiff_t>(random() % files.size()))};
  std::vector<std::string> paths;
  for (auto& [path, content] : files) {
    paths.push_back(real_path(path));
    originals_[broker].try_emplace(path, content);
    if (what.what == deed::delete_file) {
      erase(broker, path);
      continue;
    }
    if (what.what == deed::revert_file)
      content = backup.at(path);
    else
      content.bytes.resize(what.what == deed::empty_file ? 0 : random() % content.bytes.size());
    put(broker, path, content);
  }
  return paths;
}

bool store_steps::put_back(const std::string& broker, const std::string& error) {
  auto& damaged = originals_[broker];
  const auto is_named = [&](const auto& file) { return names_file(error, real_path(file.first)); };
  for (const auto& file : damaged)
    if (is_named(file)) put(broker, file.first, file.second);
  return std::erase_if(damaged, is_named) > 0;
}

} // namespace cafmq::scenario
