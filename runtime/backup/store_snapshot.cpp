#include "runtime/backup/store_snapshot.hpp"

#include <algorithm>
#include <fcntl.h>
#include <set>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "actors/broker/store/log/truncated_records.hpp"
#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/sealed/retained_log.hpp"
#include "runtime/backup/backup_index.hpp"
#include "runtime/backup/expired_queues.hpp"
#include "runtime/storage/file_directory.hpp"

namespace cafmq::backup {

namespace {

constexpr int snapshot_attempts_max = 100;
/// File systems round the time of a change, some of them to seconds.
constexpr wall_time_ms stamp_age_min = 2'000;
constexpr std::int64_t compared_end_bytes = 4096;

using path_set = std::set<std::string>;

std::string stamp_of(const struct stat& facts) {
  return std::to_string(facts.st_ino) + "." + std::to_string(facts.st_ctim.tv_sec) + "."
         + std::to_string(facts.st_ctim.tv_nsec);
}

std::string config_path(const std::string& name) { return "config/" + name; }

/// An older version of these is consistent with a newer store.
bool may_lag(const std::string& path) {
  return path == config_path(offsets_file) || path == config_path(delays_file)
         || path == config_path("users.json");
}

/// One attempt. Any error may be the result of a change that the broker made meanwhile.
class snapshot_attempt {
public:
  snapshot_attempt(const std::string& root, wall_time_ms now) : directory_(root), now_(now) {}

  caf::expected<store_snapshot> run() {
    // The slow part comes first. It stays valid while the log has the same begin and epochs.
    const auto epochs = directory_.read_small(epochs_path);
    if (!epochs) return epochs.error();
    const auto segments = list_segments();
    if (!segments) return segments.error();
    result_.log_begin = result_.log_end = begin_of(*segments);
    auto queues = expired_queues(directory_.description(), result_.log_begin);
    if (!queues) return queues.error();
    const auto paths = list_replaced_files();
    if (!paths) return paths.error();
    auto done = add_replaced_files(*paths);
    if (done) done = load_manifest();
    if (done) done = add_segments();
    if (done) done = check_unchanged(*paths, *epochs);
    if (done) done = check_against_manifest(*paths);
    if (done) done = mark_identity();
    if (!done) return done.error();
    add_manifest(*queues);
    result_.files.push_back(snapshot_file::generated("abort", "backup"));
    return std::move(result_);
  }

private:
  static constexpr const char* epochs_path = "epochFileCheckpoint";

  std::string full(const std::string& path) const { return directory_.description() + "/" + path; }
  static std::string segment_path(std::int64_t start) { return "commitlog/" + segment_name(start); }
  static log_position begin_of(const std::vector<std::int64_t>& segments) {
    return {segments.empty() ? 0 : segments.front()};
  }

  caf::error changed() const {
    return make_error(errc::system_busy,
                      "the files of " + directory_.description()
                        + " change too often for a backup; try again when fewer topics or groups "
                          "are being created");
  }
  caf::error incomplete(const std::string& path, const std::string& what) const {
    return make_error(errc::store_corrupt,
                      "the store is incomplete, so no backup was made: " + full(path) + " " + what);
  }

  caf::expected<std::vector<std::int64_t>> list_segments() const {
    const auto listed = directory_.files("commitlog");
    if (!listed) return listed.error();
    std::vector<std::int64_t> starts;
    for (const auto& file : *listed)
      if (const auto start = segment_offset(file.name)) {
        const bool is_being_created = file.size == 0 && &file == &listed->back();
        if (!is_being_created) starts.push_back(*start);
      }
    return starts;
  }

  /// The files that a broker replaces whole.
  caf::expected<path_set> list_replaced_files() const {
    path_set paths;
    for (const std::string folder : {"", "config", retained_folder, truncated_folder}) {
      const auto listed = directory_.files(folder);
      if (!listed) return listed.error();
      for (const auto& file : *listed) {
        std::string_view name = file.name;
        if (name.ends_with(".bak")) name = name.substr(0, name.rfind('.'));
        if (folder.empty() && (name == epochs_path || name == "damage")) paths.emplace(name);
        if (!folder.empty() && !name.ends_with(".tmp") && name.find('\n') == name.npos)
          paths.insert(folder + "/" + std::string{name});
      }
    }
    return paths;
  }

