#include "runtime/backup/backup_catalog.hpp"

#include <algorithm>
#include <cassert>
#include <mutex>
#include <span>
#include <sstream>

#include "messages/errors.hpp"
#include "runtime/backup/write_token.hpp"

namespace cafmq::backup {

namespace {

/// Enough for a store of 60 TB.
constexpr std::int64_t index_bytes_max = 256LL * 1024 * 1024;

/// Names the last backups, one per line, for a location whose listing may lack them.
constexpr const char* recent_object = "recent-backups";
constexpr std::size_t recent_count_max = 100;
constexpr std::int64_t recent_bytes_max = 64 * recent_count_max;

std::uint64_t chunk_hash(const std::string& object, std::int64_t bytes) {
  return std::hash<std::string>{}(object + " " + std::to_string(bytes));
}

std::string index_object(const std::string& name) {
  return std::string{indexes_folder} + "/" + name;
}

caf::error chunk_fault(const object_location& location, const named_backup& backup,
                       const indexed_file& file, const chunk& one, const char* what) {
  return make_error(errc::store_corrupt, "backup " + backup.name + " cannot restore " + file.path
                                           + ": " + location.description() + "/"
                                           + chunk_object(file.path, one) + " " + what);
}

caf::error no_backup(object_location& location) {
  bool has_chunks = false;
  const auto listed =
    location.list(chunks_folder, [&](const std::string&, std::int64_t) { has_chunks = true; });
  if (!listed) return listed.error();
  if (!has_chunks)
    return make_error(errc::message_not_found, "there is no backup in " + location.description());
  return make_error(errc::store_corrupt, "the backup in " + location.description()
                                           + " is incomplete: it has chunks but no index in "
                                           + indexes_folder
                                           + "/. Run cafmq backup create again to complete it");
}

caf::expected<void> add_unlisted(object_location& location, std::vector<std::string>& names) {
  const auto is_archived = [](const auto& read) {
    return !read && code_of(read.error()) == errc::not_supported;
  };
  std::string text;
  const auto found = location.get(recent_object, recent_bytes_max, text);
  if (!found && !is_archived(found)) return found.error();
  std::istringstream lines{found && *found ? text : ""};
  for (std::string name; std::getline(lines, name);) {
    if (!backup_number(name) || std::ranges::count(names, name) > 0) continue;
    const auto exists = location.get(index_object(name), 0, text);
    if (!exists && !is_archived(exists)) return exists.error();
    if (!exists || *exists) names.push_back(name);
  }
  return caf::unit;
}

bool is_earlier(const std::string& a, const std::string& b) {
  return std::pair{backup_number(a), a} < std::pair{backup_number(b), b};
}

/// False: the object stays, because another command has taken the token.
caf::expected<bool> remove_if_held(object_location& location, const write_token& token,
                                   const std::string& object) {
  auto is_held = token.is_held();
  if (!is_held || !*is_held) return is_held;
  if (auto removed = location.remove(object); !removed) return removed.error();
  return true;
}

caf::expected<void> remove_unused_chunks(object_location& location, const write_token& token,
                                         const chunk_set& used, pruned_backups& pruned) {
  std::vector<std::string> unused;
  std::vector<std::int64_t> sizes;
  auto listed = location.list(chunks_folder, [&](const auto& object, std::int64_t bytes) {
    if (!is_chunk_object(object) || used.contains(object, bytes)) return;
    unused.push_back(object);
    sizes.push_back(bytes);
  });
  if (!listed || unused.empty()) return listed;
  if (auto announced = token.announce_deletion(unused); !announced) return announced;
  for (std::size_t i = 0; i < unused.size() && !pruned.has_yielded; ++i) {
    const auto removed = remove_if_held(location, token, unused[i]);
    if (!removed) return removed.error();
    pruned.has_yielded = !*removed;
    if (*removed) pruned.bytes += sizes[i];
  }
  return token.end_deletion();
}

} // namespace

caf::expected<std::vector<std::string>> backup_names(object_location& location) {
  std::vector<std::string> names;
  const auto listed = location.list(indexes_folder, [&](const std::string& object, std::int64_t) {
    if (auto name = object.substr(object.find('/') + 1); backup_number(name))
      names.push_back(std::move(name));
  });
  if (!listed) return listed.error();
  if (location.may_list_late())
    if (auto added = add_unlisted(location, names); !added) return added.error();
  std::sort(names.begin(), names.end(), is_earlier);
  return names;
}

caf::expected<void> save_backup(object_location& location, const named_backup& backup,
                                const std::vector<std::string>& earlier) {
  if (location.may_list_late()) {
    std::string recent;
    for (const auto& name : std::span{earlier}.last(std::min(earlier.size(), recent_count_max)))
      recent += name + "\n";
    if (auto written = location.put(recent_object, recent + backup.name + "\n"); !written)
      return written;
  }
  const auto text = write_index(backup.index);
  if (auto written = location.put(index_object(backup.name), text); !written) return written;
  if (auto synced = location.sync(); !synced) return synced;
  std::string stored;
  const auto found = location.get(index_object(backup.name), std::ssize(text), stored);
  if (!found) return found.error();
  if (*found && stored == text) return caf::unit;
  return make_error(errc::io_error,
                    "backup " + backup.name + " is not complete: " + location.description()
                      + " does not return the index that it has accepted; run the command again");
}

caf::expected<void> withdraw_backup(object_location& location, const std::string& name) {
  return location.remove(index_object(name));
}

caf::expected<named_backup> load_backup(object_location& location, const std::string& name) {
  if (name.empty()) {
    const auto names = backup_names(location);
    if (!names) return names.error();
    if (names->empty()) return no_backup(location);
    return load_backup(location, names->back());
  }
  std::string text;
  const auto found =
    backup_number(name) ? location.get(index_object(name), index_bytes_max, text) : false;
  if (!found) return found.error();
  if (!*found)
    return make_error(errc::message_not_found, "there is no backup " + name + " in "
                                                 + location.description()
                                                 + "; see cafmq backup list");
  auto index = read_index(text);
  if (!index)
    return make_error(errc::store_corrupt, "backup " + name + " cannot be used: its index "
                                             + location.description() + "/" + index_object(name)
                                             + " is corrupt, or is from a later release");
  return named_backup{name, std::move(*index)};
}

caf::expected<chunk_set> chunk_set::stored_in(object_location& location) {
  chunk_set found;
  const auto listed =
    location.list_readable(chunks_folder, [&](const auto& object, std::int64_t bytes) {
      found.sorted_hashes_.push_back(chunk_hash(object, bytes));
    });
  if (!listed) return listed.error();
  std::sort(found.sorted_hashes_.begin(), found.sorted_hashes_.end());
  return found;
}

void chunk_set::add(const std::vector<indexed_file>& files) {
  auto& hashes = sorted_hashes_;
  for (const auto& file : files)
    for (const auto& one : file.chunks)
      hashes.push_back(chunk_hash(chunk_object(file.path, one), one.bytes));
  std::sort(hashes.begin(), hashes.end());
  hashes.erase(std::unique(hashes.begin(), hashes.end()), hashes.end());
}

bool chunk_set::contains(const std::string& object, std::int64_t bytes) const {
  return std::binary_search(sorted_hashes_.begin(), sorted_hashes_.end(),
                            chunk_hash(object, bytes));
}

caf::expected<void> check_complete(object_location& location, const named_backup& backup) {
  const auto stored = chunk_set::stored_in(location);
  if (!stored) return stored.error();
  const auto check = [&](chunk_number number, std::string& buffer) -> caf::expected<void> {
    const auto& file = backup.index.files[number.file];
    const auto& one = file.chunks[number.chunk];
    if (stored->contains(chunk_object(file.path, one), one.bytes)) return caf::unit;
    if (location.may_list_late()) return fetch_chunk(location, backup, number, buffer);
    return chunk_fault(location, backup, file, one, "is missing or has the wrong size");
  };
  return for_each_chunk(backup.index.files, check, {});
}

caf::expected<void> fetch_chunk(object_location& location, const named_backup& backup,
                                chunk_number number, std::string& out) {
  const auto& file = backup.index.files[number.file];
  const auto& one = file.chunks[number.chunk];
  const auto found = location.get(chunk_object(file.path, one), one.bytes, out);
  if (!found) return found.error();
  if (!*found) return chunk_fault(location, backup, file, one, "is missing");
  if (std::ssize(out) != one.bytes)
    return chunk_fault(location, backup, file, one, "has the wrong size");
  if (checksum(out) != one.crc)
    return chunk_fault(location, backup, file, one, "has the wrong checksum");
  return caf::unit;
}

caf::expected<std::vector<std::string>> verify_backup(object_location& location,
                                                      const named_backup& backup,
                                                      const progress_callback& progress) {
  std::mutex mutex;
  std::vector<std::string> faults;
  const auto check = [&](chunk_number number, std::string& buffer) -> caf::expected<void> {
    auto fetched = fetch_chunk(location, backup, number, buffer);
    if (fetched || code_of(fetched.error()) != errc::store_corrupt) return fetched;
    const std::lock_guard lock{mutex};
    faults.push_back(sentence(fetched.error()));
    return caf::unit;
  };
  if (auto done = for_each_chunk(backup.index.files, check, progress); !done) return done.error();
  std::sort(faults.begin(), faults.end());
  return faults;
}

caf::expected<pruned_backups> prune_backups(object_location& location, std::int64_t keep,
                                            const std::string& newest,
                                            const std::vector<std::string>* removable) {
  assert(keep > 0);
  if (auto begun = location.begin_writing(); !begun) return begun.error();
  const auto token = write_token::take(location);
  if (!token) return token.error();
  const auto names = backup_names(location);
  if (!names) return names.error();
  auto old = *names;
  if (!newest.empty() && std::ranges::count(old, newest) == 0)
    old.insert(std::ranges::upper_bound(old, newest, is_earlier), newest);
  chunk_set used;
  // Of two commands, only the later may remove the other's backup.
  for (; !old.empty() && (keep > 0 || (!newest.empty() && !is_earlier(old.back(), newest)));
       old.pop_back()) {
    const auto kept = load_backup(location, old.back());
    // A listing may still have an index that was removed.
    if (!kept && code_of(kept.error()) == errc::message_not_found && old.back() != newest) continue;
    if (!kept) return kept.error();
    used.add(kept->index.files);
    --keep;
  }
  const auto unplanned = std::ranges::stable_partition(old, [&](const std::string& name) {
    return removable == nullptr || std::ranges::count(*removable, name) > 0;
  });
  for (const auto& name : unplanned) {
    const auto kept = load_backup(location, name);
    if (!kept && code_of(kept.error()) != errc::message_not_found) return kept.error();
    if (kept) used.add(kept->index.files);
  }
  old.erase(unplanned.begin(), unplanned.end());
  // Indexes first, so that an interruption leaves no backup without its chunks.
  pruned_backups pruned;
  for (const auto& name : old) {
    const auto removed = remove_if_held(location, *token, index_object(name));
    if (!removed) return removed.error();
    if (!*removed) return pruned_backups{pruned.backups, 0, true};
    ++pruned.backups;
  }
  if (auto synced = location.sync(); !synced) return synced.error();
  if (auto done = remove_unused_chunks(location, *token, used, pruned); !done) return done.error();
  return pruned;
}

} // namespace cafmq::backup
