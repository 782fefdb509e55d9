#include "actors/broker/store/recovery/store_manifest.hpp"

#include <algorithm>
#include <charconv>

#include "messages/codec/crc32.hpp"

namespace cafmq {

namespace {

std::string manifest_checksum(std::string_view lines) {
  return "crc "
         + std::to_string(
           crc32({reinterpret_cast<const std::uint8_t*>(lines.data()), lines.size()}))
         + "\n";
}

/// A name comes last, because it may contain spaces.
void add_manifest_line(std::string& to, std::string_view keyword,
                       std::initializer_list<std::int64_t> numbers, std::string_view name = {}) {
  to += keyword;
  for (const auto number : numbers)
    (to += ' ') += std::to_string(number);
  if (!name.empty()) (to += ' ') += name;
  to += '\n';
}

struct manifest_line {
  std::string_view rest;

  std::string_view take_word() {
    const auto word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(rest.size(), word.size() + 1));
    return word;
  }
  std::int64_t take_number() {
    const auto word = take_word();
    std::int64_t value = 0;
    std::from_chars(word.data(), word.data() + word.size(), value);
    return value;
  }
};

void take_manifest_line(manifest_line line, store_manifest& to) {
  const auto keyword = line.take_word();
  const auto next = [&line] { return line.take_number(); };
  if (keyword == "log") {
    for (auto* field : {&to.begin.value, &to.oldest_modified, &to.synced.last_record.value,
                        &to.synced.end.value, &to.acknowledged.value})
      *field = next();
  } else if (keyword == "queue") {
    store_checkpoint_contents::queue_range one;
    for (auto* field :
         {&one.min.value, &one.min_position.value, &one.max.value, &one.end_position.value})
      *field = next();
    one.queue.id.value = static_cast<std::int32_t>(next());
    one.queue.topic.value = line.rest;
    to.synced.queues.set(one.queue, one);
  } else if (keyword == "directory") {
    to.fingerprint = line.rest;
  } else if (keyword == "place") {
    to.place = line.rest;
  } else if (keyword == "unindexed") {
    to.lacks_keys = true;
  } else if (keyword == "marked") {
    to.marked_from = log_position{next()};
  } else if (keyword == "index") {
    to.synced.index_ends.push_back({next()});
  } else if (keyword == "retained") {
    to.retained.push_back({next()});
  } else if (keyword == "covers") {
    const log_position begin{next()};
    to.retained_ends[begin] = {next()};
  } else if (keyword == "config") {
    to.metadata_files.emplace(line.rest);
  } else if (keyword == "jump") {
    to.clock_jumps.push_back({next(), next()});
  } else if (keyword == "epoch") {
    to.epochs.push_back({next(), {next()}});
  } else if (keyword == "dropped") {
    auto& one = to.drops[next()];
    one = {next(), next(), std::string{line.rest}};
  } else if (keyword == "deleted") {
    const log_position end{next()};
    to.deletions.push_back({{std::string{line.rest}}, end});
  }
}

} // namespace

std::string write_manifest(const store_manifest& manifest) {
  std::string lines;
  const auto& synced = manifest.synced;
  add_manifest_line(lines, "log",
                    {manifest.begin.value, manifest.oldest_modified, synced.last_record.value,
                     synced.end.value, manifest.acknowledged.value});
  add_manifest_line(lines, "directory", {}, manifest.fingerprint);
  if (!manifest.place.empty()) add_manifest_line(lines, "place", {}, manifest.place);
  if (manifest.marked_from) add_manifest_line(lines, "marked", {manifest.marked_from->value});
  if (manifest.lacks_keys) add_manifest_line(lines, "unindexed", {});
  for (const auto& [name, one] : synced.queues)
    add_manifest_line(lines, "queue",
                      {one.min.value, one.min_position.value, one.max.value, one.end_position.value,
                       one.queue.id.value},
                      one.queue.topic.value);
  for (const auto end : synced.index_ends)
    add_manifest_line(lines, "index", {end.value});
  for (const auto begin : manifest.retained)
    add_manifest_line(lines, "retained", {begin.value});
  for (const auto& [begin, end] : manifest.retained_ends)
    add_manifest_line(lines, "covers", {begin.value, end.value});
  for (const auto& name : manifest.metadata_files)
    add_manifest_line(lines, "config", {}, name);
  for (const auto& jump : manifest.clock_jumps)
    add_manifest_line(lines, "jump", {jump.from, jump.to});
  for (const auto& epoch : manifest.epochs)
    add_manifest_line(lines, "epoch", {epoch.number, epoch.start.value});
  for (const auto& deletion : manifest.deletions)
    add_manifest_line(lines, "deleted", {deletion.log_end.value}, deletion.topic.value);
  for (const auto& [kind, one] : manifest.drops)
    add_manifest_line(lines, "dropped", {kind, one.messages, one.time},
                      one.sentence.substr(0, one.sentence.find('\n')));
  return manifest_checksum(lines) + lines;
}

std::optional<store_manifest> read_manifest(std::string_view text) {
  auto lines = text.substr(std::min(text.find('\n'), text.size()));
  if (lines.empty()) return std::nullopt;
  lines.remove_prefix(1);
  if (!text.starts_with(manifest_checksum(lines))) return std::nullopt;
  store_manifest manifest;
  while (!lines.empty()) {
    const auto line = lines.substr(0, lines.find('\n'));
    take_manifest_line({line}, manifest);
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
  }
  return manifest;
}

caf::expected<void> manifest_file::save(const store_manifest& manifest, std::int64_t version) {
  const std::lock_guard lock{mutex_};
  if (version < saved_version_) return caf::unit;
  auto written = directory_.write_small(manifest_path, write_manifest(manifest));
  if (written) saved_version_ = version;
  return written;
}

caf::expected<void> manifest_file::save_or_remove(const store_manifest& manifest,
                                                  std::int64_t version) {
  if (save(manifest, version)) return caf::unit;
  const std::lock_guard lock{mutex_};
  saved_version_ = std::max(saved_version_, version);
  return directory_.remove(manifest_path);
}

caf::error incomplete_store(const store_directory& directory, const std::string& path,
                            const std::string& what) {
  const auto root = directory.description() + "/";
  return make_error(error_reason::store_incomplete,
                    root + path + " " + what
                      + ". Restore it, or empty the store if another replica has the messages. To "
                        "accept the loss and start, delete "
                      + root + manifest_path);
}

} // namespace cafmq
