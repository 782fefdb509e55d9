#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "actors/support/ports.hpp"

namespace cafmq::simulation {

/// A disk that fails on command: it forgets what was not synced, tears writes, fills up, refuses
/// writes and syncs (what a refused sync should have stored is not stored by the next one either),
/// flips bits. Deterministic; used by one thread.
class faulty_directory : public store_directory {
public:
  /// A moment in the disk's work on a file.
  enum class moment { before_write, after_write, after_sync };

  /// What goes wrong from now on.
  struct faults {
    std::int64_t bytes_left = -1; ///< the disk is full after so many more; the write that exceeds
                                  ///< it is torn there; -1: never
    std::string refused_below;    ///< writes to files whose path begins so fail; empty: none does
    bool syncs_fail = false;
    std::string syncs_fail_below; ///< the same for files whose path begins so; empty: for none
    bool maps_fail = false;
    std::string removals_fail_below; ///< of files whose path begins so; empty: none fails
    int used_percent = 0;
    std::function<void()> on_sync;  ///< called in each sync, for a disk that takes its time
    std::function<void()> on_read;  ///< the same whenever somebody looks into a file
    std::function<void()> on_write; ///< the same in each write, sync, creation and removal
    /// Called at each moment, for a process that dies there.
    std::function<void(moment, const std::string& path)> on_work;
    std::function<void(const std::string& path)> on_remove; ///< before a file or folder is removed
    bool is_deaf = false; ///< the process has died: what it still writes or syncs has no effect
  };

  faults now;
  wall_clock clock;          ///< dates files; null: they are from 1970
  std::string serial_number; ///< its fingerprint; a disk that replaces it has another one

  /// The power fails: every file is as its last successful sync left it, and so are those that were
  /// only created; those whose names were to be synced later are gone.
  void lose_unsynced();
  /// As real disks do it: of what was written since, they have those sectors already for which
  /// `keeps` is true.
  void lose_unsynced(const std::function<bool()>& keeps);
  /// Everything from `at` of the file on is cut, as if it had never been written.
  void cut(const std::string& path, std::int64_t at);
  void flip_bit(const std::string& path, std::int64_t at, int bit);
  /// A file as a backup holds it.
  struct file_copy {
    std::vector<std::uint8_t> bytes;
    wall_time_ms modified_at = 0;
  };
  std::map<std::string, file_copy> copy_files() const;
  /// Replaces or adds a file, whatever the faults are.
  void put(const std::string& path, const file_copy& content);
  /// Deletes a file, whatever the faults are, and without calling `on_remove`.
  void erase(const std::string& path) { files_.erase(path); }
  std::int64_t syncs() const { return syncs_; }

  std::string description() const override { return "a faulty disk"; }
  caf::expected<store_file_ptr> create(const std::string& path, std::int64_t size,
                                       naming name = naming::now) override;
  caf::expected<store_file_ptr> open(const std::string& path) override;
  caf::expected<void> sync(const std::vector<std::string>& paths) override;
  caf::expected<void> remove(const std::string& path) override;
  caf::expected<std::vector<listed_file>> files(const std::string& folder) const override;
  caf::expected<std::vector<std::string>> folders(const std::string& folder) const override;
  caf::expected<std::optional<std::string>> read_small(const std::string& path) const override;
  caf::expected<void> write_small(const std::string& path, const std::string& text) override;
  caf::expected<void> lock() override { return caf::unit; }
  std::string fingerprint() const override { return serial_number; }
  int used_percent() const override { return now.used_percent; }

private:
  class disk_file;
  class handle;
  friend class disk_file;

  void tell(moment what, const std::string& path) const {
    if (now.on_work && !now.is_deaf) now.on_work(what, path);
  }
  void tell_write() const {
    if (now.on_write && !now.is_deaf) now.on_write();
  }
  bool refuses(const std::string& path) const {
    return !now.refused_below.empty() && path.starts_with(now.refused_below);
  }
  bool refuses_sync(const std::string& path) const {
    return now.syncs_fail
           || (!now.syncs_fail_below.empty() && path.starts_with(now.syncs_fail_below));
  }

  std::map<std::string, std::shared_ptr<disk_file>> files_;
  std::set<std::string> unnamed_; // files whose names are not on the disk yet
  std::int64_t syncs_ = 0;
};

} // namespace cafmq::simulation
