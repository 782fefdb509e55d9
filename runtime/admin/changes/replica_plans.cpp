#include "runtime/admin/changes/replica_plans.hpp"

#include <algorithm>
#include <utility>

#include "runtime/admin/forget_requests.hpp"
#include "runtime/admin/replication_questions.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq {

namespace replica_plans {

namespace {

std::string replica_text(std::int64_t id, const std::string& address) {
  return "replica " + std::to_string(id) + " at " + address;
}

change_result apply_master_change(admin& cluster, const master_choice& wanted) {
  const auto& name = wanted.broker.value;
  const auto done = wanted.is_forced
                      ? cluster.force_promote(wanted.broker, wanted.member, wanted.address)
                      : cluster.promote(wanted.broker, wanted.member);
  change_result outcome;
  if (!done) {
    outcome.error = done.error();
    if (administration::leaves_master_change_open(done.code()))
      outcome.brokers.push_back({name, change_state::unknown});
    return outcome;
  }
  outcome.brokers.push_back({name});
  outcome.json_lines.push_back(json_line{}
                                 .text("brokerName", name)
                                 .number("master", done->now.master)
                                 .text("address", done->now.address)
                                 .number("epoch", done->now.epoch)
                                 .number("pauseMs", done->pause.count())
                                 .flag("wasMaster", done->was_master)
                                 .str());
  outcome.text =
    replica_text(done->now.master, done->now.address)
    + (done->was_master ? " is already the master of " + name + "\n"
                        : " is the master of " + name + " now; sends were paused for at most "
                            + std::to_string(done->pause.count()) + " ms\n");
  if (wanted.is_forced)
    outcome.text += "It may lack acknowledged messages. Other replicas set those aside when they "
                    "follow it; cafmq doctor then names their stores.\n";
  return outcome;
}

std::string silent_server_text(const std::string& address) {
  return "the name server at " + address
         + " does not respond, and may list the broker again; repeat the command when it is back";
}

change_result apply_forgetting(const cluster_questions& cluster, const broker_name& broker,
                               const std::string& address) {
  const auto done = administration::forget_replicas(cluster, broker, address);
  change_result outcome{.brokers = {{broker.value}}};
  for (const auto& one : done.replicas) {
    outcome.text.append("forgot ")
      .append(broker.value)
      .append(one.address.empty() ? "" : " at ")
      .append(one.address)
      .append("; if it starts again, it rejoins with all its messages\n");
    outcome.json_lines.push_back(
      json_line{}
        .text("cluster", one.cluster.value)
        .text("brokerName", broker.value)
        .number("brokerId", one.broker_id)
        .text("address", one.address)
        .text("problem", "missing " + since_text(one.missing_ms, cluster.wall_now()))
        .number("missingMs", one.missing_ms)
        .str());
  }
  for (const auto& server : done.silent_name_servers)
    outcome.brokers.push_back({server, change_state::not_done, silent_server_text(server)});
  return outcome;
}

std::size_t failures_tolerated(std::size_t controllers) { return (controllers - 1) / 2; }

change_result apply_controller_change(admin& cluster, const std::vector<std::string>& added,
                                      const std::vector<std::string>& removed) {
  const auto now = value_or_refuse(cluster.change_controllers(added, removed));
  change_result outcome;
  text_table table{{"controller", "address"}};
  for (const auto& one : now.members) {
    table.add({std::to_string(one.id), one.address});
    outcome.json_lines.push_back(json_line{}
                                   .number("controllerId", one.id)
                                   .text("address", one.address)
                                   .number("generation", now.generation)
                                   .str());
  }
  outcome.text =
    table.render() + (removed.empty() ? "" : "Removed controllers can be stopped. ")
    + "Running brokers have stored this set; write it into broker.controllerAddr for new ones.\n";
  return outcome;
}

} // namespace

} // namespace replica_plans

