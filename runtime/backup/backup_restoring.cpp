#include "runtime/backup/backup_restoring.hpp"

#include <atomic>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/broker/metadata_store/settings_actor.hpp"
#include "actors/broker/store/recovery/store_manifest.hpp"
#include "config/settings_overlay.hpp"
#include "runtime/backup/open_file.hpp"
#include "runtime/storage/file_directory.hpp"

// The first file of a restore is a manifest that no log can satisfy, so a broker refuses to start.
// The last step renames the backup's own manifest over it.

namespace cafmq::backup {

namespace {

constexpr std::string_view unfinished_mark = "unfinished restore of ";
constexpr const char* staged_manifest_path = "manifest.restored";

store_manifest unfinished_manifest(const named_backup& backup) {
  store_manifest manifest;
  manifest.begin = backup.index.log_begin;
  manifest.fingerprint =
    std::string{unfinished_mark} + backup.name + " of " + backup.index.store_id;
  manifest.synced.last_record = backup.index.log_end;
  manifest.synced.end = {INT64_MAX};
  return manifest;
}

/// A file in the folder that a restore cannot have left before its manifest; empty if there is
/// none. Empty folders are allowed, because the commit log may be a link to another disk.
caf::expected<std::string> find_foreign_file(const std::string& root) {
  namespace fs = std::filesystem;
  std::error_code problem;
  if (!fs::exists(root, problem) && !problem) return std::string{};
  fs::recursive_directory_iterator one{root, fs::directory_options::follow_directory_symlink,
                                       problem};
  for (; !problem && one != fs::recursive_directory_iterator{}; one.increment(problem)) {
    const auto name = one->path().filename();
    if (name == "lost+found") one.disable_recursion_pending();
    const bool is_own = one.depth() == 0 && (name == "lock" || name == "manifest.tmp");
    if (std::error_code unknown; !is_own && !one->is_directory(unknown))
      return one->path().string();
  }
  if (problem) return make_error(errc::io_error, "cannot list " + root + ": " + problem.message());
  return std::string{};
}

caf::expected<void> check_restorable(const file_directory& store, const named_backup& backup) {
  const auto root = store.description();
  const auto found = find_foreign_file(root);
  if (!found) return found.error();
  if (found->empty()) return caf::unit;
  const auto text = store.read_small(manifest_path);
  if (!text) return text.error();
  const auto manifest = read_manifest(text->value_or("")).value_or(store_manifest{});
  if (manifest == unfinished_manifest(backup)) return caf::unit;
  if (!manifest.fingerprint.starts_with(unfinished_mark))
    return make_error(
      errc::invalid_parameter,
      root + " is not empty: it holds " + *found
        + ". A restore never overwrites; move the directory aside, or specify another");
  return make_error(errc::invalid_parameter,
                    root + " holds an " + manifest.fingerprint
                      + "; continue that with --backup, or empty the directory");
}

std::string place_of(const std::string& root, const indexed_file& file) {
  return root + "/" + (file.path == manifest_path ? staged_manifest_path : file.path);
}

caf::expected<void> create_files(const std::string& root, const backup_index& index) {
  std::set<std::string> folders;
  for (const auto& file : index.files) {
    const auto place = place_of(root, file);
    if (const auto folder = place.substr(0, place.rfind('/')); folders.insert(folder).second)
      if (auto made = make_folders(folder); !made) return made;
    const auto opened = open_file::open(place, O_WRONLY | O_CREAT);
    if (!opened) return opened.error();
    if (::ftruncate(opened->descriptor(), file.size) != 0) return system_failure("create", place);
    if (file.chunks.empty())
      if (auto synced = opened->sync(); !synced) return synced;
  }
  for (const auto& folder : folders)
    if (auto synced = sync_names(folder); !synced) return synced;
  return caf::unit;
}

/// Root restores a store, and then gives it to the service's user, who must be able to pass the new
/// folders above it. They cannot be listed.
caf::expected<void> make_store_root(const std::string& root) {
  namespace fs = std::filesystem;
  std::error_code unknown; // make_folders reports the cause
  std::vector<fs::path> missing;
  for (auto above =
         fs::absolute(root + "/", unknown).lexically_normal().parent_path().parent_path();
       above.has_relative_path() && !fs::exists(above, unknown); above = above.parent_path())
    missing.push_back(above);
  if (auto made = make_folders(root); !made || ::geteuid() != 0) return made;
  for (const auto& folder : missing)
    if (::chmod(folder.c_str(), S_IRWXU | S_IXGRP | S_IXOTH) != 0)
      return system_failure("set the mode of", folder);
  return caf::unit;
}

/// Whether an earlier restore has written the chunk.
bool has_chunk(const open_file& file, const chunk& one, std::string& buffer) {
  const auto first_written = ::lseek(file.descriptor(), one.offset, SEEK_DATA);
  return first_written >= 0 && first_written < one.end() && file.read(one.offset, one.bytes, buffer)
         && checksum(buffer) == one.crc;
}

/// As settings, these times also reach the replicas that copy the restored store.
caf::expected<void> note_restore(file_directory& store, wall_time_ms backup, wall_time_ms now) {
  const auto path = std::string{"config/"} + changed_settings_file;
  const auto text = store.read_small(path);
  if (!text) return text.error();
  auto entries = settings_overlay::read(text->value_or("{}"));
  if (!entries) return caf::unit; // the broker refuses to start, and says what to do
  (*entries)["store.restoredAt"] = {std::to_string(now), "0"};
  // A store that is restored again has not aged as its store times say.
  entries->try_emplace("store.restoredFrom", settings_overlay::entry{std::to_string(backup), "0"});
  return store.write_small(path, settings_overlay::write(*entries));
}

} // namespace

caf::expected<void> check_restore(object_location& location, const named_backup& backup,
                                  const std::string& root) {
  if (auto usable = check_restorable(file_directory{root}, backup); !usable) return usable;
  return check_complete(location, backup);
}

caf::expected<std::int64_t> restore_backup(object_location& location, const named_backup& backup,
                                           const std::string& root,
                                           const progress_callback& progress,
                                           const std::function<wall_time_ms()>& clock) {
  file_directory store{root};
  // The lock is a file, so the first check comes before it.
  auto done = check_restore(location, backup, root);
  if (done) done = make_store_root(root);
  if (done) done = store.lock();
  if (done) done = check_restorable(store, backup);
  if (done) done = store.write_small(manifest_path, write_manifest(unfinished_manifest(backup)));
  if (done) done = create_files(root, backup.index);
  std::atomic<std::int64_t> fetched = 0;
  const auto restore_one = [&](chunk_number number, std::string& buffer) -> caf::expected<void> {
    const auto& file = backup.index.files[number.file];
    const auto& one = file.chunks[number.chunk];
    const auto opened = open_file::open(place_of(root, file), O_RDWR);
    if (!opened) return opened.error();
    if (!has_chunk(*opened, one, buffer)) {
      if (auto read = fetch_chunk(location, backup, number, buffer); !read) return read;
      if (auto written = opened->write(one.offset, buffer); !written) return written;
      fetched += one.bytes;
    }
    return opened->sync();
  };
  if (done) done = for_each_chunk(backup.index.files, restore_one, progress);
  if (done && clock) done = note_restore(store, backup.index.begun, clock());
  if (!done) return done.error();
  const auto manifest = root + "/" + manifest_path;
  if (::rename((root + "/" + staged_manifest_path).c_str(), manifest.c_str()) != 0)
    return system_failure("replace", manifest);
  if (auto synced = sync_names(root); !synced) return synced.error();
  return fetched.load();
}

} // namespace cafmq::backup
