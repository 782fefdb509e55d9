#include "runtime/admin/broker_drain.hpp"

#include <sstream>
#include <utility>

#include "actors/rules/definition_rules.hpp"
#include "actors/rules/drain_rules.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "runtime/admin/operation_requests.hpp"

namespace cafmq::administration {

namespace {

constexpr const char* retired_key = "broker.retiredBrokers";
constexpr std::chrono::milliseconds drain_poll_interval{250};

std::string target_fault(const cluster_questions& cluster, const broker_info& drained,
                         const broker_info& target) {
  const auto own = cluster.ask_broker<broker_settings>(drained, get_settings{});
  return drain_target_fault(cluster.ask_broker<broker_status>(target, get_broker_status{}),
                            cluster.ask_broker<broker_settings>(target, get_settings{}),
                            setting_in(own, "store.storePathRootDir") != "");
}

broker_name choose_target(const cluster_questions& cluster, const broker_info& drained) {
  std::string advice = "add one first";
  for (const auto& other : cluster.masters({.cluster = drained.cluster.value})) {
    if (other.name == drained.name) continue;
    advice = target_fault(cluster, drained, other);
    if (advice.empty()) return other.name;
  }
  refuse(errc::broker_not_exist,
         "cluster " + drained.cluster.value + " has no other broker that accepts sends; " + advice);
}

void set_retired(const cluster_questions& cluster, const broker_name& broker, bool is_retired) {
  auto list = setting_in(settings_of_broker(cluster, broker), retired_key).value_or("");
  if (is_retired_by(list, broker) == is_retired) return;
  std::erase(list, ' ');
  std::istringstream names{list};
  auto wanted = is_retired ? broker.value : std::string{};
  for (std::string name; std::getline(names, name, ',');)
    if (!name.empty() && name != broker.value)
      wanted.append(wanted.empty() ? "" : ",").append(name);
  change_settings_on(cluster, {{retired_key + ("=" + wanted)}}, {.broker = broker.value});
}

} // namespace

broker_name drain_target(const cluster_questions& cluster, const broker_name& broker,
                         const broker_name& wanted) {
  const auto drained = cluster.masters({.broker = broker.value}).front();
  const auto running = cluster.ask_broker<drain_status>(drained, get_drain_status{}).target;
  auto chosen = wanted.value.empty() ? running : wanted;
  if (chosen.value.empty()) chosen = choose_target(cluster, drained);
  // A running drain reports what it waits for.
  if (chosen != broker && chosen != running)
    if (auto fault =
          target_fault(cluster, drained, cluster.masters({.broker = chosen.value}).front());
        !fault.empty())
      refuse(errc::invalid_parameter, std::move(fault));
  return chosen;
}

broker_name begin_drain(const cluster_questions& cluster, const broker_name& broker,
                        const broker_name& target) {
  auto chosen = drain_target(cluster, broker, target);
  change_settings_on(cluster, {{"broker.drainTo=" + chosen.value}}, {.broker = broker.value});
  return chosen;
}

drain_status drain_progress(const cluster_questions& cluster, const broker_name& broker) {
  return cluster.ask_broker<drain_status>(cluster.masters({.broker = broker.value}).front(),
                                          get_drain_status{});
}

change_settings drain_cancellation() { return {{"broker.drainTo="}, {"broker.brokerPermission"}}; }

std::optional<failure> cancel_drain_where_running(const cluster_questions& cluster,
                                                  const broker_name& broker) {
  const auto away =
    change_settings_on(cluster, drain_cancellation(), {.broker = broker.value}).missing;
  set_retired(cluster, broker, false);
  if (away.empty()) return std::nullopt;
  return failure{errc::broker_not_exist, "the replica at " + away.front().address
                                           + " is offline, and would continue draining as a "
                                             "master; repeat the command when it is back"};
}

done cancel_drain(const cluster_questions& cluster, const broker_name& broker) {
  if (auto left = cancel_drain_where_running(cluster, broker)) throw refused{std::move(*left)};
  return {};
}

broker_settings settings_of_broker(const cluster_questions& cluster, const broker_name& broker) {
  auto problem = make_error(errc::broker_not_exist, "broker " + broker.value + " is offline");
  for (const auto& one : cluster.brokers()) {
    if (one.name != broker) continue;
    auto found = cluster.try_broker<broker_settings>(one, get_settings{});
    if (found) return std::move(*found);
    problem = std::move(found.error());
  }
  refuse(problem);
}

bool has_dropped_unread(const broker_settings& settings, const broker_name& broker) {
  return is_retired_by(setting_in(settings, retired_key).value_or(""), broker);
}

void drop_unread(const cluster_questions& cluster, const broker_name& broker) {
  set_retired(cluster, broker, true);
}

drain_status await_drain(const cluster_questions& cluster, const broker_name& broker,
                         const std::function<bool(const drain_status&)>& is_enough) {
  for (;; cluster.sleep_for(drain_poll_interval)) {
    drain_status status;
    try {
      status = drain_progress(cluster, broker);
    } catch (refused& end) { // the drain goes on at the next master
      if (end.why.code == errc::no_permission) throw;
      status.problem = std::move(end.why.sentence);
    }
    if (status.phase == drain_phase::none && status.problem.empty())
      refuse(errc::service_not_available,
             "the master of " + broker.value + " is not being drained; repeat the command");
    if (is_enough(status)) return status;
  }
}

} // namespace cafmq::administration
