#include "runtime/testing/scenario/log_comparison.hpp"

#include <algorithm>
#include <charconv>
#include <map>

#include "actors/broker/store/log/log_epochs.hpp"
#include "actors/broker/store/recovery/trailing_zeros.hpp"
#include "messages/codec/record.hpp"

namespace cafmq::scenario {

namespace {

using bytes = std::span<const std::uint8_t>;

/// The files of a log by their positions.
struct disk_log {
  std::map<std::int64_t, store_file_ptr> files{};
  std::vector<log_epoch> epochs{};

  std::int64_t begin() const { return files.empty() ? 0 : files.begin()->first; }
};

caf::expected<disk_log> log_on(store_directory& disk) {
  constexpr auto folder = "commitlog";
  disk_log result;
  auto listed = disk.files(folder);
  if (!listed) return listed.error();
  for (const auto& one : *listed) {
    std::int64_t position = 0;
    std::from_chars(one.name.data(), one.name.data() + one.name.size(), position);
    auto file = disk.open(std::string{folder} + "/" + one.name);
    if (!file) return file.error();
    if ((*file)->size() == 0) continue; // the next segment, which is created in advance
    if (auto mapped = (*file)->map(); !mapped) return mapped.error();
    result.files.emplace(position, std::move(*file));
  }
  log_epochs epochs{disk};
  if (auto loaded = epochs.load(); !loaded) return loaded.error();
  result.epochs = epochs.all();
  return result;
}

/// What was ever written of a file; nothing where there is none.
bytes written(const disk_log& log, std::int64_t position) {
  const auto file = log.files.find(position);
  if (file == log.files.end()) return {};
  return file->second->view().first(static_cast<std::size_t>(file->second->written_end()));
}

/// A message that the disk has damaged, and nobody has read since.
bool is_damaged(bytes record) {
  const auto found = check_record(record, body_check::crc);
  return found.kind != record_kind::valid
         || is_torn(found.record, record.subspan(static_cast<std::size_t>(found.size)));
}

bool is_sound(bytes rest) {
  return !is_damaged(rest) || check_record(rest).kind == record_kind::blank;
}

/// How many bytes neither has sound: then both go on with the same record. 0: one of them has it.
std::size_t damaged_in_both(bytes one, bytes other) {
  if (is_sound(other)) return 0;
  for (std::size_t at = 1; at < std::min(one.size(), other.size()); ++at)
    if (is_sound(one.subspan(at))) return is_sound(other.subspan(at)) ? at : 0;
  return 0;
}

bool has_sound_record(bytes rest) {
  for (; !rest.empty(); rest = rest.subspan(1))
    if (!is_damaged(rest)) return true;
  return false;
}

/// The first place where two files differ; -1: nowhere. Nobody reads what lies in a blank.
/// `is_closed`: both logs go on in a later file, so an end without a sound record is damage.
std::int64_t first_difference(bytes one, bytes other, bool is_closed) {
  constexpr std::size_t blank_head = 8;
  for (std::int64_t at = 0;;) {
    const auto found = check_record(one);
    if (is_closed && !has_sound_record(one) && !has_sound_record(other)) return -1;
    const bool is_lost_in_both = found.kind == record_kind::valid && is_damaged(one)
                                 && is_damaged(other) && record_size(other) != found.size;
    if (found.kind == record_kind::invalid || is_lost_in_both) {
      if (std::ranges::equal(without_trailing_zeros(one), without_trailing_zeros(other))) return -1;
      const auto damaged = damaged_in_both(one, other);
      if (damaged == 0) return at;
      at += static_cast<std::int64_t>(damaged);
      one = one.subspan(damaged);
      other = other.subspan(damaged);
      continue;
    }
    const bool is_blank = found.kind == record_kind::blank;
    const auto size = is_blank ? blank_head : static_cast<std::size_t>(found.size);
    if (other.size() < size) return at;
    const auto is_excused = [&] {
      return !is_blank && record_size(other) == found.size
             && (is_damaged(one.first(size)) || is_damaged(other.first(size)));
    };
    if (!std::ranges::equal(one.first(size), other.first(size)) && !is_excused()) return at;
    if (is_blank) return -1;
    at += found.size;
    one = one.subspan(size);
    other = other.subspan(size);
  }
}

/// Those that still count from `begin` on.
std::vector<log_epoch> epochs_from(std::vector<log_epoch> epochs, std::int64_t begin) {
  while (epochs.size() > 1 && epochs[1].start.value <= begin)
    epochs.erase(epochs.begin());
  if (!epochs.empty()) epochs.front().start.value = std::max(epochs.front().start.value, begin);
  return epochs;
}

std::string text_of(const std::vector<log_epoch>& epochs) {
  std::string text;
  for (const auto& one : epochs)
    text += (text.empty() ? "" : ", ") + std::to_string(one.number) + " from "
            + std::to_string(one.start.value) + " on";
  return text.empty() ? "none" : text;
}

} // namespace

std::string log_difference(store_directory& master, store_directory& slave) {
  const auto original = log_on(master);
  const auto copy = log_on(slave);
  if (!original || !copy) return sentence(original ? copy.error() : original.error());
  const auto begin = std::max(original->begin(), copy->begin());
  std::map<std::int64_t, int> positions;
  for (const auto* log : {&*original, &*copy})
    for (const auto& [position, file] : log->files)
      if (position >= begin) ++positions[position];
  for (const auto& [position, count] : positions) {
    const auto next = positions.upper_bound(position);
    const auto at = first_difference(written(*original, position), written(*copy, position),
                                     next != positions.end() && next->second == 2);
    if (at >= 0) return "its log differs from position " + std::to_string(position + at) + " on";
  }
  const auto epochs = epochs_from(original->epochs, begin);
  const auto copied = epochs_from(copy->epochs, begin);
  if (epochs == copied) return {};
  return "its log has the epochs " + text_of(copied) + ", and the master's has " + text_of(epochs);
}

} // namespace cafmq::scenario
