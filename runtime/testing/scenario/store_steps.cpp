#include "runtime/testing/scenario/store_steps.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::scenario {

namespace {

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

/// In the first digit of a JSON number if there is one, because the file then stays readable.
void flip_two_bits(std::vector<std::uint8_t>& content, const random_source& random) {
  std::vector<std::size_t> digits;
  for (std::size_t at = 1; at < content.size(); ++at)
    if (content[at - 1] == ':' && content[at] >= '1' && content[at] <= '3') digits.push_back(at);
  auto& byte =
    content[digits.empty() ? random() % content.size() : digits[random() % digits.size()]];
  byte = static_cast<std::uint8_t>(byte ^ 6);
}

} // namespace

void store_steps::back_up(const std::string& node) { backups_[node] = files_.copy_of(node); }

void store_steps::restore(const std::string& node) {
  files_.wipe(node);
  for (const auto& [path, content] : backups_[node])
    files_.put(node, path, content);
  forget_damage(node);
}

void store_steps::roll_back(const std::string& broker) {
  const auto& backup = backups_[broker];
  for (const auto& [path, content] : files_.copy_of(broker))
    if (!backup.contains(path)) files_.erase(broker, path);
  for (const auto& [path, content] : backup)
    files_.put(broker, path, content);
  forget_damage(broker);
}

std::vector<std::string> store_steps::damage(const step& what, const std::string& broker,
                                             const random_source& random) {
  auto files = files_.copy_of(broker);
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
      files_.erase(broker, path);
      continue;
    }
    if (what.what == deed::revert_file)
      content = backup.at(path);
    else if (what.what == deed::corrupt_file)
      flip_two_bits(content.bytes, random);
    else
      content.bytes.resize(what.what == deed::empty_file ? 0 : random() % content.bytes.size());
    files_.put(broker, path, content);
  }
  return paths;
}

bool store_steps::put_back(const std::string& broker, const std::string& error) {
  auto& damaged = originals_[broker];
  const auto is_named = [&](const auto& file) { return names_file(error, real_path(file.first)); };
  for (const auto& file : damaged)
    if (is_named(file)) files_.put(broker, file.first, file.second);
  return std::erase_if(damaged, is_named) > 0;
}

} // namespace cafmq::scenario
