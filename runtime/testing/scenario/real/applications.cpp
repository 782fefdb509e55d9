#include "runtime/testing/scenario/real/applications.hpp"

#include <algorithm>
#include <filesystem>

#include "actors/rules/name_rules.hpp"
#include "messages/names.hpp"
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
std::string acknowledged_lines(const story& of, const chronicle& run, const std::string& topic) {
  std::string lines;
  for (const auto& one : run.events) {
    if (one.what != happening::acknowledged || !one.text.empty()) continue;
    const auto& sender =
      std::get<sender_role>(std::ranges::find(of.clients, one.who, &client_role::name)->does);
    const bool is_withheld =
      sender.transactions
      && (sender.is_undecided || end_of(number_of(one.message)) == transaction_state::rollback);
    const bool is_recalled = std::ranges::any_of(run.end.audit, [&](const audit_entry& entry) {
      return entry.message == one.message
             && (entry.what == audit_entry::kind::recalled
                 || entry.what == audit_entry::kind::recall_unknown);
    });
    if (!is_withheld && !is_recalled && (topic.empty() || sender.topic == topic))
      lines.append(one.message).append("\n");
  }
  return lines;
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
    auto& lag_max = groups_[one.group].lag_max;
    lag_max = one.lag_max.value_or(lag_max);
  }
}

std::string applications::missing_member(const application_role& application) {
  auto& processes = cluster_.processes();
  if (!processes.is_running(application.name))
    throw std::runtime_error(application.name + " has exited with code "
                             + std::to_string(processes.own_exit_code(application.name).value_or(0))
                             + " before it joined the group " + application.group + ":\n"
                             + processes.last_output(application.name));
  const auto started =
    std::ranges::count_if(scenario_.applications, [&](const application_role& one) {
      return one.group == application.group && processes.has_run(one.name);
    });
  const auto group = admin{cluster_.operator_client()}.describe_group({application.group});
  if (group && std::ssize(group->members) >= started) return {};
  return application.name + " has not joined the group " + application.group
         + " within two minutes. It must use that group, and take the address and the user from "
           "its environment, as docs/scenarios.md shows. Its output ends with:\n"
         + processes.last_output(application.name);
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

void applications::heal() {
  auto& processes = cluster_.processes();
  for (const auto& one : scenario_.applications) {
    processes.thaw(one.name);
    if (!one.group.empty() && !processes.own_exit_code(one.name)) processes.start(one.name);
  }
  stop(false);
}

void applications::stop(bool with_consumers) {
  auto& processes = cluster_.processes();
  std::vector<std::string> names;
  for (const auto& one : scenario_.applications)
    if (with_consumers || one.group.empty()) processes.stop(names.emplace_back(one.name));
  const auto runs = [&](const std::string& name) { return processes.is_running(name); };
  cluster_.await([&] { return std::ranges::any_of(names, runs) ? "one runs" : ""; },
                 application_stop_limit);
  processes.kill(names);
}

/// A program may go on sending, so the goal in each queue is its end at the first look.
std::string applications::measure(const std::string& group, group_progress& progress) {
  admin observer{cluster_.operator_client()};
  const auto waiting =
    observer.scheduled_messages({.topic = {}, .count_max = 1'000, .with_retries = true});
  auto known = observer.describe_group({group});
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
  const auto retries = retry_topic_of({group});
  progress.lag = std::ranges::count(waiting->messages, retries, &scheduled_message::topic);
  for (const auto& [queue, now] : known->queues) {
    const auto end =
      queue.topic == retries ? now.max : progress.ends.try_emplace(queue, now.max).first->second;
    progress.lag +=
      std::max<std::int64_t>(0, std::min(now.lag(), end - std::max(now.committed, now.min)));
  }
  if (progress.ends.empty()) return "it has no offset in any topic";
  if (progress.lag > progress.lag_max)
    return std::to_string(progress.lag) + " messages are not consumed";
  const auto dead = observer.dead_letters({group}, 10'000);
  if (dead) progress.dead_letters = std::ssize(*dead);
  return dead.message();
}

void applications::finish(std::chrono::milliseconds limit) {
  const auto awaited = [&] {
    std::string behind;
    for (auto& [group, progress] : groups_)
      progress.problem = measure(group, progress);
    for (const auto& one : scenario_.applications)
      if (!one.group.empty() && cluster_.processes().is_running(one.name))
        behind += groups_.at(one.group).problem;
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
  const auto output = processes.last_output(name);
  return {.promise = name + " passes",
          .is_kept = problem.empty(),
          .detail =
            problem.empty() ? output.substr(output.rfind('\n') + 1) : problem + ": " + output,
          .who = application.name,
          .inputs = 1};
}

std::vector<verdict> applications::judge(chronicle& run) {
  constexpr std::size_t output_bytes_max = 256 << 10;
  std::vector<verdict> verdicts;
  verdicts.reserve(groups_.size());
  for (const auto& [group, progress] : groups_)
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
    write_private_file(acknowledged_file(cluster_), acknowledged_lines(scenario_, run, one.topic));
    verdicts.push_back(run_check(one));
    run.outputs.push_back(
      {check_of(one), cluster_.processes().last_output(check_of(one), output_bytes_max)});
  }
  return verdicts;
}

} // namespace cafmq::scenario
