#include "runtime/tier/folder_backend.hpp"

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <random>
#include <unistd.h>

#include "runtime/backup/open_file.hpp"

namespace cafmq {

namespace {

namespace fs = std::filesystem;
using backup::open_file;

/// The sync drops the file from the page cache, so the comparison reads the volume.
caf::expected<void> write_verified(const std::string& path, std::string_view contents) {
  constexpr std::size_t part_bytes = std::size_t{1} << 20;
  const auto file = open_file::open(path, O_RDWR | O_CREAT | O_EXCL);
  if (!file) return file.error();
  auto done = file->write(0, contents);
  if (done) done = file->sync();
  std::string part;
  for (std::size_t at = 0; done && at < contents.size(); at += part_bytes) {
    done = file->read(static_cast<std::int64_t>(at), part_bytes, part);
    if (done && part != contents.substr(at, part_bytes))
      return make_error(errc::io_error, path + " differs from what was written");
  }
  if (!done) return done;
  return file->sync();
}

class folder_backend : public tier_backend {
public:
  explicit folder_backend(std::string root) : root_(fs::path{std::move(root)}.lexically_normal()) {}

  caf::expected<void> put(const std::string& name, std::string_view contents) override {
    if (auto missing = check_root()) return missing;
    const auto path = root_ / name;
    for (const auto& folder : {uploads(), path.parent_path()})
      if (auto made = backup::make_folders(folder, 0700); !made) return made;
    remove_abandoned_uploads();
    std::random_device random;
    const auto upload = uploads() / (std::to_string(random()) + "-" + std::to_string(random()));
    auto done = write_verified(upload, contents);
    if (done && ::rename(upload.c_str(), path.c_str()) != 0)
      done = backup::system_failure("create", path);
    if (done) return backup::sync_names(path.parent_path());
    static_cast<void>(::unlink(upload.c_str()));
    return done;
  }

  caf::expected<bool> get(const std::string& name, std::int64_t at, std::int64_t bytes,
                          std::string& out) override {
    const std::string path = root_ / name;
    const auto file = open_file::open_if_present(path, O_RDONLY);
    if (!file) return file.error();
    if (!file->exists()) {
      if (auto missing = check_root()) return missing;
      return false;
    }
    if (const auto done = file->read(at, bytes, out); !done) return done.error();
    if (std::ssize(out) != bytes) return make_error(errc::store_corrupt, path + " is truncated");
    return true;
  }

  caf::expected<listing> list(const std::string& folder) override {
    listing found;
    std::error_code problem;
    for (fs::recursive_directory_iterator one{root_ / folder, problem}, end; !problem && one != end;
         one.increment(problem)) {
      const auto bytes = static_cast<std::int64_t>(one->file_size(problem));
      if (!problem)
        found.push_back({one->path().lexically_relative(root_).string(), bytes});
      else if (problem != std::errc::no_such_file_or_directory
               && problem != std::errc::is_a_directory && problem != std::errc::not_supported)
        break;
    }
    if (auto missing = check_root(errc::message_not_found)) return missing;
    if (!problem || problem == std::errc::no_such_file_or_directory) return found;
    return make_error(errc::io_error,
                      "cannot list " + (root_ / folder).string() + ": " + problem.message());
  }

  caf::expected<void> remove(const std::string& name) override {
    const auto path = root_ / name;
    if (::unlink(path.c_str()) != 0 && errno != ENOENT)
      return backup::system_failure("remove", path);
    if (auto missing = check_root()) return missing;
    return caf::unit;
  }

  caf::expected<void> prepare() override { return backup::make_folders(root_, 0700); }

private:
  fs::path uploads() const { return root_ / "uploads"; }

  caf::error check_root(errc if_missing = errc::io_error) const {
    std::error_code problem;
    if (fs::is_directory(root_, problem)) return {};
    if (problem && problem != std::errc::no_such_file_or_directory)
      return make_error(errc::io_error, "cannot use " + root_.string() + ": " + problem.message());
    return make_error(if_missing, "the folder " + root_.string() + " is missing; mount its volume");
  }

  /// A killed process leaves its upload behind. Removing a live one only makes it fail.
  void remove_abandoned_uploads() const {
    const auto limit = fs::file_time_type::clock::now() - std::chrono::hours{1};
    std::error_code problem;
    for (fs::directory_iterator one{uploads(), problem}, end; !problem && one != end;
         one.increment(problem))
      if (one->last_write_time(problem) < limit) fs::remove(one->path(), problem);
  }

  fs::path root_;
};

} // namespace

std::shared_ptr<tier_backend> make_folder_backend(std::string root) {
  return std::make_shared<folder_backend>(std::move(root));
}

} // namespace cafmq
