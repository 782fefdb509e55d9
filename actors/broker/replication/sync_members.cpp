#include "actors/broker/replication/sync_members.hpp"

#include <algorithm>
#include <cassert>
#include <iterator>
#include <utility>

#include "actors/support/expensive_checks.hpp"

namespace cafmq {

namespace {

replica_set set_of(const change_in_sync& one) { return {one.in_sync, one.quorum}; }

bool is_same(const change_in_sync& one, const change_in_sync& other) {
  return set_of(one) == set_of(other) && one.copy_ids == other.copy_ids;
}

} // namespace

void sync_members::begin(reign now_agreed, std::int32_t quorum, std::string own_copy_id,
                         time_point patience) {
  *this = {};
  agreed_ = std::move(now_agreed);
  quorum_ = std::max(quorum, 0);
  own_copy_id_ = std::move(own_copy_id);
  patience_ = patience;
  if (agreed_.in_sync.size() == 1) agreed_copy_ids_ = {own_copy_id_};
}

/// The controllers take a change only when the revision is still the one that it counts on. So a
/// later one settles what became of it. Waiting for all is safe whatever the agreed quorum is.
bool sync_members::learn(const reign& now_agreed, std::int32_t quorum) {
  if (now_agreed.epoch != agreed_.epoch || now_agreed.revision <= agreed_.revision) return false;
  agreed_ = now_agreed;
  quorum_ = std::max(quorum, 0);
  missing_.clear();
  std::erase_if(proposed_, [&](const auto& one) { return one.in_sync != agreed_.in_sync; });
  // Otherwise the set is proposed once more.
  const bool is_certain = proposed_.size() == 1 && proposed_.front().quorum == quorum_;
  agreed_copy_ids_ = is_certain ? proposed_.front().copy_ids : std::vector<std::string>{};
  proposed_.clear();
  return true;
}

change_in_sync sync_members::wanted_set(const policy& wanted) const {
  assert(copies_.copy_ids.size() == copies_.in_sync.size());
  change_in_sync change{agreed_.broker, agreed_.epoch, agreed_.revision, {}, {}};
  const auto add = [&](std::int64_t member, const std::string& copy_id) {
    const auto place = std::ranges::lower_bound(change.in_sync, member) - change.in_sync.begin();
    change.in_sync.insert(change.in_sync.begin() + place, member);
    change.copy_ids.insert(change.copy_ids.begin() + place, copy_id);
  };
  add(agreed_.master, own_copy_id_);
  for (std::size_t i = 0; i < copies_.in_sync.size(); ++i)
    if (copies_.in_sync[i] != agreed_.master) add(copies_.in_sync[i], copies_.copy_ids[i]);
  change.quorum = std::ssize(change.in_sync) > wanted.quorum ? wanted.quorum : 0;
  return change;
}

std::optional<change_in_sync> sync_members::next_change(time_point now, const policy& wanted) {
  if (pending_) return std::nullopt;
  auto next = wanted_set(wanted);
  const auto& members = next.in_sync;
  assert(std::ranges::is_sorted(members) && std::ranges::binary_search(members, agreed_.master));
  assert(next.quorum < std::ssize(members));
  std::vector<std::int64_t> dropped;
  std::ranges::set_difference(agreed_.in_sync, members, std::back_inserter(dropped));
  const bool drops_running =
    std::ranges::any_of(dropped, [&](std::int64_t member) { return !gone_.contains(member); });
  missing_.clear();
  // A new master waits for slaves that have not connected yet, unless others can take their place.
  if (drops_running && now < patience_ && members.size() < agreed_.in_sync.size())
    return std::nullopt;
  if (members.size() < wanted.members_min && (drops_running || !wanted.drops_stopped)) {
    missing_ = std::move(dropped);
    if (!missing_.empty()) return std::nullopt;
  }
  // A change whose response was lost may still be accepted: a later one settles it.
  if (proposed_.empty() && set_of(next) == replica_set{agreed_.in_sync, quorum_}
      && next.copy_ids == agreed_copy_ids_)
    return std::nullopt;
  return pending_ = std::move(next);
}

bool sync_members::propose() {
  if (!pending_ || pending_->revision != agreed_.revision) return false;
  assert(pending_->epoch == agreed_.epoch);
  // D30: acknowledgements wait for a set before the controllers hear of it.
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::count(required(), set_of(*pending_)) == 1);
  if (std::ranges::none_of(proposed_, [&](const auto& one) { return is_same(one, *pending_); }))
    proposed_.push_back(*pending_);
  return true;
}

void sync_members::settle() { pending_.reset(); }

std::vector<replica_set> sync_members::required() const {
  std::vector<replica_set> sets{{agreed_.in_sync, quorum_}};
  const auto add = [&](const change_in_sync& one) {
    if (one.revision == agreed_.revision && std::ranges::count(sets, set_of(one)) == 0)
      sets.push_back(set_of(one));
  };
  std::ranges::for_each(proposed_, add);
  if (pending_) add(*pending_);
  return sets;
}

std::vector<std::int64_t> sync_members::available() const {
  std::set<std::int64_t> slaves;
  for (const auto& set : required())
    slaves.insert(set.members.begin(), set.members.end());
  slaves.erase(agreed_.master);
  for (const auto member : missing_)
    slaves.erase(member);
  return {slaves.begin(), slaves.end()};
}

} // namespace cafmq
