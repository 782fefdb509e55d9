#include "runtime/testing/scenario/real/applications.hpp"

#include <algorithm>
#include <filesystem>

#include "actors/rules/name_rules.hpp"
#include "messages/names.hpp"
#include "runtime/testing/scenario/final_state.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

constexpr std::chrono::minutes application_join_limit{2};
constexpr std::chrono::seconds application_stop_limit{15};
constexpr std::chrono::minutes check_limit{2};

std::string check_of(const application_role& application) {
  return "the check of " + application.name;
}
std::string drill_folder(real_cluster& cluster) { return cluster.folder().path + "/applications"; }
std::string acknowledged_file(real_cluster& cluster) {
  return cluster.folder().path + "/acknowledged.txt";
}

/// Each variable is set, even if it is empty, so that none is inherited from a shell that is set up
/// for the real cluster.
std::vector<std::string> environment_of(const application_role& application,
                                        real_cluster& cluster) {
  const auto config = cluster.files().application_config();
  std::string addresses;
  for (const auto& one : config.namesrv_addr)
    addresses.append(addresses.empty() ? "" : ";").append(one);
  return {"NAMESRV_ADDR=" + addresses,
          "CAFMQ_GRPC_ENDPOINT=" + cluster.grpc_endpoint(),
          "CAFMQ_ACCESS_KEY=" + config.access_key,
          "CAFMQ_SECRET_KEY=" + config.secret_key,
          "CAFMQ_AUTHORITY=" + config.tls_trust_cert_path,
          "CAFMQ_CONFIG=" + cluster.files().application_file(),
          "CAFMQ_CLIENT=" + application.name,
          "CAFMQ_DRILL_DIR=" + drill_folder(cluster),
          "CAFMQ_ACKNOWLEDGED=" + acknowledged_file(cluster)};
}

/// The messages that a consumer must have got, by the beginning of their bodies.
std::string acknowledged_lines(const story& of, const std::vector<event>& events,
                               const std::vector<audit_entry>& audit, const std::string& topic) {
  std::string lines;
  for (const auto& one : events) {
    if (one.what != happening::acknowledged || !one.text.empty()) continue;
    const auto client = std::ranges::find(of.clients, one.who, &client_role::name);
    if (client == of.clients.end()) continue;
    const auto& sender = std::get<sender_role>(client->does);
    const bool is_withheld =
      sender.transactions
      && (sender.is_undecided || end_of(number_of(one.message)) == transaction_state::rollback);
    const bool is_recalled = std::ranges::any_of(audit, [&](const audit_entry& entry) {
      return entry.message == one.message
             && (entry.what == audit_entry::kind::recalled
                 || entry.what == audit_entry::kind::recall_unknown);
    });
    if (!is_withheld && !is_recalled && (topic.empty() || sender.topic == topic))
      lines.append(one.message).append("\n");
  }
  return lines;
}

/// Whether a deploy has moved the group away from the topic.
bool has_left_topic(const story& of, const std::string& group, const std::string& topic) {
  bool was_consumed = false, has_successor = false;
  for (const auto& one : of.applications) {
    if (one.group != group) continue;
    if (is_replaced(of, one))
      was_consumed |= one.topic == topic;
    else if (one.topic.empty() || one.topic == topic)
      return false;
    else
      has_successor = true;
  }
  return was_consumed && has_successor;
}

/// Whether the end of the run has something to repair that a check may have missed.
bool leaves_faults(const story& of) {
  auto processes = processes_of(of);
  for (const auto& name : lost_nodes(of))
    std::erase(processes, name);
  for (const auto& one : of.applications)
    if (one.group.empty() || is_replaced(of, one)) std::erase(processes, one.name);
  for (const auto& one : of.clients)
    if (is_retired(of, one)) std::erase(processes, one.name);
  return (lost_site(of).empty() && !remaining_faults(of).empty())
         || std::ranges::any_of(processes, [&](const auto& one) { return is_left_down(of, one); });
}

} // namespace

