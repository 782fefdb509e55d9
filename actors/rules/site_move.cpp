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

auto log_rank(const site_replica& one) { return std::pair{one.epoch, one.log_end}; }

/// Null: none is running.
const site_replica* best_learner(const site_view& name) {
  const site_replica* result = nullptr;
  for (const auto& one : name.own)
    if (is_running(one) && (result == nullptr || log_rank(one) > log_rank(*result))) result = &one;
  return result;
}

std::int64_t least_lag(const site_view& name) {
  std::int64_t result = -1;
  for (const auto& one : name.own)
    if (is_running(one) && one.lag_ms >= 0 && (result < 0 || one.lag_ms < result))
      result = one.lag_ms;
  return result;
}

move_loss loss_of(const site_view& name, const site_replica& best, const site_replica* former) {
  using enum move_loss::extent;
  move_loss result{at_least, best.log_end, 0, least_lag(name)};
  const bool has_stopped =
    former != nullptr || std::ranges::all_of(name.other, [](const site_replica& one) {
      return !one.role.is_active && is_running(one);
    });
  if (!name.other.empty()) {
    const auto [epoch, end] =
      former != nullptr ? std::pair{former->role.handover.epoch, former->role.handover.log_end}
                        : log_rank(*std::ranges::max_element(name.other, {}, log_rank));
    // Positions of different generations say nothing about each other.
    const bool is_comparable =
      generation_of(epoch) == generation_of(best.epoch) || best.log_end.value == 0;
    if (is_comparable) result.bytes = std::max<std::int64_t>(0, end - best.log_end);
    if (has_stopped && best.epoch >= epoch)
      result.is = result.bytes == 0 ? none : exact;
    else if (best.role.is_active || (!is_comparable && epoch > best.epoch))
      result = {diverged, best.log_end};
  }
  if (best.log_end.value == 0 && result.is != none) result.is = all;
  return result;
}

bool is_promoted(const site_view& name) {
  const auto newest = newest_move_in(name);
  return newest.is_to_own_site && std::ranges::any_of(name.own, [&](const site_replica& one) {
           return one.role.is_active && one.role.generation == newest.generation;
         });
}

enum class move_mode : std::uint8_t { planned, patient, forced };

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

void ask_for_handover(const site_view& all, const site_view& name, move_mode mode,
                      broker_move& to) {
  const auto* master = master_in(name.other, to.broker);
  const auto lag = least_lag(name);
  const auto& problem = best_learner(name)->problem;
  const bool waits = mode == move_mode::patient && best_learner(name)->problem.empty();
  if (master == nullptr) {
    to.awaited = "no master of the other site responds";
  } else if (best_learner(name)->role.is_active) {
    to.awaited = "both sites serve it, and have not met yet";
  } else if (lag < 0 || (lag > planned_lag_max_ms && !waits)) {
    to.awaited = (lag < 0 ? "its learners have copied nothing"
                          : "its learners are " + duration_text(lag) + " behind")
                 + (problem.empty() ? "" : " (" + problem + ")");
  } else {
    to.is = state::moving;
    to.awaited = "its master at " + master->address + " has not handed over";
    to.orders.push_back({master->address, {next_generation(all, name), false}});
  }
}

/// A rollback can end after it has fenced the learners, so that no site is active. Null: it has
/// not.
const site_replica* awaits_return(const site_view& name) {
  const auto* former = handover_in(name.other, name.own.front().broker, 0);
  const auto newest = newest_move_in(name);
  if (former == nullptr || !is_running(*former) || newest.is_to_own_site
      || newest.generation <= former->role.generation
      || handover_in(name.own, former->broker, former->role.generation) != nullptr)
    return nullptr;
  const auto is_active = [](const site_replica& one) { return one.role.is_active; };
  return std::ranges::any_of(name.own, is_active) || std::ranges::any_of(name.other, is_active)
           ? nullptr
           : former;
}

