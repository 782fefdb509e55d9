#include "runtime/admin/node_restart.hpp"

#include <algorithm>

#include "messages/tunnel.hpp"
#include "runtime/admin/replication_questions.hpp"
#include "runtime/admin/restart_rules.hpp"

namespace cafmq::administration {

namespace {

/// A load balancer needs two checks, a second apart, to use a node again.
constexpr std::chrono::seconds balancer_rise_time{3};
/// A client may never poll its routes.
constexpr std::chrono::seconds forwarding_limit{120};

class restart_run {
public:
  restart_run(const cluster_questions& cluster, const restarted_node& node,
              const restart_options& options)
      : cluster_(cluster), node_(node), options_(options),
        interval_(options.needs_redundancy ? 500 : 50) {}

  /// Returns why the node may not stop; empty: it may.
  std::string release() {
    if (!options_.needs_redundancy) {
      if (const auto site = site_state(cluster_, options_)) release_at_once(before_ = *site);
      return {};
    }
    if (!node_.is_serving) return {};
    return await(" may stop", {}, [&](const cluster_report& site) { return try_release(site); });
  }

  /// A trial cluster's name server or controller has nothing to regain if it knew no broker.
  bool awaits_service() const {
    return options_.needs_redundancy || node_.values.has("broker") || !before_.brokers.empty();
  }

  /// Returns why the node does not serve; empty: it does.
  std::string await_service(const node_control& control) const {
    const auto steady = options_.needs_redundancy ? balancer_rise_time : std::chrono::seconds{};
    bool has_exited = false;
    const auto why = await(" serves", steady, [&](const cluster_report& site) {
      has_exited = has_exited || (control.has_exited && control.has_exited());
      if (has_exited) return std::string{};
      auto obstacle = options_.needs_redundancy
                        ? obstacle_to_serve(site, node_.host, node_.values)
                        : obstacle_to_recover(before_, site, node_.host, node_.values);
      return obstacle.empty() && control.probe ? control.probe(site) : obstacle;
    });
    return has_exited ? "it has exited" : why;
  }

private:
  /// Waits until there has been no obstacle for `steady`. After the timeout, returns the last one.
  std::string await(const char* what, std::chrono::seconds steady,
                    const std::function<std::string(const cluster_report&)>& obstacle) const {
    constexpr auto never = admin_port::time_point::max();
    const auto deadline = cluster_.now() + options_.timeout;
    const auto waiting = "waiting until " + node_.name + what + ": ";
    for (auto clear_since = never;; cluster_.sleep_for(interval_)) {
      const auto site = site_state(cluster_, options_);
      auto why = site ? obstacle(*site) : site.message();
      const auto now = cluster_.now();
      clear_since = why.empty() ? std::min(clear_since, now) : never;
      if (why.empty() ? now - clear_since >= steady : now > deadline) return why;
      if (!why.empty() && options_.report_wait) options_.report_wait(waiting + why);
    }
  }

  /// Null if no controller can move its role.
  const broker_report* elected_replica(const cluster_report& site) const {
    const auto& former = node_.former;
    const bool is_elected = former.has("broker") && !former.broker.controller_addr.empty();
    return is_elected ? replica_in(site, node_.host, former.broker) : nullptr;
  }

  std::string try_release(const cluster_report& site) const {
    auto why = obstacle_to_stop(site, node_.host, node_.former);
    const auto* own = elected_replica(site);
    if (!why.empty() || own == nullptr) return why;
    if (is_master(*own)) return hand_over(site, *own);
    await_new_routes(own->broker);
    const auto later = site_state(cluster_, options_);
    return later ? obstacle_to_stop(*later, node_.host, node_.former) : later.message();
  }

  /// Where no slave can take over, the master's clients wait for its restart.
  void release_at_once(const cluster_report& site) const {
    const auto* own = elected_replica(site);
    if (own == nullptr) return;
    if (is_master(*own)) hand_over(site, *own);
    await_new_routes(own->broker);
  }

  /// Returns what the master waits for next.
  std::string hand_over(const cluster_report& site, const broker_report& master) const {
    const auto* next = successor_of(site, master);
    if (next == nullptr) return "no slave can take over";
    try {
      promote(cluster_, master.broker.name, next->status->replication.member,
              promoted_for::restart);
    } catch (const refused& end) {
      return end.why.sentence;
    }
    return "its clients move to the new master at " + next->broker.address;
  }

  /// Official clients use a former master until their next route poll. The name servers may not
  /// list it just now.
  void await_new_routes(broker_info broker) const {
    broker.id = 1; // so that no successor responds in its place
    for (const auto end = cluster_.now() + forwarding_limit; cluster_.now() < end;
         cluster_.sleep_for(interval_)) {
      const auto status = cluster_.try_broker<broker_status>(broker, get_broker_status{});
      if (status && status->replication.duty == broker_duty::pausing) continue;
      const auto said = cluster_.try_broker<forwarding_status>(broker, get_forwarding_status{});
      if (!said || !said->is_needed) return;
    }
  }

  const cluster_questions& cluster_;
  const restarted_node& node_;
  const restart_options& options_;
  std::chrono::milliseconds interval_;
  cluster_report before_;
};

} // namespace

result<cluster_report> site_state(const cluster_questions& cluster,
                                  const restart_options& options) {
  try {
    auto site = report_of_cluster(cluster);
    if (site.controllers.empty()) site.controllers = controllers(cluster, options.controllers);
    return site;
  } catch (refused& end) {
    return std::move(end.why);
  }
}

restart_outcome restart_node(const cluster_questions& cluster, const restarted_node& node,
                             const node_control& control, const restart_options& options) {
  restart_run run{cluster, node, options};
  if (auto why = run.release(); !why.empty()) return {std::move(why), false};
  if (auto why = control.restart(); !why.empty()) return {std::move(why)};
  if (!run.awaits_service()) return {};
  return {run.await_service(control)};
}

} // namespace cafmq::administration
