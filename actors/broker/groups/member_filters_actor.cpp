#include "actors/broker/groups/member_filters_actor.hpp"

#include <chrono>
#include <set>

#include "actors/rules/group_rules.hpp"

namespace cafmq {

void member_filters::note(const group_name& group, const observed_consumers& stored,
                          const std::vector<subscription>& wanted, bool is_compared) {
  const auto& before = of(group, stored.filters);
  auto filters = filters_after(before, wanted);
  if (filters == before) return;
  auto& entry = entries_[group];
  const bool is_scheduled = std::exchange(entry.unsaved, std::move(filters)).has_value();
  // While members agree, the next master has only these to tell what they select.
  if (is_compared && stored.selections.empty()) return save(group);
  // Members that disagree would cause a write with each heartbeat.
  constexpr std::chrono::seconds filter_store_interval{10};
  const auto earliest = broker_.now() - filter_store_interval;
  if (!entry.stored_at || *entry.stored_at <= earliest) return save(group);
  if (!is_scheduled) broker_.remind(*entry.stored_at - earliest, filters_due{group});
  on_listed_(std::set{group});
}

void member_filters::save_selections(const store_selections& request,
                                     const observed_consumers& stored) {
  auto observed = stored;
  observed.selections = request.selections;
  if (!request.common.empty()) {
    observed.filters = filters_after(of(request.group, stored.filters), request.common);
    if (const auto found = entries_.find(request.group); found != entries_.end())
      found->second.unsaved.reset();
  }
  if (observed != stored) store_(request.group, observed);
}

void member_filters::save(const group_name& group) {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return;
  auto filters = std::exchange(found->second.unsaved, std::nullopt);
  const auto* known = catalog_.find(group);
  if (known == nullptr || !filters) return;
  found->second.stored_at = broker_.now();
  auto observed = known->observed;
  observed.filters = std::move(*filters);
  store_(group, observed);
}

const std::vector<subscription>& member_filters::of(const group_name& group,
                                                    const std::vector<subscription>& stored) const {
  const auto found = entries_.find(group);
  if (found == entries_.end()) return stored;
  const auto& unsaved = found->second.unsaved;
  return unsaved ? *unsaved : stored;
}

} // namespace cafmq
