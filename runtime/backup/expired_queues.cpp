#include "runtime/backup/expired_queues.hpp"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>

#include "actors/broker/store/store_contents.hpp"
#include "runtime/backup/open_file.hpp"
#include "runtime/storage/file_directory.hpp"

namespace cafmq::backup {

namespace {

class read_only_file : public store_file {
public:
  explicit read_only_file(open_file file) : file_(std::move(file)) {}

  caf::expected<void> read(std::int64_t at, std::span<std::uint8_t> out) const override {
    std::string bytes;
    if (auto done = file_.read(at, std::ssize(out), bytes); !done) return done;
    if (bytes.size() != out.size())
      return make_error(errc::io_error, "a consume queue was truncated while it was read");
    std::ranges::copy(bytes, out.begin());
    return caf::unit;
  }
  std::int64_t size() const override {
    const auto facts = file_.status();
    return facts ? facts->st_size : 0;
  }
  caf::expected<void> write(std::int64_t, std::span<const std::uint8_t>) override {
    return refused();
  }
  caf::expected<void> map() override { return refused(); }
  std::span<const std::uint8_t> view() const override { return {}; }
  caf::expected<void> sync() override { return refused(); }
  caf::expected<void> zero_from(std::int64_t) override { return refused(); }
  wall_time_ms modified_at() const override { return 0; }

private:
  static caf::error refused() { return make_error(errc::not_supported); }

  open_file file_;
};

/// Loading queues only lists and opens.
class read_only_queues : public file_directory {
public:
  using file_directory::file_directory;

  caf::expected<store_file_ptr> open(const std::string& path) override {
    auto file = open_file::open(description() + "/" + path, O_RDONLY);
    if (!file) return file.error();
    return store_file_ptr{std::make_shared<read_only_file>(std::move(*file))};
  }
};

/// `mappedFileSizeConsumeQueue`, as the files show it; 0 if there are none.
caf::expected<std::int64_t> queue_file_bytes(const std::string& folder) {
  std::error_code problem;
  for (std::filesystem::recursive_directory_iterator one{folder, problem}, end;
       !problem && one != end; one.increment(problem)) {
    std::error_code is_no_file;
    const auto bytes = static_cast<std::int64_t>(one->file_size(is_no_file));
    if (!is_no_file && bytes >= queue_unit_bytes && segment_offset(one->path().filename().string()))
      return bytes;
  }
  if (std::error_code unknown; !problem || (!std::filesystem::exists(folder, unknown) && !unknown))
    return std::int64_t{0};
  return make_error(errc::io_error, "cannot list " + folder + ": " + problem.message());
}

} // namespace

caf::expected<std::vector<store_checkpoint_contents::queue_range>>
expired_queues(const std::string& root, log_position log_begin) {
  std::vector<store_checkpoint_contents::queue_range> found;
  if (log_begin.value == 0) return found;
  const auto file_bytes = queue_file_bytes(root + "/consumequeue");
  if (!file_bytes) return file_bytes.error();
  if (*file_bytes == 0) return found;
  read_only_queues directory{root};
  queue_table queues{directory, *file_bytes};
  if (auto loaded = queues.load(); !loaded) return loaded.error();
  for (const auto& queue : queues.all()) {
    const auto max = queue->units.max();
    const auto end = end_in_log(*queue, log_begin);
    if (max.value > 0 && end <= log_begin) found.push_back({queue->name, max, {-1}, max, end});
  }
  return found;
}

} // namespace cafmq::backup
