#include "actors/broker/store/log/log_epochs.hpp"

#include <algorithm>
#include <cassert>
#include <charconv>
#include <span>
#include <utility>

#include "actors/broker/store/small_files.hpp"
#include "messages/codec/crc32.hpp"

namespace cafmq {

namespace {

/// They show a replica that was away for longer than the retention that this log continues its own.
constexpr std::ptrdiff_t expired_epochs_max = 256;

std::int32_t crc_of(std::string_view lines) {
  return masked_crc32({reinterpret_cast<const std::uint8_t*>(lines.data()), lines.size()});
}

/// Takes a number and the character behind it off the front of `text`; nullopt when they are not
/// there.
std::optional<std::int64_t> take_number(std::string_view& text, char behind) {
  std::int64_t value = 0;
  const auto* last = text.data() + text.size();
  const auto [end, problem] = std::from_chars(text.data(), last, value);
  if (problem != std::errc{} || end == last || *end != behind || value < 0) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()) + 1);
  return value;
}

} // namespace

bool are_ordered(const std::vector<log_epoch>& epochs) {
  log_epoch last{-1, {-1}};
  for (const auto& one : epochs) {
    if (one.number <= last.number || one.start <= last.start) return false;
    last = one;
  }
  return true;
}

std::string write_epochs(const std::vector<log_epoch>& epochs) {
  std::string lines;
  for (const auto& epoch : epochs)
    lines += std::to_string(epoch.number) + "-" + std::to_string(epoch.start.value) + "\n";
  return std::to_string(epochs.size()) + "\n" + std::to_string(crc_of(lines)) + "\n" + lines;
}

std::optional<std::vector<log_epoch>> read_epochs(std::string_view text) {
  const auto count = take_number(text, '\n');
  const auto crc = take_number(text, '\n');
  if (!count || !crc || (*crc != 0 && *crc != crc_of(text))) return std::nullopt;
  std::vector<log_epoch> epochs;
  while (!text.empty()) {
    const auto number = take_number(text, '-');
    const auto start = number ? take_number(text, '\n') : std::nullopt;
    if (!start) return std::nullopt;
    if (!epochs.empty() && (*number <= epochs.back().number || *start <= epochs.back().start.value))
      return std::nullopt;
    epochs.push_back({*number, {*start}});
  }
  if (static_cast<std::int64_t>(epochs.size()) != *count) return std::nullopt;
  return epochs;
}

caf::expected<void> log_epochs::load() {
  auto text = directory_.read_small(epochs_path);
  if (!text) return text.error();
  if (!*text) return caf::unit;
  auto epochs = read_epochs(**text);
  if (!epochs)
    return make_error(errc::store_corrupt,
                      directory_.description() + "/" + epochs_path
                        + " is corrupt. Remove it to start without it: consumers then cannot tell "
                          "which of their offsets an earlier crash invalidated");
  std::lock_guard lock{mutex_};
  epochs_ = std::move(*epochs);
  return caf::unit;
}

std::vector<log_epoch> log_epochs::all() const {
  std::lock_guard lock{mutex_};
  return epochs_;
}

std::int64_t log_epochs::newest() const {
  std::lock_guard lock{mutex_};
  return epochs_.empty() ? 0 : epochs_.back().number;
}

/// Starts grow, so that the first epoch behind `number` has the smallest of all later ones.
std::optional<log_position> log_epochs::rewritten_from(std::int64_t number) const {
  std::lock_guard lock{mutex_};
  const auto later = std::find_if(epochs_.begin(), epochs_.end(),
                                  [=](const auto& epoch) { return epoch.number > number; });
  return later == epochs_.end() ? std::nullopt : std::optional{later->start};
}

caf::expected<void> log_epochs::begin_next(log_position begin, log_position end,
                                           std::int64_t number) {
  auto changed = all();
  if (!changed.empty() && changed.back().number == INT64_MAX)
    return make_error(errc::store_corrupt, directory_.description() + "/" + epochs_path
                                             + " leaves no number for another epoch");
  const log_epoch next{std::max(number, changed.empty() ? 1 : changed.back().number + 1),
                       changed.empty() ? begin : end};
  // Of an epoch that lies behind the new one nothing is left.
  while (!changed.empty() && changed.back().start >= next.start)
    changed.pop_back();
  changed.push_back(next);
  const auto first_kept = std::find_if(changed.begin() + 1, changed.end(),
                                       [=](const auto& epoch) { return epoch.start > begin; });
  if (const auto expired = first_kept - 1 - changed.begin(); expired > expired_epochs_max)
    changed.erase(changed.begin(), changed.begin() + (expired - expired_epochs_max));
  return replace(std::move(changed));
}

caf::expected<void> log_epochs::adopt(std::vector<log_epoch> epochs) {
  if (epochs == all()) return caf::unit;
  return replace(std::move(epochs));
}

caf::expected<void> log_epochs::replace(std::vector<log_epoch> changed) {
  assert(are_ordered(changed));
  if (auto written = directory_.write_small(epochs_path, write_epochs(changed)); !written)
    return written;
  std::lock_guard lock{mutex_};
  epochs_ = std::move(changed);
  return caf::unit;
}

} // namespace cafmq