  /// Between the two renames of a metadata file, only its .bak exists.
  caf::expected<open_file> open_newest(const std::string& path) const {
    auto file = open_file::open_if_present(full(path), O_RDONLY);
    if (file && !file->exists()) file = open_file::open_if_present(full(path) + ".bak", O_RDONLY);
    if (file && !file->exists()) return changed();
    return file;
  }

  caf::expected<void> add(const std::string& path, snapshot_file::extent wanted) {
    auto opened = open_newest(path);
    if (!opened) return opened.error();
    auto file = snapshot_file::of(path, std::move(*opened), wanted, now_);
    if (!file) return file.error();
    result_.files.push_back(std::move(*file));
    return caf::unit;
  }

  /// Offsets come after the topics and groups that they refer to.
  caf::expected<void> add_replaced_files(const path_set& paths) {
    for (const bool lagging : {false, true})
      for (const auto& path : paths)
        if (may_lag(path) == lagging)
          if (auto added = add(path, snapshot_file::extent::whole); !added) return added;
    return caf::unit;
  }

  caf::expected<void> load_manifest() {
    const auto text = directory_.read_small(manifest_path);
    if (!text) return text.error();
    manifest_ = read_manifest(text->value_or(""));
    return caf::unit;
  }

  caf::expected<void> add_segments() {
    const auto segments = list_segments();
    if (!segments) return segments.error();
    if (begin_of(*segments) != result_.log_begin) return changed();
    auto next = result_.log_begin.value;
    for (const auto start : *segments) {
      if (start != next) return incomplete(segment_path(next), "is missing or short");
      if (auto added = add(segment_path(start), snapshot_file::extent::without_zeros); !added)
        return added;
      next += result_.files.back().size();
      result_.log_end = {start + result_.files.back().used_bytes()};
    }
    return caf::unit;
  }

  /// An open file keeps its inode number, so a file that replaced it has another.
  caf::expected<void> check_unchanged(const path_set& paths,
                                      const std::optional<std::string>& epochs) const {
    const auto paths_now = list_replaced_files();
    if (!paths_now) return paths_now.error();
    const auto epochs_now = directory_.read_small(epochs_path);
    if (!epochs_now) return epochs_now.error();
    if (*paths_now != paths || *epochs_now != epochs) return changed();
    for (const auto& file : result_.files) {
      if (may_lag(file.path())) continue;
      const auto current = open_newest(file.path());
      if (!current) return current.error();
      const auto facts = current->status();
      if (!facts) return facts.error();
      if (facts->st_ino != file.inode()) return changed();
    }
    return caf::unit;
  }

  /// A backup must not hide a loss that a start would notice.
  caf::expected<void> check_against_manifest(const path_set& paths) const {
    if (!manifest_) return caf::unit;
    if (manifest_->begin < result_.log_begin)
      return incomplete(segment_path(manifest_->begin.value), "is missing");
    const auto& synced = manifest_->synced;
    if (synced.end > result_.log_begin && synced.last_record >= result_.log_end)
      return incomplete("commitlog", "ends before position " + std::to_string(synced.end.value));
    path_set required;
    for (const auto position : manifest_->retained)
      if (position < result_.log_begin) required.insert(retained_log::path_of(position));
    for (const auto& name : manifest_->metadata_files)
      required.insert(config_path(name));
    for (const auto& path : required)
      if (!paths.contains(path)) return incomplete(path, "is missing");
    return caf::unit;
  }

  /// D24: a restored replica must not win against one with more messages, and must not pass for the
  /// in-sync replica that it is a copy of.
  caf::expected<void> mark_identity() {
    const auto path = config_path(identity_file);
    const auto file = std::ranges::find(result_.files, path, &snapshot_file::path);
    if (file == result_.files.end())
      return make_error(errc::invalid_parameter,
                        directory_.description() + " is not the store of a CafMQ broker: it has no "
                          + path);
    std::string text;
    if (auto done = file->read(0, file->size(), text); !done) return done;
    auto identity = read_identity_json(text);
    if (!identity) return incomplete(path, "is corrupt");
    result_.store_id = identity->id;
    identity->lacks_messages = identity->is_replaced = true;
    ++identity->lost_ends;
    *file = snapshot_file::generated(path, write_identity_json(*identity));
    return caf::unit;
  }

