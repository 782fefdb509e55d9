#include "actors/broker/store/log/damage_table.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

#include "actors/broker/store/small_files.hpp"
#include "messages/codec/text_checksum.hpp"

namespace cafmq {

namespace {

constexpr std::size_t described_max = 5;

std::string place_of(const log_gap& gap, std::int64_t segment_bytes) {
  const auto first = gap.begin.value / segment_bytes * segment_bytes;
  return "commitlog/" + segment_name(first) + " at " + std::to_string(gap.begin.value - first);
}

} // namespace

caf::expected<void> damage_table::load() {
  auto text = directory_.read_small(damage_path);
  if (!text) return text.error();
  std::lock_guard lock{mutex_};
  if (!*text) return caf::unit;
  std::istringstream lines{**text};
  std::int64_t begin = 0, end = 0;
  while (lines >> begin >> end)
    if (begin >= 0 && begin < end) ends_[{begin}] = {end};
  any_ = !ends_.empty();
  return caf::unit;
}

bool damage_table::covers(log_position position) const {
  if (!any_.load(std::memory_order_acquire)) return false;
  std::lock_guard lock{mutex_};
  const auto behind = ends_.upper_bound(position);
  return behind != ends_.begin() && std::prev(behind)->second > position;
}

void damage_table::add(log_gap gap) {
  std::lock_guard lock{mutex_};
  auto next = ends_.lower_bound(gap.begin);
  if (next != ends_.begin() && std::prev(next)->second > gap.begin) --next;
  if (next != ends_.end() && next->first <= gap.begin && next->second >= gap.end) return; // known
  while (next != ends_.end() && next->first < gap.end) {
    gap = {std::min(gap.begin, next->first), std::max(gap.end, next->second)};
    next = ends_.erase(next);
  }
  ends_[gap.begin] = gap.end;
  news_.push_back(gap);
  changed_ = true;
  any_.store(true, std::memory_order_release);
}

std::vector<log_gap> damage_table::all() const {
  std::lock_guard lock{mutex_};
  std::vector<log_gap> gaps;
  for (const auto& [begin, end] : ends_)
    gaps.push_back({begin, end});
  return gaps;
}

std::vector<log_gap> damage_table::take_news() {
  std::lock_guard lock{mutex_};
  return std::exchange(news_, {});
}

void damage_table::confine(log_position begin, log_position end) {
  std::lock_guard lock{mutex_};
  const auto forgotten =
    std::erase_if(ends_, [&](const auto& gap) { return gap.second <= begin || gap.first >= end; });
  changed_ |= forgotten > 0;
  any_ = !ends_.empty();
  if (!ends_.empty() && ends_.begin()->first < begin) { // its first segment has expired
    auto first = ends_.extract(ends_.begin());
    first.key() = begin;
    ends_.insert(std::move(first));
    changed_ = true;
  }
  if (ends_.empty() || ends_.rbegin()->second <= end) return;
  ends_.rbegin()->second = end; // what follows there is new
  changed_ = true;
}

void damage_table::remove(const log_gap& mended) {
  std::lock_guard lock{mutex_};
  auto next = ends_.lower_bound(mended.begin);
  if (next != ends_.begin() && std::prev(next)->second > mended.begin) --next;
  while (next != ends_.end() && next->first < mended.end) {
    const log_gap gap{next->first, next->second};
    next = ends_.erase(next);
    if (gap.begin < mended.begin) ends_[gap.begin] = mended.begin;
    if (gap.end > mended.end) ends_[mended.end] = gap.end;
    changed_ = true;
  }
  any_ = !ends_.empty();
}

caf::expected<void> damage_table::save() {
  std::string text;
  {
    std::lock_guard lock{mutex_};
    if (!changed_) return caf::unit;
    for (const auto& [begin, end] : ends_)
      text += std::to_string(begin.value) + " " + std::to_string(end.value) + "\n";
    changed_ = false;
  }
  auto saved = text.empty() ? directory_.remove(damage_path)
                            : directory_.write_small(damage_path, with_text_checksum(text));
  if (saved) return saved;
  std::lock_guard lock{mutex_};
  changed_ = true;
  return saved;
}

std::vector<std::string> describe_damage(const std::vector<log_gap>& gaps,
                                         std::int64_t segment_bytes, const std::string& directory) {
  std::vector<std::string> sentences;
  const auto remedy = "; the messages there cannot be read, all others can. If no replica repairs "
                      "them, stop the broker and run: cafmq store repair "
                      + directory;
  for (const auto& gap : gaps) {
    if (sentences.size() == described_max) break;
    sentences.push_back("the disk has corrupted " + std::to_string(gap.bytes()) + " bytes of "
                        + place_of(gap, segment_bytes) + remedy);
  }
  if (gaps.size() > described_max)
    sentences.push_back("the disk has corrupted " + std::to_string(gaps.size() - described_max)
                        + " more places of the log");
  return sentences;
}

} // namespace cafmq
