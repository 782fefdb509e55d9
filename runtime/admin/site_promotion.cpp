#include "runtime/admin/site_promotion.hpp"

#include <algorithm>
#include <future>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include "actors/rules/site_move.hpp"
#include "runtime/admin/replication_questions.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::administration {

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds move_limit{20};
/// Even a forced move loses nothing if the other site hands over within this time.
constexpr std::chrono::seconds handover_patience{4};
constexpr std::chrono::seconds other_site_patience{1};
constexpr std::chrono::seconds learner_patience{2};
constexpr std::chrono::milliseconds poll_interval{50};

/// Calls `work` for each at once, so that those which do not respond cost their time together.
template <class Items, class Work>
auto in_parallel(const Items& items, Work work) {
  using outcome = decltype(work(items.front()));
  std::vector<std::future<outcome>> started;
  started.reserve(items.size());
  for (const auto& one : items)
    started.push_back(std::async(std::launch::async, [&] {
      const visit here;
      return work(one);
    }));
  std::vector<outcome> result;
  result.reserve(items.size());
  for (auto& one : started)
    result.push_back(one.get());
  return result;
}

class promotion_run {
public:
  promotion_run(const cluster_questions& cluster, std::string site)
      : cluster_(cluster), site_(std::move(site)) {}

  /// The lost site's name servers may be in the list, so the first of each site will do.
  void find_name_server() {
    std::set<std::string> names;
    caf::error problem;
    caf::scoped_actor self{cluster_.core().system()};
    const auto& addresses = cluster_.core().config().namesrv_addr;
    for (const auto& address : addresses)
      self->send(cluster_.core().connector(), connect_name_server{address});
    for (auto left = addresses.size(); left > 0 && !(name_server_ && other_name_server_); --left)
      self->receive([&](const name_server_link& link) { try_name_server(link, names); },
                    [&](caf::error& why) { problem = std::move(why); },
                    caf::after(name_server_ ? other_site_patience : move_limit) >>
                      [&] { left = 1; });
    if (name_server_) return;
    if (names.empty() && problem) refuse(problem);
    std::string known;
    for (const auto& one : names)
      known += (known.empty() ? "" : " and ") + one;
    refuse(errc::invalid_parameter,
           names.empty()
             ? "no name server knows a site. The brokers need broker.siteName, and this command "
               "needs the native protocol: an operator's certificate, or a trusted address"
           : names.contains(site_)
             ? "no name server of site " + site_ + " responds; give their addresses with -n"
             : "there is no site " + site_ + "; the sites are " + known);
  }

  void look() {
    auto listing = cluster_.ask<site_listing>(name_server_, get_site{});
    if (!listing) refuse(listing.error());
    std::vector listings{std::move(*listing)};
    // In a partition, only the other site knows that it has been promoted.
    if (other_name_server_) {
      if (auto other = cluster_.ask<site_listing>(other_name_server_, get_site{}))
        listings.push_back(std::move(*other));
      else
        other_name_server_ = nullptr;
    }
    sites_ = seen_from(site_, merged(listings));
  }

  /// Before anything changes, because the other site would stop in vain.
  void check(bool is_forced) {
    auto plan = plan_move(sites_, is_forced);
    // After a move, the new learners need a moment to find their master.
    for (const auto end = steady_clock::now() + learner_patience;
         !is_forced && steady_clock::now() < end
         && std::ranges::count(plan, broker_move::state::blocked, &broker_move::is) > 0;
         plan = plan_move(sites_, false)) {
      std::this_thread::sleep_for(poll_interval);
      look();
    }
    if (is_forced
        && std::ranges::all_of(plan, [](const broker_move& one) { return one.missing_ms < 0; }))
      refuse(errc::service_not_available, "nothing was changed, because the learners of site "
                                            + site_
                                            + " have copied nothing. To begin an empty cluster "
                                              "there, remove broker.asyncLearner from their files");
    const auto blocked = std::ranges::find(plan, broker_move::state::blocked, &broker_move::is);
    const bool is_hopeless =
      std::ranges::count(plan, broker_move::state::blocked, &broker_move::is) == std::ssize(plan);
    if (blocked != plan.end() && (is_hopeless || (!is_forced && !is_under_way())))
      refuse(errc::service_not_available,
             "nothing was changed, because " + blocked->broker.value
               + " cannot move: " + blocked->awaited
               + (is_forced
                    ? ""
                    : ". Repeat the command later; add --force only if the other site is lost"));
    const auto running = std::ranges::find_if(sites_.own, is_running);
    const auto status =
      cluster_.ask_broker<broker_status>(info_of(running->address), get_broker_status{});
    if (std::ranges::none_of(controllers(cluster_, status.controllers), [](const auto& one) {
          return one.status && one.status->leader == one.status->id;
        }))
      refuse(errc::service_not_available, "nothing was changed, because the controllers of site "
                                            + site_ + " have no leader; start a majority of them");
  }

