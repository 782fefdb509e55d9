#include "runtime/admin/reports/site_report.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "actors/rules/site_move.hpp"
#include "messages/duration_text.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

using weight = symptom::weight;

std::string learner_text(const site_replica& one) {
  return "learner " + std::to_string(one.member) + " of broker " + one.broker.value + " at "
         + one.address;
}

std::string lag_text(const site_replica& one) {
  const auto lag = lag_ms_of(one);
  if (lag < 0) return "has copied nothing";
  const auto time = lag < 10'000
                      ? std::to_string(lag / 1'000) + "." + std::to_string(lag / 100 % 10) + " s"
                      : duration_text(lag);
  // Only the master of another site works out the bytes of a learner that has stopped.
  return "is " + time
         + (one.lag_bytes < 0 || (one.site.empty() && !is_running(one))
              ? ""
              : " and " + readable_bytes(one.lag_bytes))
         + " behind";
}

std::set<std::string> sites_in(const std::vector<site_replica>& replicas) {
  std::set<std::string> result;
  for (const auto& one : replicas)
    if (!one.site.empty()) result.insert(one.site);
  return result;
}

bool has_running(const std::vector<site_replica>& site, const broker_name& broker, bool is_active) {
  return std::ranges::any_of(site, [&](const site_replica& one) {
    return one.broker == broker && one.role.is_active == is_active && is_running(one);
  });
}

std::string promote_command(const std::string& site) { return "cafmq site promote " + site; }

/// `sites` is seen from `site`, which should be active.
void examine_name(const std::string& site, const site_view& sites, const broker_name& broker,
                  std::vector<symptom>& to) {
  const auto other = sites.other.empty() ? std::string{} : sites.other.front().site;
  if (has_running(sites.other, broker, true))
    to.push_back({weight::trouble,
                  "site " + other + " serves broker " + broker.value + ", but site " + site
                    + " is the active one",
                  "Finish the move with " + promote_command(site),
                  {},
                  health_state::replica_conflict});
  else if (!has_running(sites.other, broker, false))
    to.push_back({weight::risk,
                  "no learner of the other site copies broker " + broker.value,
                  "Start the standby site, and check broker.otherSiteNamesrvAddr in both.",
                  {},
                  health_state::standby_behind});
  else if (has_running(sites.own, broker, false) && !has_running(sites.own, broker, true))
    to.push_back({weight::trouble,
                  "the move of broker " + broker.value + " is not finished",
                  "Repeat " + promote_command(site) + ", or go back with " + promote_command(other)
                    + " --force",
                  {},
                  health_state::no_master});
  else if (!has_running(sites.own, broker, true))
    to.push_back({weight::trouble,
                  "no replica of broker " + broker.value + " responds in the active site " + site,
                  "If that site is lost: " + promote_command(other) + " --force",
                  {},
                  health_state::no_master});
}

} // namespace

std::vector<symptom> examine_learners(const std::vector<site_replica>& replicas) {
  std::vector<symptom> result;
  for (const auto& one : replicas) {
    const auto lag = lag_ms_of(one);
    const auto problem = one.problem;
    if (one.role.is_active
        || (is_running(one) && problem.empty() && lag <= learner_lag_max_ms && lag >= 0))
      continue;
    result.push_back(
      {weight::risk,
       learner_text(one) + " " + lag_text(one)
         + (!is_running(one)  ? ", and has been silent for " + duration_text(one.silent_ms)
            : problem.empty() ? ""
                              : ": " + problem),
       "Check its log, its disk and the link to its master. If it will not come back: cafmq "
       "cluster forget "
         + one.broker.value,
       {},
       health_state::standby_behind});
  }
  return result;
}

std::vector<symptom> examine_sites(const std::vector<site_replica>& replicas) {
  auto result = examine_learners(replicas);
  for (const auto& one : replicas)
    if (const auto of_store = one.store_problem; !of_store.empty())
      result.push_back({weight::trouble,
                        learner_text(one) + ": " + of_store,
                        {},
                        {},
                        health_state::store_problem});
  const auto names = sites_in(replicas);
  if (names.empty()) return result;
  if (names.size() > 2)
    result.push_back({weight::trouble,
                      "the brokers name more than two sites",
                      "Correct broker.siteName.",
                      {},
                      health_state::replica_conflict});
  std::set<std::string> problems;
  for (const auto& one : replicas)
    if (one.role.is_active && is_running(one) && !one.problem.empty()
        && problems.insert(one.site + one.problem).second)
      result.push_back({weight::risk,
                        "site " + one.site + ": " + one.problem,
                        {},
                        {},
                        health_state::standby_behind});
  const auto active = std::ranges::find_if(names, [&](const std::string& site) {
    return newest_move_in(seen_from(site, replicas)).is_to_own_site;
  });
  if (active == names.end()) {
    const bool serves = std::ranges::any_of(
      replicas, [](const site_replica& one) { return one.role.is_active && !one.site.empty(); });
    result.push_back(
      {weight::trouble,
       serves ? "the brokers disagree on which site is active" : "no active site is known",
       std::string{"Check that the active site runs, and broker.siteName, otherSiteNamesrvAddr and "
                   "asyncLearner in all files. Only if they are right, choose a site with "}
         + promote_command("SITE") + " --force",
       {},
       serves ? health_state::replica_conflict : health_state::no_master});
    return result;
  }
  std::set<broker_name> brokers;
  for (const auto& one : replicas)
    if (!one.site.empty() && brokers.insert(one.broker).second)
      examine_name(*active, seen_from(*active, replicas), one.broker, result);
  return result;
}

std::vector<std::vector<std::string>> site_rows(const std::vector<site_replica>& replicas) {
  std::vector<std::vector<std::string>> rows;
  auto names = sites_in(replicas);
  names.insert("");
  for (const auto& site : names) {
    if (const auto sites = seen_from(site, replicas); !site.empty())
      rows.push_back({"site " + site,
                      newest_move_in(sites).is_to_own_site ? "active"
                      : is_standby(sites.own)              ? "standby"
                                                           : "active, but not alone",
                      "generation " + std::to_string(newest_move_in({sites.own, {}}).generation),
                      std::ranges::any_of(sites.own, is_running) ? "" : "not responding"});
    for (const auto& one : replicas)
      if (one.site == site && !one.role.is_active)
        rows.push_back({(site.empty() ? "" : "  ") + one.broker.value,
                        "learner " + std::to_string(one.member), one.address,
                        lag_text(one) + (is_running(one) ? "" : ", not responding")});
  }
  return rows;
}

std::string json_of(const site_replica& replica) {
  json_line line;
  line.text("site", replica.site)
    .text("learnerOf", replica.broker.value)
    .number("id", replica.member)
    .text("address", replica.address)
    .number("generation", replica.role.generation)
    .number("lagMs", lag_ms_of(replica))
    .number("lagBytes", replica.lag_bytes)
    .number("silentMs", replica.silent_ms);
  return line.text("problem", problems_of(replica)).str();
}

} // namespace cafmq
