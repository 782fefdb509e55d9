#include "actors/broker/metadata_store/legacy/metadata_revisions.hpp"

#include <algorithm>

namespace cafmq {

namespace {

/// A life has room for 2^42 changes (a hundred thousand a second for more than a year), and there
/// are 2^20 lives to draw from.
constexpr int life_bits = 20;
constexpr int change_bits = 42;
static_assert(life_bits + change_bits < 63);

std::int64_t origin_of(std::uint64_t life) {
  const auto number = life % (std::uint64_t{1} << life_bits) + 1;
  return static_cast<std::int64_t>(number << change_bits);
}

} // namespace

metadata_revisions::metadata_revisions(std::uint64_t life, const std::vector<group_name>& groups)
    : origin_(origin_of(life)), newest_(origin_) {
  topics_changed();
  groups_changed();
  for (const auto& group : groups)
    progress_changed(group);
}

void metadata_revisions::progress_changed(const group_name& group) {
  auto& revision = by_group_[group];
  by_revision_.erase(revision);
  revision = ++newest_;
  by_revision_.emplace(revision, group);
}

void metadata_revisions::forget(const group_name& group) {
  const auto known = by_group_.extract(group);
  if (!known.empty()) by_revision_.erase(known.mapped());
}

void metadata_revisions::copied(std::int64_t member, std::int64_t revision) {
  if (!knows(member) && members_.size() >= members_max)
    members_.erase(
      std::min_element(members_.begin(), members_.end(), [](const auto& x, const auto& y) {
        return x.second.revision < y.second.revision;
      }));
  auto& copy = members_[member];
  copy.revision = revision > origin_ && revision <= newest_ ? revision : 0;
  copy.documents =
    copy.revision != 0 && copy.revision == copy.told ? copy.documents_told : copy.revision;
  copy.is_awaited = true;
}

metadata_revisions::news metadata_revisions::news_for(std::int64_t member) {
  auto& copy = members_[member];
  news result{newest_, topics_ > copy.documents, groups_ > copy.documents};
  auto changed = by_revision_.upper_bound(copy.revision);
  for (; changed != by_revision_.end() && result.progress.size() < groups_at_once_max; ++changed)
    result.progress.push_back(changed->second);
  if (changed != by_revision_.end()) {
    result.is_partial = true;
    result.revision = std::prev(changed)->first;
  }
  copy.told = result.revision;
  copy.documents_told = newest_;
  return result;
}

bool metadata_revisions::has_all(std::int64_t member) const {
  const auto known = members_.find(member);
  return known != members_.end() && known->second.revision == newest_;
}

bool metadata_revisions::are_topics_everywhere(std::int64_t revision) const {
  return std::all_of(members_.begin(), members_.end(), [=](const auto& entry) {
    return !entry.second.is_awaited || entry.second.documents >= revision;
  });
}

void metadata_revisions::give_up(std::int64_t revision) {
  for (auto& [member, copy] : members_)
    if (copy.documents < revision) copy.is_awaited = false;
}

} // namespace cafmq
