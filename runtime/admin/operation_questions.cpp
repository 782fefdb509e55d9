#include "runtime/admin/operation_questions.hpp"

#include <algorithm>

#include "messages/type_ids.hpp"

namespace cafmq::administration {

namespace {

template <class Reply, class Request>
Reply operate(const cluster_questions& cluster, const broker_info& broker, const Request& request) {
  const auto link =
    cluster.ask<broker_link>(cluster.core().routes(), connect_broker{broker.address});
  if (!link) refuse(broker, link.error());
  auto reply = cluster.ask<Reply>(caf::actor_cast<operations_handle>(link->handle), request);
  if (!reply) refuse(broker, reply.error());
  return std::move(*reply);
}

broker_name choose_target(const cluster_questions& cluster, const broker_info& drained) {
  for (const auto& other : cluster.masters({.cluster = drained.cluster.value}))
    if (other.name != drained.name
        && operate<drain_status>(cluster, other, get_drain_status{}).accepts_sends)
      return other.name;
  refuse(errc::broker_not_exist, "cluster " + drained.cluster.value
                                   + " has no other broker that accepts sends; add one first");
}

} // namespace

group_updated configure_group_on(const cluster_questions& cluster, const broker_info& broker,
                                 const configure_group& request) {
  return operate<group_updated>(cluster, broker, request);
}

changed_replicas change_settings_on(const cluster_questions& cluster, const change_settings& wanted,
                                    const broker_choice& where, const std::string& address) {
  const auto known = cluster.info();
  const auto is_wanted = [&](const cluster_name& in, const broker_name& name,
                             const std::string& at) {
    return is_chosen(where, in, name) && (address.empty() || at == address);
  };
  changed_replicas result;
  for (const auto& one : brokers_of(known))
    if (is_wanted(one.cluster, one.name, one.address)) result.replicas.push_back({one, {}});
  for (const auto& one : known.missing)
    if (is_wanted(one.cluster, one.broker, one.address)) result.missing.push_back(one);
  for (const auto& one : known.stopped_slaves) // not those of a retired broker
    if (is_wanted(one.cluster, one.broker, one.address)
        && std::ranges::count(known.brokers, one.broker, &broker_route::broker) > 0)
      result.missing.push_back(one);
  if (result.replicas.empty())
    refuse(errc::broker_not_exist,
           "no such broker is running; cafmq cluster show lists the brokers");
  auto trial = wanted;
  trial.only_checks = true;
  for (auto& one : result.replicas)
    one.changes = operate<settings_changed>(cluster, one.broker, trial).changes;
  if (wanted.only_checks) return result;
  std::string done_on;
  for (auto& one : result.replicas)
    try {
      one.changes = operate<settings_changed>(cluster, one.broker, wanted).changes;
      done_on += (done_on.empty() ? "" : ", ") + one.broker.address;
    } catch (refused& end) {
      if (!done_on.empty())
        end.why.sentence += "; the change is in effect at " + done_on + " only, so repeat it";
      throw;
    }
  return result;
}

broker_name begin_drain(const cluster_questions& cluster, const broker_name& broker,
                        const broker_name& target) {
  const auto drained = cluster.masters({.broker = broker.value}).front();
  auto chosen = target;
  if (chosen.value.empty())
    chosen = operate<drain_status>(cluster, drained, get_drain_status{}).target;
  if (chosen.value.empty()) chosen = choose_target(cluster, drained);
  const auto other = cluster.masters({.broker = chosen.value}).front();
  if (chosen != broker && !operate<drain_status>(cluster, other, get_drain_status{}).accepts_sends)
    refuse(errc::invalid_parameter,
           "broker " + chosen.value
             + " is not accepting sends, or is also being drained; choose another target");
  change_settings_on(cluster, {{"broker.drainTo=" + chosen.value}}, {.broker = broker.value});
  return chosen;
}

drain_status drain_progress(const cluster_questions& cluster, const broker_name& broker) {
  return operate<drain_status>(cluster, cluster.masters({.broker = broker.value}).front(),
                               get_drain_status{});
}

done cancel_drain(const cluster_questions& cluster, const broker_name& broker) {
  const auto away = change_settings_on(cluster, {{"broker.drainTo="}, {"broker.brokerPermission"}},
                                       {.broker = broker.value})
                      .missing;
  if (!away.empty())
    refuse(errc::broker_not_exist, "the replica at " + away.front().address
                                     + " is offline, and would continue draining as a master; "
                                       "repeat the command when it is back");
  return {};
}

} // namespace cafmq::administration
