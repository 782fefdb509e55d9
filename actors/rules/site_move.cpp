#include "actors/rules/site_move.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "messages/duration_text.hpp"

namespace cafmq {

namespace {

using state = broker_move::state;

site_view part_for(const broker_name& broker, site_view sites) {
  for (auto* site : {&sites.own, &sites.other})
    std::erase_if(*site, [&](const site_replica& one) { return one.broker != broker; });
  return sites;
}

/// Above the epochs of all logs of the name, which may be times from before it had controllers.
std::int64_t next_generation(const site_view& all, const site_view& name) {
  const auto newest = newest_move_in(all);
  auto result = newest.generation + (newest.is_to_own_site ? 0 : 1);
  for (const auto* site : {&name.own, &name.other})
    for (const auto& one : *site)
      result = std::max({result, one.role.generation + 1, generation_of(one.epoch) + 1});
  return result;
}

/// Null: none is running.
const site_replica* best_learner(const site_view& name) {
  const site_replica* result = nullptr;
  for (const auto& one : name.own)
    if (is_running(one) && (result == nullptr || one.log_end > result->log_end)) result = &one;
  return result;
}

std::int64_t least_lag(const site_view& name) {
  std::int64_t result = -1;
  for (const auto& one : name.own)
    if (is_running(one) && one.lag_ms >= 0 && (result < 0 || one.lag_ms < result))
      result = one.lag_ms;
  return result;
}

void promote_learners(const site_view& name, std::int64_t generation, broker_move& to) {
  to.is = state::moving;
  to.awaited = "its controllers have not elected a master yet";
  for (const auto& one : name.own)
    if (is_running(one) && one.role.generation < generation)
      to.orders.push_back({one.address, {generation, true}});
}

void await_handover(const site_replica& former, const site_view& name, broker_move& to) {
  const auto electable = still_electable(former, name.other);
  to.is = state::moving;
  to.awaited = !electable.empty() ? "replica " + std::to_string(electable.front()) + " of site "
                                      + former.site + " has not confirmed the move"
                                  : "no learner has the whole log of " + former.address + " yet";
}

void ask_for_handover(const site_view& all, const site_view& name, broker_move& to) {
  const auto* master = master_in(name.other, to.broker);
  const auto lag = least_lag(name);
  const auto& problem = best_learner(name)->problem;
  if (master == nullptr) {
    to.awaited = "no master of the other site responds";
  } else if (lag < 0 || lag > planned_lag_max_ms) {
    to.awaited = (lag < 0 ? "its learners have copied nothing"
                          : "its learners are " + duration_text(lag) + " behind")
                 + (problem.empty() ? "" : " (" + problem + ")");
  } else {
    to.is = state::moving;
    to.awaited = "its master at " + master->address + " has not handed over";
    to.orders.push_back({master->address, {next_generation(all, name), false}});
  }
}

broker_move plan_for(const broker_name& broker, const site_view& all, bool is_forced) {
  broker_move result{broker};
  const auto name = part_for(broker, all);
  const auto* best = best_learner(name);
  if (best == nullptr) {
    result.awaited = "none of its replicas runs in this site";
    return result;
  }
  const auto newest = newest_move_in(name);
  const bool is_promoted = newest.is_to_own_site && std::ranges::any_of(name.own, [&](auto& one) {
                             return one.role.is_active && one.role.generation == newest.generation;
                           });
  const auto* former = handover_in(name.other, broker, best->role.generation);
  if (is_promoted && master_in(name.own, broker, newest.generation) != nullptr) {
    result.is = state::done;
  } else if (is_promoted) {
    promote_learners(is_forced ? name : site_view{}, newest.generation, result);
  } else if (is_forced) {
    promote_learners(name, next_generation(all, name), result);
    const bool has_all = former != nullptr && best->log_end >= former->role.handover.log_end;
    result.missing_ms = has_all ? 0 : least_lag(name);
  } else if (former != nullptr) {
    await_handover(*former, name, result);
  } else {
    ask_for_handover(all, name, result);
  }
  return result;
}

} // namespace

std::vector<site_replica> merged(const std::vector<site_listing>& listings) {
  std::map<std::tuple<std::string, broker_name, std::int64_t>, site_replica> freshest;
  for (const auto& listing : listings)
    for (const auto* some : {&listing.replicas, &listing.others})
      for (const auto& one : *some) {
        auto& known = freshest.try_emplace({one.site, one.broker, one.member}, one).first->second;
        if (one.silent_ms < known.silent_ms) known = one;
      }
  std::vector<site_replica> result;
  result.reserve(freshest.size());
  for (auto& [key, one] : freshest)
    result.push_back(std::move(one));
  return result;
}

site_view seen_from(const std::string& site, const std::vector<site_replica>& all) {
  site_view result;
  for (const auto& one : all)
    if (!one.site.empty()) (one.site == site ? result.own : result.other).push_back(one);
  return result;
}

std::vector<broker_move> plan_move(const site_view& sites, bool is_forced) {
  std::set<broker_name> names;
  for (const auto* site : {&sites.own, &sites.other})
    for (const auto& one : *site)
      names.insert(one.broker);
  std::vector<broker_move> result;
  result.reserve(names.size());
  for (const auto& broker : names)
    result.push_back(plan_for(broker, sites, is_forced));
  return result;
}

std::int32_t fitting_replicas_min(const site_replica& master,
                                  const std::vector<site_replica>& site) {
  const auto running = std::ranges::count_if(
    site, [&](const site_replica& one) { return one.broker == master.broker && is_running(one); });
  return std::min(std::max(master.replicas_min, master.configured_replicas_min),
                  static_cast<std::int32_t>(running));
}

} // namespace cafmq
