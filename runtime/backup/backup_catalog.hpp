#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/backup/backup_index.hpp"
#include "runtime/backup/chunk_workers.hpp"
#include "runtime/backup/object_location.hpp"

namespace cafmq::backup {

// The backups of a location: finding, checking and pruning them.

struct named_backup {
  std::string name;
  backup_index index;
};

/// The names of the backups, oldest first.
caf::expected<std::vector<std::string>> backup_names(object_location& location);

/// Writes the index, which completes a backup, and reads it back. `earlier`: its `backup_names`.
caf::expected<void> save_backup(object_location& location, const named_backup& backup,
                                const std::vector<std::string>& earlier);

/// Removes the index of a backup that has turned out to be incomplete.
caf::expected<void> withdraw_backup(object_location& location, const std::string& name);

/// The newest backup if `name` is empty. An older one never replaces a damaged one silently.
/// Errors: message_not_found, store_corrupt, io_error.
caf::expected<named_backup> load_backup(object_location& location, const std::string& name);

/// Chunks by name and size, in eight bytes each.
class chunk_set {
public:
  /// The chunks that the location lists, without archived ones.
  static caf::expected<chunk_set> stored_in(object_location& location);

  void add(const std::vector<indexed_file>& files);
  bool contains(const std::string& object, std::int64_t bytes) const;

private:
  std::vector<std::uint64_t> sorted_hashes_;
};

/// Checks that each chunk can be read: by a listing, or else by reading it. Errors: store_corrupt,
/// with names; not_supported; io_error.
caf::expected<void> check_complete(object_location& location, const named_backup& backup);

/// Reads a chunk and checks it. Errors: store_corrupt, with names; io_error.
caf::expected<void> fetch_chunk(object_location& location, const named_backup& backup,
                                chunk_number number, std::string& out);

/// Reads all of a backup. Returns a sentence for each chunk that is missing or damaged.
caf::expected<std::vector<std::string>> verify_backup(object_location& location,
                                                      const named_backup& backup,
                                                      const progress_callback& progress);

struct pruned_backups {
  std::int64_t backups = 0;
  std::int64_t bytes = 0;
  bool has_yielded = false; ///< it has stopped early, because another command completes a backup
};

/// Removes all but the newest `keep` backups, and then the chunks that none of these uses. It
/// removes nothing if the index of one of these is damaged (store_corrupt). `newest` stays even if
/// the location does not show it yet, and so do later ones. With `removable`, only
/// those backups are removed. Pre: `keep` > 0.
caf::expected<pruned_backups> prune_backups(object_location& location, std::int64_t keep,
                                            const std::string& newest = {},
                                            const std::vector<std::string>* removable = nullptr);

} // namespace cafmq::backup