applications::applications(const story& of, real_cluster& cluster)
    : scenario_(of), cluster_(cluster) {
  for (const auto& one : of.applications) {
    std::filesystem::create_directories(drill_folder(cluster));
    const auto environment = environment_of(one, cluster);
    cluster.processes().add_program(one.name, one.command, one.directory, environment);
    if (!one.check.empty())
      cluster.processes().add_program(check_of(one), one.check, one.directory, environment);
    if (one.group.empty()) continue;
    joined_[one.name].insert(one.group);
    groups_[one.group].is_named = true;
    auto& lag_max = groups_[one.group].lag_max;
    lag_max = one.lag_max.value_or(lag_max);
  }
}

std::string applications::missing_member(const application_role& application) {
  auto& processes = cluster_.processes();
  for (const auto& one : scenario_.applications) // the group waits for all its instances
    if (one.group == application.group && processes.has_run(one.name)
        && !processes.is_running(one.name))
      throw std::runtime_error(one.name + " has exited with code "
                               + std::to_string(processes.own_exit_code(one.name).value_or(0))
                               + " before it joined the group " + one.group + ":\n"
                               + processes.last_output(one.name));
  const auto started =
    std::ranges::count_if(scenario_.applications, [&](const application_role& one) {
      return one.group == application.group && processes.has_run(one.name);
    });
  const auto group = admin{cluster_.operator_client()}.describe_group({application.group});
  if (group && std::ssize(group->members) >= started) return {};
  auto problem =
    application.name + " has not joined the group " + application.group + " within two minutes";
  for (const auto& other : cluster_.traffic()->groups_of(application.name))
    if (other != application.group) problem.append("; it has joined ").append(other);
  problem += ". It must use the group that the file names, and take the address and the user from "
             "its environment, as docs/scenarios.md shows";
  const auto output = processes.last_output(application.name);
  return output.empty() ? problem : problem + ". Its output ends with:\n" + output;
}

void applications::start() {
  for (const bool consumes : {true, false}) {
    for (const auto& one : scenario_.applications)
      if (one.group.empty() != consumes && is_there_at_first(scenario_, one.name))
        cluster_.processes().start(one.name);
    for (const auto& one : scenario_.applications)
      if (consumes && cluster_.processes().has_run(one.name))
        if (const auto problem =
              cluster_.await([&] { return missing_member(one); }, application_join_limit);
            !problem.empty())
          throw std::runtime_error(problem);
  }
}

bool applications::have_checks() const {
  return std::ranges::any_of(scenario_.applications,
                             [](const application_role& one) { return !one.check.empty(); });
}

void applications::repair() {
  is_repaired_ = true;
  for (const auto& one : scenario_.applications)
    cluster_.processes().thaw(one.name);
  stop_senders();
}

void applications::find_groups() {
  for (const auto& one : scenario_.applications)
    if (cluster_.processes().is_running(one.name) && !is_replaced(scenario_, one))
      for (const auto& group : cluster_.traffic()->groups_of(one.name)) {
        joined_[one.name].insert(group);
        groups_.try_emplace(group);
      }
}

/// A frozen program would not notice SIGTERM.
void applications::stop(bool with_consumers) {
  auto& processes = cluster_.processes();
  std::vector<std::string> names;
  if (!with_consumers) find_groups();
  for (const auto& one : scenario_.applications)
    if (with_consumers || joined_[one.name].empty() || is_replaced(scenario_, one))
      processes.stop(names.emplace_back(one.name));
  const auto runs = [&](const std::string& name) {
    return processes.is_running(name) && !processes.is_frozen(name);
  };
  cluster_.await([&] { return std::ranges::any_of(names, runs) ? "one runs" : ""; },
                 application_stop_limit);
  processes.kill(names);
}