  std::vector<site_promotion> move(bool is_forced) {
    const auto began = steady_clock::now();
    bool forces = false;
    for (const auto& one : plan_move(sites_, false))
      results_[one.broker] = {.broker = one.broker,
                              .was_active = one.is == broker_move::state::done};
    for (;; std::this_thread::sleep_for(poll_interval), look()) {
      const auto passed = steady_clock::now() - began;
      auto plan = plan_move(sites_, false);
      forces =
        forces
        || (is_forced
            && (passed > handover_patience
                || std::ranges::count(plan, broker_move::state::blocked, &broker_move::is) > 0));
      if (forces) plan = plan_move(sites_, true);
      // While the other site elects a master, a planned move is blocked for a moment.
      if (passed > move_limit || std::ranges::none_of(plan, [&](const broker_move& one) {
            return one.is == broker_move::state::moving
                   || (!forces && one.is == broker_move::state::blocked);
          }))
        return finish(plan);
      give_orders(plan);
    }
  }

private:
  void try_name_server(const name_server_link& link, std::set<std::string>& names) {
    if (!link.capabilities.has(capability::site_reports)) return;
    const auto handle = caf::actor_cast<site_registry_handle>(link.handle);
    const auto listing = cluster_.ask<site_listing>(handle, get_site{});
    if (!listing) return;
    for (const auto& one : merged({*listing}))
      if (!one.site.empty()) names.insert(one.site);
    if (std::ranges::count(listing->replicas, site_, &site_replica::site) > 0)
      name_server_ = handle;
    else if (!listing->replicas.empty())
      other_name_server_ = handle;
  }

  bool is_under_way() const { return newest_move_in(sites_).is_to_own_site; }

  broker_info info_of(const std::string& address) const {
    broker_info result;
    result.address = address;
    for (const auto* site : {&sites_.own, &sites_.other})
      for (const auto& one : *site)
        if (one.address == address) result.name = one.broker;
    return result;
  }

  template <class Reply, class Handle, class Request>
  caf::expected<Reply> ask_at(const std::string& address, const Request& request) const {
    const auto link = cluster_.ask<broker_link>(cluster_.core().routes(), connect_broker{address});
    if (!link) return link.error();
    return cluster_.ask<Reply>(caf::actor_cast<Handle>(link->handle), request);
  }

  void give_orders(const std::vector<broker_move>& plan) {
    std::vector<broker_move::order> orders;
    for (const auto& one : plan) {
      if (auto& missing = results_[one.broker].missing_ms; missing == 0) missing = one.missing_ms;
      for (const auto& order : one.orders)
        if (!obeyed_.contains({order.address, order.what.generation})) orders.push_back(order);
    }
    const auto responses = in_parallel(orders, [&](const broker_move::order& one) {
      return ask_at<site_replica, learner_source_handle>(one.address, one.what);
    });
    for (std::size_t i = 0; i < orders.size(); ++i)
      if (responses[i])
        obeyed_.emplace(orders[i].address, orders[i].what.generation);
      else
        refusals_[info_of(orders[i].address).name] = sentence(responses[i].error());
  }

  void fit_replicas_min(const site_replica& master, site_promotion& to) const {
    to.replicas_min = to.replicas_min_before = master.replicas_min;
    const auto wanted = fitting_replicas_min(master, sites_.own);
    // Of a site that was active, only a value that refuses all sends is corrected.
    if (wanted == master.replicas_min || (to.was_active && wanted > master.replicas_min)) return;
    const auto changed = ask_at<settings_changed, operations_handle>(
      master.address, change_settings{{"broker.minInSyncReplicas=" + std::to_string(wanted)}});
    if (changed || code_of(changed.error()) == errc::outcome_unknown)
      to.replicas_min = wanted;
    else
      to.problem = "minInSyncReplicas cannot be set: " + sentence(changed.error());
  }

  std::vector<site_promotion> finish(const std::vector<broker_move>& plan) {
    std::vector<site_promotion> result;
    for (const auto& one : plan) {
      auto& done = result.emplace_back(results_[one.broker]);
      done.broker = one.broker;
      done.problem = one.awaited;
      if (one.is != broker_move::state::done) {
        if (refusals_.contains(one.broker)) done.problem += " (" + refusals_[one.broker] + ")";
        continue;
      }
      const auto& master = *master_in(sites_.own, one.broker);
      done.master = master.member;
      done.address = master.address;
      done.generation = master.role.generation;
      fit_replicas_min(master, done);
    }
    return result;
  }

  const cluster_questions& cluster_;
  std::string site_;
  site_registry_handle name_server_, other_name_server_;
  site_view sites_;
  std::set<std::pair<std::string, std::int64_t>> obeyed_;
  std::map<broker_name, std::string> refusals_;
  std::map<broker_name, site_promotion> results_;
};

} // namespace

std::vector<site_promotion> promote_site(const cluster_questions& cluster, const std::string& site,
                                         bool is_forced) {
  promotion_run run{cluster, site};
  run.find_name_server();
  run.look();
  run.check(is_forced);
  return run.move(is_forced);
}

} // namespace cafmq::administration
