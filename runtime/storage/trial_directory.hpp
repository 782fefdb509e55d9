#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "runtime/storage/file_directory.hpp"

namespace cafmq {

/// Whether this process could create files in `folder`, which need not exist. Error: io_error.
caf::error check_writable_folder(const std::string& folder);

struct trial_options {
  /// Where the start will link `commitlog` to; empty: nowhere.
  std::string commit_log_directory{};
  /// False: it is enough that the files can be read.
  bool checks_write_access = true;
  /// Further writes fail.
  std::int64_t written_bytes_max = std::int64_t{256} << 20;
};

/// A store on a disk whose changes stay in memory, so that the code of a start can be tried on it.
/// It takes no lock, and changes nothing on the disk. One thread may use it.
class trial_directory : public store_directory {
public:
  explicit trial_directory(const std::string& root, trial_options options = {});

  /// Whether a running broker or controller has locked the store.
  bool is_in_use() const;
  /// Whether a write has failed only because of `written_bytes_max`.
  bool is_exhausted() const { return *bytes_left_ < 0; }

  std::string description() const override { return disk_.description(); }
  caf::expected<store_file_ptr> create(const std::string& path, std::int64_t size,
                                       naming name = naming::now) override;
  caf::expected<store_file_ptr> open(const std::string& path) override;
  caf::expected<void> sync(const std::vector<std::string>&) override { return caf::unit; }
  caf::expected<void> remove(const std::string& path) override;
  caf::expected<std::vector<listed_file>> files(const std::string& folder) const override;
  caf::expected<std::vector<std::string>> folders(const std::string& folder) const override;
  caf::expected<std::optional<std::string>> read_small(const std::string& path) const override;
  caf::expected<void> write_small(const std::string& path, const std::string& text) override;
  /// Fails only where this process could not create or open the lock file.
  caf::expected<void> lock() override;
  int used_percent() const override { return disk_.used_percent(); }

private:
  class trial_file;

  std::string on_disk(const std::string& path) const;
  bool is_removed(const std::string& path) const;
  caf::error check_folder_of(const std::string& path) const;

  const file_directory disk_;
  const trial_options options_;
  /// All that were opened or created: a second user must see the changes of the first.
  std::map<std::string, std::shared_ptr<trial_file>> files_;
  std::set<std::string> removed_;
  std::shared_ptr<std::int64_t> bytes_left_;
};

} // namespace cafmq