/// A program may go on sending, so the goal in each queue is its end at the first look.
std::string applications::measure(const client& through, const std::string& group,
                                  group_progress& progress) {
  admin observer{through};
  const auto waiting =
    observer.scheduled_messages({.topic = {}, .count_max = 1'000, .with_retries = true});
  auto known = observer.describe_group({group});
  progress.is_abandoned =
    !progress.is_named && (known ? known->members.empty() : known.code() == errc::group_not_exist);
  if (progress.is_abandoned) return {};
  if (!waiting || !known) return waiting ? known.message() : waiting.message();
  if (!known->unreachable.empty()) return "a broker does not respond";
  for (const auto& one : scenario_.applications) {
    if (one.group != group || one.topic.empty()) continue;
    const auto queues = observer.topic_queues({one.topic});
    if (!queues) return queues.message();
    for (const auto& each : *queues)
      known->queues.try_emplace(
        each.queue, group_queue{{}, {}, each.bounds.min, each.bounds.max, each.bounds.min});
  }
  std::erase_if(known->queues, [&](const auto& one) {
    return has_left_topic(scenario_, group, one.first.topic.value);
  });
  const auto retries = retry_topic_of({group});
  progress.lag = std::ranges::count(waiting->messages, retries, &scheduled_message::topic);
  for (const auto& [queue, now] : known->queues) {
    const auto end =
      queue.topic == retries ? now.max : progress.ends.try_emplace(queue, now.max).first->second;
    progress.lag +=
      std::max<std::int64_t>(0, std::min(now.lag(), end - std::max(now.committed, now.min)));
  }
  if (progress.ends.empty() && progress.is_named) return "it has no offset in any topic";
  if (progress.lag > progress.lag_max)
    return std::to_string(progress.lag) + " messages are not consumed";
  const auto dead = observer.dead_letters({group}, 10'000);
  if (dead) progress.dead_letters = std::ssize(*dead);
  return dead.message();
}

/// While the faults stay. It only saves waiting, so it is true in case of doubt.
bool applications::can_consume(const application_role& application, const std::string& group) {
  const auto reaches = [&](const std::string& node) {
    return !is_left_down(scenario_, node) && !is_left_cut(scenario_, application.name, node);
  };
  const auto pauses = [&](const step* one) {
    return one->what == deed::pause && std::ranges::count(one->who, group) > 0;
  };
  const auto is_up = [&](const broker_role& one) { return !is_left_down(scenario_, one.name); };
  return cluster_.processes().is_running(application.name)
         && !cluster_.processes().is_frozen(application.name)
         && std::ranges::any_of(nodes_of(scenario_), reaches)
         && std::ranges::any_of(scenario_.brokers, is_up)
         && std::ranges::none_of(remaining_faults(scenario_), pauses);
}

void applications::finish_during_faults(std::chrono::milliseconds limit) {
  // The name servers forget a broker that is down, and its lag with it.
  const auto lacks_master = [&](const std::string& name) {
    return cluster_.master_of(name).empty();
  };
  const auto is_electing = [&](const std::string& name) {
    return lacks_master(name) && scenario_.controllers > 0 && cluster_.has_running_replica(name);
  };
  const auto brokers = broker_names(scenario_);
  const auto awaited = [&] {
    std::string behind;
    for (auto& [group, progress] : groups_) {
      const auto consumes = [&, name = group](const application_role& one) {
        return joined_[one.name].contains(name) && can_consume(one, name);
      };
      progress.is_finished = false;
      if (std::ranges::none_of(scenario_.applications, consumes)) continue;
      progress.problem = std::ranges::any_of(brokers, is_electing)
                           ? "a broker name has no master"
                           : measure(cluster_.client_during_faults(), group, progress);
      progress.is_finished =
        progress.problem.empty() && std::ranges::none_of(brokers, lacks_master);
      behind += progress.problem;
    }
    return behind;
  };
  cluster_.await(awaited, limit);
  stop(true);
}

void applications::finish(std::chrono::milliseconds limit, const std::vector<audit_entry>& audit) {
  auto& processes = cluster_.processes();
  const auto is_behind = [&](const std::string& group) { return !groups_.at(group).is_finished; };
  const bool has_resent =
    std::ranges::count(audit, audit_entry::kind::resent_truncated, &audit_entry::what) > 0;
  for (auto& [group, progress] : groups_)
    if (has_resent || !progress.is_finished)
      progress = {.lag_max = progress.lag_max, .is_named = progress.is_named};
  for (const auto& one : scenario_.applications)
    if (!one.group.empty() && std::ranges::any_of(joined_[one.name], is_behind)
        && !is_replaced(scenario_, one) && !processes.own_exit_code(one.name))
      processes.start(one.name);
  const auto awaited = [&] {
    std::string behind;
    for (auto& [group, progress] : groups_)
      if (!progress.is_finished)
        progress.problem = measure(cluster_.operator_client(), group, progress);
    for (const auto& one : scenario_.applications)
      for (const auto& group : joined_[one.name])
        if (processes.is_running(one.name)) behind += groups_.at(group).problem;
    return behind;
  };
  cluster_.await(awaited, limit);
  stop(true);
}

verdict applications::exit_verdict(const application_role& application) {
  const auto code = cluster_.processes().own_exit_code(application.name).value_or(0);
  verdict result{.promise = application.name + " does not exit with an error",
                 .is_kept = code == 0,
                 .who = application.name,
                 .inputs = 1};
  if (code != 0)
    result.detail = "exit code " + std::to_string(code) + ": "
                    + cluster_.processes().last_output(application.name);
  return result;
}

verdict applications::run_check(const application_role& application) {
  auto& processes = cluster_.processes();
  const auto name = check_of(application);
  processes.start(name);
  auto problem = cluster_.await(
    [&] { return processes.is_running(name) ? "it has not exited within two minutes" : ""; },
    check_limit);
  processes.kill({name});
  if (const auto code = processes.own_exit_code(name).value_or(0); code != 0)
    problem = "exit code " + std::to_string(code);
  if (!problem.empty() && !is_repaired_ && leaves_faults(scenario_))
    problem += " while faults remained (repairBeforeChecks removes them first)";
  const auto output = processes.last_output(name);
  return {.promise = name + " passes",
          .is_kept = problem.empty(),
          .detail =
            problem.empty() ? output.substr(output.rfind('\n') + 1) : problem + ": " + output,
          .who = application.name,
          .inputs = 1};
}

void applications::run_checks(const std::vector<event>& events,
                              const std::vector<audit_entry>& audit) {
  for (const auto& one : scenario_.applications) {
    if (one.check.empty() || checks_.contains(one.name)) continue;
    write_private_file(acknowledged_file(cluster_),
                       acknowledged_lines(scenario_, events, audit, one.topic));
    checks_.emplace(one.name, run_check(one));
  }
}

std::vector<verdict> applications::judge(chronicle& run) {
  run_checks(run.events, run.end.audit);
  constexpr std::size_t output_bytes_max = 256 << 10;
  std::vector<verdict> verdicts;
  verdicts.reserve(groups_.size());
  for (const auto& [group, progress] : groups_)
    if (!progress.is_abandoned)
      verdicts.push_back(
        {.promise =
           group + " catches up"
           + (progress.lag_max > 0 ? " to a lag of " + std::to_string(progress.lag_max) : ""),
         .is_kept = progress.problem.empty(),
         .detail = progress.problem.empty()
                     ? "lag " + std::to_string(progress.lag) + ", "
                         + std::to_string(progress.dead_letters) + " dead letters"
                     : progress.problem,
         .who = group,
         .inputs = 1});
  for (const auto& one : scenario_.applications) {
    verdicts.push_back(exit_verdict(one));
    run.outputs.push_back({one.name, cluster_.processes().last_output(one.name, output_bytes_max)});
    if (one.check.empty()) continue;
    verdicts.push_back(checks_.at(one.name));
    run.outputs.push_back(
      {check_of(one), cluster_.processes().last_output(check_of(one), output_bytes_max)});
  }
  return verdicts;
}

} // namespace cafmq::scenario
