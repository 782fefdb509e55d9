#include "actors/broker/replication/sync_members.hpp"

#include <algorithm>
#include <utility>

namespace cafmq {

void sync_members::begin(reign now_agreed, std::string own_copy_id, time_point patience) {
  agreed_ = std::move(now_agreed);
  own_copy_id_ = std::move(own_copy_id);
  patience_ = patience;
  copies_ = {};
  is_asking_ = false;
  maybe_.clear();
  gone_.clear();
  agreed_copy_ids_.clear();
  if (agreed_.in_sync.size() == 1) agreed_copy_ids_ = {own_copy_id_};
}

/// The controllers take a change only when the revision is still the one that it counts on. So a
/// later one settles what became of it.
bool sync_members::learn(const reign& now_agreed) {
  if (now_agreed.epoch != agreed_.epoch || now_agreed.revision <= agreed_.revision) return false;
  agreed_ = now_agreed;
  maybe_.clear();
  if (agreed_.in_sync == asked_.in_sync) agreed_copy_ids_ = asked_.copy_ids;
  return true;
}

std::optional<change_in_sync> sync_members::next_change(time_point now) {
  if (is_asking_) return std::nullopt;
  change_in_sync wish{agreed_.broker, agreed_.epoch, agreed_.revision, {}, {}};
  auto add = [&](std::int64_t member, const std::string& copy_id) {
    const auto place = std::ranges::lower_bound(wish.in_sync, member) - wish.in_sync.begin();
    wish.in_sync.insert(wish.in_sync.begin() + place, member);
    wish.copy_ids.insert(wish.copy_ids.begin() + place, copy_id);
  };
  add(agreed_.master, own_copy_id_);
  for (std::size_t i = 0; i < copies_.in_sync.size(); ++i)
    if (copies_.in_sync[i] != agreed_.master) add(copies_.in_sync[i], copies_.copy_ids[i]);
  // A change whose answer got lost may still add somebody who has gone: a later one settles it.
  const bool is_certain = std::ranges::includes(wish.in_sync, maybe_);
  if (is_certain && wish.in_sync == agreed_.in_sync && wish.copy_ids == agreed_copy_ids_)
    return std::nullopt;
  const bool drops_living = std::ranges::any_of(agreed_.in_sync, [&](std::int64_t member) {
    return !std::ranges::binary_search(wish.in_sync, member) && !gone_.contains(member);
  });
  if (drops_living && now < patience_) return std::nullopt;
  maybe_.insert(wish.in_sync.begin(), wish.in_sync.end());
  is_asking_ = true;
  asked_ = wish;
  return wish;
}

std::vector<std::int64_t> sync_members::waited_for() const {
  auto all = maybe_;
  all.insert(agreed_.in_sync.begin(), agreed_.in_sync.end());
  all.erase(agreed_.master);
  return {all.begin(), all.end()};
}

} // namespace cafmq