planned_change plan_master_change(admin& cluster, const master_choice& wanted) {
  using namespace replica_plans;
  const auto& name = wanted.broker.value;
  const auto found = administration::preview_promotion(
    requests_of(cluster), wanted.broker, wanted.member, wanted.is_forced, wanted.address);
  const auto replica = "replica " + std::to_string(wanted.member);
  change_plan plan{.summary = "make " + replica + " the master of " + name};
  if (found.current) plan.assumptions["master epoch"] = std::to_string(found.current->epoch);
  if (!found.is_master) {
    plan.steps.push_back(
      {"broker " + name, name, "master",
       found.current ? replica_text(found.current->master, found.current->address) : "",
       replica_text(wanted.member, found.address)});
    if (wanted.is_forced)
      plan.losses.push_back(
        {.kind = "acknowledged",
         .text = "acknowledged messages that " + replica + " lacks will not be delivered",
         .detail = "the other replicas set them aside"});
  }
  // The controllers do not report whether they balance, but they never do with one broker name.
  const auto is_other = [&](const broker_info& one) { return one.name != wanted.broker; };
  if (found.current && std::ranges::any_of(value_or_refuse(cluster.brokers()), is_other))
    plan.warnings.emplace_back(
      "if controller.balanceMasters is on, this master will be pinned: balancing does not move it");
  return {std::move(plan), [&cluster, wanted] { return apply_master_change(cluster, wanted); }};
}

planned_change plan_forgetting(admin& cluster, const broker_name& broker,
                               const std::string& address) {
  using namespace replica_plans;
  const auto& requests = requests_of(cluster);
  auto absent = administration::find_absent_replicas(requests, broker, address);
  std::ranges::sort(absent.replicas, {}, &missing_broker::address);
  change_plan plan{.summary = address.empty()
                                ? "forget the replicas of " + broker.value + " that do not run"
                                : "forget the replica of " + broker.value + " at " + address};
  for (const auto& one : absent.replicas)
    plan.steps.push_back(
      {one.address.empty() ? "broker " + broker.value : "replica at " + one.address, broker.value,
       "state", "expected back", "forgotten"});
  const auto is_own_master = [&](const broker_info& one) {
    return one.name == broker && one.id == 0;
  };
  if (absent.has_undrained && std::ranges::none_of(requests.brokers(), is_own_master))
    plan.losses.push_back(
      {.kind = "unread",
       .text = "unread messages that only the forgotten replicas of " + broker.value
               + " have will no longer count as lag, or hold up changes",
       .detail = "consumers get them only if such a replica starts again with its store"});
  for (const auto& server : absent.silent_name_servers)
    plan.warnings.push_back(silent_server_text(server));
  return {std::move(plan),
          [&requests, broker, address] { return apply_forgetting(requests, broker, address); }};
}

planned_change plan_controller_change(admin& cluster, const std::vector<std::string>& added,
                                      const std::vector<std::string>& removed) {
  using namespace replica_plans;
  const auto found = administration::preview_controller_set(requests_of(cluster), added, removed);
  const auto& [leader, now, before, after] = found;
  change_plan plan{.summary = added.empty()     ? "remove controllers"
                              : removed.empty() ? "add controllers"
                                                : "replace a controller"};
  plan.assumptions["generation"] = std::to_string(now.generation);
  for (const auto& one : before)
    if (std::ranges::count(after, one) == 0)
      plan.steps.push_back({.subject = "controller at " + one, .before = "member"});
  for (const auto& one : after)
    if (std::ranges::count(before, one) == 0)
      plan.steps.push_back({.subject = "controller at " + one, .after = "member"});
  if (after.empty()) refuse(errc::invalid_parameter, "the last controller cannot be removed");
  if (!plan.steps.empty())
    for (const auto& one : value_or_refuse(cluster.controllers(after)))
      if (!one.status)
        plan.warnings.push_back("the controller at " + one.address
                                + " does not respond, and the change needs all of the new set");
  if (const auto left = failures_tolerated(after.size());
      left < failures_tolerated(before.size())) {
    plan.warnings.push_back("the controllers will tolerate fewer failures: " + std::to_string(left)
                            + " instead of " + std::to_string(failures_tolerated(before.size())));
    plan.is_dangerous = true;
  }
  if (after.size() % 2 == 0)
    plan.warnings.emplace_back(
      "an even number of controllers tolerates no more failures than one fewer");
  return {std::move(plan),
          [&cluster, added, removed] { return apply_controller_change(cluster, added, removed); }};
}

} // namespace cafmq