  void add_manifest(const std::vector<store_checkpoint_contents::queue_range>& queues) {
    auto manifest = manifest_.value_or(store_manifest{});
    // D24: the broker's own mark can be a minute old. A replica gives up what lies after it to any
    // master, also to one that was elected with an empty store.
    manifest.acknowledged = result_.log_end;
    manifest.begin = result_.log_begin;
    manifest.oldest_modified = 0;
    manifest.fingerprint = "backup";
    manifest.synced = {};
    for (const auto& one : queues)
      manifest.synced.queues.set(one.queue, one);
    result_.files.push_back(snapshot_file::generated(manifest_path, write_manifest(manifest)));
  }

  file_directory directory_;
  wall_time_ms now_;
  std::optional<store_manifest> manifest_;
  store_snapshot result_;
};

} // namespace

caf::expected<snapshot_file> snapshot_file::of(std::string path, open_file file, extent wanted,
                                               wall_time_ms now) {
  const auto facts = file.status();
  if (!facts) return facts.error();
  const auto used = wanted == extent::whole ? facts->st_size : file.used_bytes();
  if (!used) return used.error();
  snapshot_file result;
  result.path_ = std::move(path);
  result.file_ = std::move(file);
  result.facts_ = *facts;
  result.used_bytes_ = std::min(*used, result.size());
  if (now - (facts->st_ctim.tv_sec + 1) * 1'000 >= stamp_age_min) result.stamp_ = stamp_of(*facts);
  const auto end = result.end_checksum();
  if (!end) return end.error();
  result.end_checksum_ = *end;
  return result;
}

snapshot_file snapshot_file::generated(std::string path, std::string text) {
  snapshot_file result;
  result.path_ = std::move(path);
  result.facts_.st_size = result.used_bytes_ = std::ssize(text);
  result.facts_.st_mode = 0644;
  result.text_ = std::move(text);
  return result;
}

caf::expected<void> snapshot_file::read(std::int64_t at, std::int64_t bytes,
                                        std::string& out) const {
  if (file_.exists()) return file_.read(at, bytes, out);
  out.assign(text_, static_cast<std::size_t>(at), static_cast<std::size_t>(bytes));
  return caf::unit;
}

bool snapshot_file::may_have_changed() const {
  if (!file_.exists()) return false;
  const auto facts = file_.status();
  return !facts || stamp_of(*facts) != stamp_;
}

caf::expected<std::uint64_t> snapshot_file::end_checksum() const {
  const auto bytes = std::min(used_bytes_, compared_end_bytes);
  std::string end;
  if (auto done = read(used_bytes_ - bytes, bytes, end); !done) return done.error();
  return checksum(end);
}

caf::expected<bool> snapshot_file::ends_as_before() const {
  if (!file_.exists()) return true;
  const auto facts = file_.status();
  if (!facts) return facts.error();
  const auto end = end_checksum();
  if (!end) return end.error();
  return facts->st_size == size() && *end == end_checksum_;
}

caf::expected<store_snapshot> take_snapshot(const std::string& root, wall_time_ms now) {
  for (int attempt = 1;; ++attempt) {
    auto taken = snapshot_attempt{root, now}.run();
    if (taken || attempt == snapshot_attempts_max || !is_store_in_use(root)) return taken;
  }
}

bool is_store_in_use(const std::string& root) {
  const auto file = open_file::open_if_present(root + "/lock", O_RDONLY);
  if (file && !file->exists()) return false;
  struct flock range {};
  range.l_type = F_WRLCK;
  range.l_whence = SEEK_SET;
  range.l_len = 1;
  return !file || ::fcntl(file->descriptor(), F_OFD_GETLK, &range) != 0 || range.l_type != F_UNLCK;
}

} // namespace cafmq::backup