void finish_rollback(const site_replica& former, const site_view& name, broker_move& to) {
  const auto generation = newest_move_in(name).generation;
  to.is = state::moving;
  to.awaited = former.address + " has not taken it back after an earlier attempt";
  for (const auto& one : name.own)
    if (is_running(one) && one.role.generation < generation)
      to.orders.push_back({one.address, {generation, false}});
  if (to.orders.empty()) to.orders.push_back({former.address, {generation, true}});
}

broker_move plan_for(const broker_name& broker, const site_view& all, move_mode mode) {
  const bool is_forced = mode == move_mode::forced;
  broker_move result{broker};
  const auto name = part_for(broker, all);
  const auto* best = best_learner(name);
  if (best == nullptr) {
    result.awaited = "none of its replicas runs in this site";
    return result;
  }
  const auto newest = newest_move_in(name);
  const auto* former = handover_in(name.other, broker, best->role.generation);
  if (is_promoted(name) && master_in(name.own, broker, newest.generation) != nullptr) {
    result.is = state::done;
  } else if (is_promoted(name)) {
    promote_learners(is_forced ? name : site_view{}, newest.generation, result);
  } else if (is_forced) {
    promote_learners(name, next_generation(all, name), result);
    result.loss = loss_of(name, *best, former);
  } else if (const auto* fenced = awaits_return(name)) {
    finish_rollback(*fenced, name, result);
  } else if (former != nullptr) {
    await_handover(*former, name, result);
  } else {
    ask_for_handover(all, name, mode, result);
  }
  return result;
}

std::vector<broker_move> plan_all(const site_view& sites, move_mode mode) {
  std::set<broker_name> names;
  for (const auto* site : {&sites.own, &sites.other})
    for (const auto& one : *site)
      names.insert(one.broker);
  std::vector<broker_move> result;
  result.reserve(names.size());
  for (const auto& broker : names)
    result.push_back(plan_for(broker, sites, mode));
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
  return plan_all(sites, is_forced ? move_mode::forced : move_mode::planned);
}

std::vector<broker_move> plan_patient_move(const site_view& sites) {
  return plan_all(sites, move_mode::patient);
}

std::vector<broker_move::order> renewing_orders(const site_view& sites) {
  std::vector<broker_move::order> result;
  for (const auto& one : sites.own)
    if (const auto name = part_for(one.broker, sites);
        is_running(one) && is_promoted(name) && one.role.is_active
        && one.role.generation == newest_move_in(name).generation)
      result.push_back({one.address, {one.role.generation, true}});
  return result;
}

move_rollback plan_rollback(const site_view& sites) {
  const auto generation = newest_move_in(sites).generation + 1;
  move_rollback result;
  for (const auto& move : plan_move(sites, false)) {
    if (move.is == state::done) continue; // it follows the others back by itself
    const auto name = part_for(move.broker, sites);
    if (is_promoted(name)) return {};
    const auto* former = handover_in(name.other, move.broker, 0);
    if (former == nullptr) continue;
    if (!is_running(*former)) return {};
    for (const auto& one : name.own)
      if (is_running(one)) result.fences.push_back({one.address, {generation, false}});
    result.returns.push_back({former->address, {generation, true}}); // its slaves follow it
  }
  return result;
}

std::vector<broker_move::order> plan_return(const site_view& sites) {
  std::vector<broker_move::order> result;
  for (const auto& move : plan_move({sites.other, sites.own}, false)) {
    if (move.is != state::done && move.orders.empty()) return {};
    result.insert(result.end(), move.orders.begin(), move.orders.end());
  }
  return result;
}

std::int32_t running_replicas(const site_replica& master, const std::vector<site_replica>& site) {
  const auto running = std::ranges::count_if(
    site, [&](const site_replica& one) { return one.broker == master.broker && is_running(one); });
  return static_cast<std::int32_t>(running);
}

} // namespace cafmq
