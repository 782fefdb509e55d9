#include "runtime/storage/metadata_directory.hpp"

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <memory>
#include <sys/stat.h>
#include <unistd.h>

#include "messages/errors.hpp"
#include "runtime/storage/disk_reserve.hpp"
#include "runtime/system/private_files.hpp"

namespace cafmq {

namespace {

class descriptor {
public:
  explicit descriptor(int fd) : fd_(fd) {}
  descriptor(const descriptor&) = delete;
  ~descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  operator int() const { return fd_; }

private:
  int fd_;
};

caf::error refused(const std::string& path, const char* what) {
  return make_error(errc::io_error, path + " cannot be " + what + ": " + std::strerror(errno));
}

/// Creates or overwrites; on disk when it returns. `reserve` may be null.
caf::expected<void> write_synced(const std::string& path, std::string_view text,
                                 disk_reserve* reserve = nullptr) {
  const auto makes_room = [&] {
    return errno == ENOSPC && reserve != nullptr && reserve->release();
  };
  const auto create = [&] {
    return ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, private_file_mode);
  };
  const int first = create();
  const descriptor file{first < 0 && makes_room() ? create() : first};
  if (file < 0) return refused(path, "created");
  give_to_folder_owner(file, std::filesystem::path{path}.parent_path());
  while (!text.empty()) {
    const auto written = ::write(file, text.data(), text.size());
    if (written < 0 && (errno == EINTR || makes_room())) continue;
    if (written < 0) return refused(path, "written");
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  if (::fsync(file) != 0) return refused(path, "synced");
  return caf::unit;
}

/// Makes renames in a directory durable.
caf::expected<void> sync_directory(const std::string& path) {
  const descriptor directory{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (directory < 0 || ::fsync(directory) != 0) return refused(path, "synced");
  return caf::unit;
}

caf::expected<void> create_folder(const std::string& path) {
  const auto problem = create_private_folders(path);
  if (!problem) return caf::unit;
  return make_error(errc::io_error, path + " cannot be created: " + problem.message());
}

} // namespace

caf::expected<std::optional<std::string>> read_whole_file(const std::string& path) {
  const descriptor file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (file < 0 && errno == ENOENT) return std::optional<std::string>{};
  if (file < 0) return refused(path, "opened");
  std::string text;
  char buffer[64 * 1024];
  while (true) {
    const auto got = ::read(file, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return refused(path, "read");
    if (got == 0) return std::optional<std::string>{std::move(text)};
    text.append(buffer, static_cast<std::size_t>(got));
  }
}

caf::expected<std::optional<secret_file>> read_secret_file(const std::string& path,
                                                           file_repair repair) {
  if (repair == file_repair::allowed)
    for (const auto* suffix : {"", ".bak", ".tmp"}) // it fails for a missing or a foreign file
      static_cast<void>(::chmod((path + suffix).c_str(), private_file_mode));
  for (const auto& name : {path, path + ".bak"}) {
    auto found = read_whole_file(name);
    if (!found) return found.error();
    auto& text = *found;
    if (!text) continue;
    struct stat facts {};
    if (::stat(name.c_str(), &facts) != 0) return refused(name, "examined");
    return std::optional{secret_file{std::move(*text), wall_time_ms{facts.st_mtime} * 1'000}};
  }
  return std::optional<secret_file>{};
}

caf::expected<void> replace_secret_file(const std::string& path, const std::string& text) {
  const auto directory = std::filesystem::path{path}.parent_path().string();
  if (auto made = create_folder(directory); !made) return made;
  const auto fresh = path + ".tmp";
  static_cast<void>(::unlink(fresh.c_str())); // an old one would keep its mode
  if (auto written = write_synced(fresh, text); !written) return written;
  if (::rename(fresh.c_str(), path.c_str()) != 0) return refused(path, "replaced");
  auto synced = sync_directory(directory);
  if (synced) static_cast<void>(::unlink((path + ".bak").c_str()));
  return synced;
}

namespace {

metadata_files files_on_disk(const std::string& directory,
                             const std::shared_ptr<disk_reserve>& reserve) {
  metadata_files files;
  files.read = [directory](const std::string& name) {
    return read_whole_file(directory + "/" + name);
  };
  files.replace = [directory, reserve](const std::string& name,
                                       const std::string& text) -> caf::expected<void> {
    if (auto made = create_folder(directory); !made) return made;
    const std::string path = directory + "/" + name;
    if (auto written = write_synced(path + ".tmp", text, reserve.get()); !written) return written;
    // Between the renames only the former text is there, as .bak.
    if (::rename(path.c_str(), (path + ".bak").c_str()) != 0 && errno != ENOENT)
      return refused(path, "renamed");
    if (::rename((path + ".tmp").c_str(), path.c_str()) != 0) return refused(path, "replaced");
    return sync_directory(directory);
  };
  files.set_aside = [directory](const std::string& name) {
    const std::string path = directory + "/" + name;
    static_cast<void>(::rename(path.c_str(), (path + ".unreadable").c_str()));
  };
  return files;
}

} // namespace

metadata_files files_in_directory(const std::string& directory) {
  return files_on_disk(directory, nullptr);
}

metadata_files files_of_store(const std::string& root) {
  return files_on_disk(root + "/config", std::make_shared<disk_reserve>(root));
}

metadata_files without_changes(metadata_files files) {
  files.replace = [](const std::string&, const std::string&) { return caf::expected<void>{}; };
  files.set_aside = [](const std::string&) {};
  return files;
}

metadata_files files_in_memory() {
  auto content = std::make_shared<std::map<std::string, std::string>>();
  metadata_files files;
  files.read = [content](const std::string& name) -> caf::expected<std::optional<std::string>> {
    const auto i = content->find(name);
    return i == content->end() ? std::optional<std::string>{} : std::optional{i->second};
  };
  files.replace = [content](const std::string& name,
                            const std::string& text) -> caf::expected<void> {
    if (auto i = content->find(name); i != content->end()) (*content)[name + ".bak"] = i->second;
    (*content)[name] = text;
    return caf::unit;
  };
  files.set_aside = [content](const std::string& name) { content->erase(name); };
  return files;
}

} // namespace cafmq
