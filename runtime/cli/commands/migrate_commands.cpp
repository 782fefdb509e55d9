#include "runtime/cli/commands/migrate_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <thread>

#include "runtime/cli/file_change.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/migration/migration_check.hpp"
#include "runtime/migration/migration_steps.hpp"

namespace cafmq::program {

namespace {

wall_time_ms migration_time() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

std::string backlog_text(const migration::backlog& owed) {
  std::string groups;
  for (const auto& group : owed.lagging_groups)
    groups.append(groups.empty() ? "; lagging groups: " : ", ").append(group);
  return "lag " + std::to_string(owed.total_lag()) + ", retries " + std::to_string(owed.retries)
         + ", delayed " + std::to_string(owed.delayed) + ", timers " + std::to_string(owed.timers)
         + ", transactions " + std::to_string(owed.transactions) + ", pops "
         + std::to_string(owed.pops) + groups
         + (owed.total_unread() == 0
              ? ""
              : "; " + std::to_string(owed.total_unread()) + " unread messages stay in its store");
}

/// Returns whether producers have yet to move.
bool add_topic_steps(change_plan& plan, const migration::cluster_state& state) {
  std::set<topic_name> topics;
  for (const auto& source : state.sources)
    for (const auto& one : source.topics)
      topics.insert(one.first);
  const auto held = migration::held_topics(state);
  bool moves_writes = false;
  for (const auto& topic : topics) {
    const auto subject = "topic " + topic.value;
    const auto wanted = migration::final_config(state, topic);
    const bool has_keys = migration::is_compacted(state, topic);
    const auto narrowed =
      has_keys ? migration::with_target_of(state, topic) : migration::cluster_state{};
    std::string from, to;
    for (const auto& target : (has_keys ? narrowed : state).targets) {
      to.append(to.empty() ? "" : ", ").append(target.name.value);
      if (target.topics.contains(topic)) continue;
      plan.steps.push_back({.subject = subject,
                            .broker = target.name.value,
                            .after = std::to_string(wanted.write_queues) + " queues"});
      moves_writes = true;
    }
    for (const auto& source : state.sources) {
      if (const auto own = source.topics.find(topic);
          own != source.topics.end() && own->second.writable())
        from.append(from.empty() ? "" : ", ").append(source.name.value);
      if (migration::has_uncopied_keys(source, topic))
        plan.steps.push_back(
          {.subject = subject, .broker = source.name.value, .field = "keys", .after = "copied"});
    }
    const bool is_ordered = state.ordered.contains(topic);
    if (!from.empty())
      plan.steps.push_back(
        {.subject = subject,
         .field = "producers",
         .before = from,
         .after = to,
         .effect = is_ordered ? "consumers wait until the old queues are empty" : ""});
    else if (held.contains(topic))
      plan.steps.push_back(
        {.subject = subject, .field = "consumers", .before = "held", .after = to});
    moves_writes = moves_writes || !from.empty();
  }
  return moves_writes;
}

/// What the command will not wait for, before it says that the old brokers can be stopped.
void add_abandoned(change_plan& plan, const migration::cluster_state& state,
                   const migration::migration_options& options) {
  for (const auto& group : options.ignored_groups)
    plan.warnings.push_back(std::string{"what group "}.append(group).append(
      " has not consumed stays on the old brokers"));
  if (!state.drops_unread) return;
  plan_loss unread{
    .kind = "unread", .text = "unread messages will be left on the old brokers", .count = 0};
  std::map<topic_name, std::int64_t> by_topic;
  std::set<std::string> readers;
  for (const auto& source : state.sources) {
    for (const auto& [topic, count] : source.owed.unread)
      if (count > 0) by_topic[topic] += count;
    readers.insert(source.owed.unknown_readers.begin(), source.owed.unknown_readers.end());
  }
  for (const auto& [topic, count] : by_topic) {
    unread.count = unread.count.value_or(0) + count;
    unread.detail.append(unread.detail.empty() ? "" : ", ")
      .append(std::to_string(count))
      .append(" of topic ")
      .append(topic.value);
  }
  plan.losses.push_back(std::move(unread));
  for (const auto& who : readers)
    plan.losses.push_back({.kind = "unread", .text = "messages may be left unread by " + who});
}

/// One command's view of the cluster, and its output.
class rolling_migration {
public:
  explicit rolling_migration(const live_migration_options& options)
      : as_json_(options.client.json), config_(client_settings(options.client).client),
        calls_(config_),
        cluster_(calls_, {config_.namesrv_addr,
                          options.cluster,
                          options.is_reverse,
                          std::int64_t{options.settle_seconds} * 1'000,
                          {options.ordered.begin(), options.ordered.end()},
                          {options.unordered.begin(), options.unordered.end()},
                          {options.ignored_groups.begin(), options.ignored_groups.end()},
                          options.drops_unread}),
        state_(cluster_.read()) {
    if (state_.sources.empty())
      throw command_failed(exit_code::not_found, "cluster " + cluster_.options().cluster
                                                   + " has no broker of " + kind_of_side(true));
  }

  exit_code check() {
    const bool may_start = report_differences();
    for (const auto& source : state_.sources)
      report_broker(source);
    if (as_json_)
      print(json_line{}.text("kind", "summary").flag("canStart", may_start).str() + "\n");
    else if (!may_start)
      print("cafmq migrate would refuse to start\n");
    else
      print("cafmq migrate can start"
            + (state_.targets.empty() ? " once a broker of " + kind_of_side(false) + " has joined"
                                      : std::string{})
            + "\n");
    return may_start ? exit_code::ok : exit_code::failed;
  }

  exit_code status() {
    require_targets();
    read_consumers();
    // Without a record, the last change may have been a moment ago.
    if (state_.last_change == 0) state_.last_change = migration_time();
    const bool is_done = report_brokers();
    print(as_json_ ? summary_line(is_done) + "\n" : summary_text(is_done));
    return is_done ? exit_code::ok : exit_code::not_found;
  }

  /// It prints the differences.
  change_plan plan() {
    require_targets();
    if (!report_differences())
      throw command_failed(exit_code::failed, "the migration is refused; nothing was changed");
    change_plan made{.summary = "move cluster " + cluster_.options().cluster + " to the brokers of "
                                + kind_of_side(false),
                     .json_lines = {json_line{}.text("kind", "plan").str()}};
    const bool moves_writes = add_topic_steps(made, state_);
    const auto add = [&](const std::string& kind, const std::string& name,
                         const std::string& text) {
      if (kind != "warning") made.steps.push_back({.subject = kind + " " + name, .after = text});
    };
    if (moves_writes) {
      migration::copy_users(cluster_, state_, add, migration::copy_mode::preview);
      migration::copy_groups(cluster_, state_, add, migration::copy_mode::preview);
    }
    add_abandoned(made, state_, cluster_.options());
    return made;
  }

  change_result run(bool waits) {
    if (state_.last_change == 0) {
      state_.last_change = migration_time();
      migration::note_change(cluster_, state_.last_change);
    }
    const auto pause = std::chrono::milliseconds{std::min<std::int64_t>(settle_ms() / 4, 5'000)};
    for (bool is_first = true;; is_first = false) {
      if (advance(is_first)) read_again();
      const bool is_done = report_brokers();
      if (is_done || !waits || needs_operator())
        return {.brokers = {{.state = is_done ? change_state::done : change_state::partly_done}},
                .text = summary_text(is_done),
                .json_lines = {summary_line(is_done)}};
      std::this_thread::sleep_for(pause);
      read_again();
    }
  }

private:
  std::int64_t settle_ms() const { return cluster_.options().settle_ms; }

  std::string kind_of_side(bool is_source) const {
    return is_source == cluster_.options().is_reverse ? "CafMQ" : "Apache RocketMQ";
  }

  void require_targets() const {
    if (state_.targets.empty())
      throw command_failed(exit_code::failed,
                           "cluster " + cluster_.options().cluster + " has no broker of "
                             + kind_of_side(false)
                             + "; start one with the same brokerClusterName and namesrvAddr, and "
                               "its own brokerName");
  }

  /// A source that leaves the routes may have crashed with unfinished messages.
  void read_again() {
    auto fresh = cluster_.read();
    for (const auto& source : state_.sources)
      if (std::ranges::find(fresh.sources, source.name, &migration::master::name)
            == fresh.sources.end()
          && !stoppable_.contains(source.name))
        throw command_failed(exit_code::failed, "broker " + source.name.value
                                                  + " has left before it was drained; start it, "
                                                    "and repeat the command");
    state_ = std::move(fresh);
    apply_consumers();
    require_targets();
  }

  void read_consumers() {
    consumers_ = cluster_.read_consumers(state_);
    apply_consumers();
  }

  void apply_consumers() {
    state_.ordered.insert(consumers_.orderly.begin(), consumers_.orderly.end());
    migration::add_broadcasts(state_, consumers_.broadcast);
  }

  void report(const std::string& kind, const std::string& name, const std::string& text) const {
    if (as_json_)
      print(json_line{}.text("kind", kind).text("name", name).text("text", text).str() + "\n");
    else
      print(printable_line(kind + (kind == "refused" || kind == "differs" ? ": " : " ") + name
                           + ": " + text)
            + "\n");
  }

  /// False: one of them forbids the migration.
  bool report_differences() {
    read_consumers();
    const auto found = migration::check_cluster(cluster_, state_, consumers_);
    for (const auto& one : found)
      report(one.is_refused ? "refused" : "differs", one.subject, one.text);
    return std::ranges::none_of(found, &migration::difference::is_refused);
  }

  /// The time is recorded before and after, so that an interrupted change is waited for, too.
  bool advance(bool is_first) {
    const migration::change_listener listener = [&](auto&&... parts) { report(parts...); };
    const auto steps = migration::next_steps(state_, migration_time(), settle_ms());
    const auto has = [&](migration::step_kind kind) {
      return std::ranges::find(steps, kind, &migration::step::kind) != steps.end();
    };
    // Not later than the switch: afterwards the new brokers have the newer users and groups.
    if (has(migration::step_kind::switch_writes)
        || (state_.is_reverse && has(migration::step_kind::copy_keys))
        || (is_first && has(migration::step_kind::copy))) {
      migration::copy_users(cluster_, state_, listener);
      migration::copy_groups(cluster_, state_, listener);
    }
    if (steps.empty()) return false;
    migration::note_change(cluster_, migration_time());
    for (const auto& one : steps)
      migration::carry_out(cluster_, state_, one, listener);
    migration::note_change(cluster_, migration_time());
    return true;
  }

  /// Prints the line only if it has changed. Returns whether the broker can be stopped.
  bool report_broker(const migration::master& source) {
    const auto& owed = source.owed;
    const auto why = state_.targets.empty()
                       ? "no broker can replace it"
                       : migration::why_needed(state_, source, migration_time(), settle_ms());
    const auto line =
      as_json_ ? json_line{}
                   .text("kind", "broker")
                   .text("name", source.name.value)
                   .number("lag", owed.total_lag())
                   .number("retries", owed.retries)
                   .number("delayed", owed.delayed)
                   .number("timers", owed.timers)
                   .number("transactions", owed.transactions)
                   .number("pops", owed.pops)
                   .number("unread", owed.total_unread())
                   .texts("laggingGroups", {owed.lagging_groups.begin(), owed.lagging_groups.end()})
                   .flag("canStop", why.empty())
                   .text("text", why)
                   .str()
               : printable_line("broker " + source.name.value + ": "
                                + (why.empty() ? "can be stopped" : "is needed, because " + why)
                                + " (" + backlog_text(owed) + ")");
    if (std::exchange(printed_[source.name], line) != line) print(line + "\n");
    if (why.empty())
      stoppable_.insert(source.name);
    else
      stoppable_.erase(source.name);
    return why.empty();
  }

  bool report_brokers() {
    bool all = true;
    for (const auto& source : state_.sources)
      all = report_broker(source) && all;
    return all;
  }

  /// Waiting longer would show nothing new.
  bool needs_operator() const {
    return std::ranges::all_of(state_.sources, [&](migration::master source) {
      source.owed.uncounted.clear();
      source.owed.unread.clear();
      source.owed.unknown_readers.clear();
      return migration::why_needed(state_, source, migration_time(), settle_ms()).empty();
    });
  }

  static std::string summary_line(bool is_done) {
    return json_line{}.text("kind", "summary").flag("canStop", is_done).str();
  }

  std::string summary_text(bool is_done) const {
    return is_done ? "all brokers of " + kind_of_side(true) + " can be stopped\n" : "";
  }

  bool as_json_;
  client_config config_;
  migration::server_calls calls_;
  migration::live_cluster cluster_;
  migration::cluster_state state_;
  migration::consumer_modes consumers_;
  std::map<broker_name, std::string> printed_;
  std::set<broker_name> stoppable_;
};

exit_code run_migration(const live_migration_options& options, const plan_flags& flags,
                        bool waits) {
  bool is_unfinished = false;
  const auto code = run_file_change(flags, options.client.json, [&] {
    const auto moving = std::make_shared<rolling_migration>(options);
    return planned_change{moving->plan(), [moving, waits, &is_unfinished] {
                            auto outcome = moving->run(waits);
                            is_unfinished = outcome.state() != change_state::done;
                            return outcome;
                          }};
  });
  return is_unfinished ? exit_code::not_found : code;
}

} // namespace

void add_live_migration_options(CLI::App& command, live_migration_options& options) {
  const auto add_list = [&](const char* name, std::vector<std::string>& to, const char* type,
                            const char* help) {
    command.add_option(name, to, help)->type_name(type)->take_all()->allow_extra_args(false);
  };
  command.add_option("--cluster", options.cluster, "The cluster, if the name servers know several")
    ->type_name("NAME");
  command.add_flag("--reverse", options.is_reverse, "Move from CafMQ's brokers back to Apache's");
  command
    .add_option("--settle", options.settle_seconds,
                "Time in which all clients learn a new route and rebalance; default 60")
    ->type_name("SECONDS")
    ->check(above_zero);
  add_list("--ordered", options.ordered, "TOPIC", "Keep the order of this topic, too");
  add_list("--unordered", options.unordered, "TOPIC",
           "Move this topic without a pause, and without keeping its order");
  add_list("--ignore-group", options.ignored_groups, "GROUP", "Do not wait for this group's lag");
  command.add_flag("--drop-unread", options.drops_unread,
                   "Give up dead letters, abandoned transactions, topics without a group, and what "
                   "broadcasting groups and light queues have left");
}

exit_code check_live_cluster(const live_migration_options& options) {
  return rolling_migration{options}.check();
}

void add_rolling_migration(CLI::App& migrate, action& chosen) {
  const auto options = std::make_shared<live_migration_options>();
  const auto is_once = std::make_shared<bool>(false);
  migrate.require_subcommand(0, 1);
  migrate.description("Move a live cluster from Apache RocketMQ's brokers to CafMQ's");
  add_client_options(migrate, options->client);
  add_live_migration_options(migrate, *options);
  migrate.add_flag("--no-wait", *is_once, "Run the steps that are due now, and exit");
  const auto flags = std::make_shared<plan_flags>();
  add_plan_flags(migrate, *flags);
  migrate.footer("Copies users, groups and topics, moves the producers, copies the keys of "
                 "compacted topics, and waits until the old "
                 "brokers can be stopped. It can be interrupted and repeated. Exit code 3: they "
                 "are still needed.");
  migrate.callback([&chosen, &migrate, options, flags, is_once] {
    if (migrate.get_subcommands().empty())
      chosen = [=] { return run_migration(*options, *flags, !*is_once); };
  });
  auto* status =
    migrate.add_subcommand("status", "Show what each old broker has not finished; changes nothing");
  add_client_options(*status, options->client);
  add_live_migration_options(*status, *options);
  status->footer("Exit code 0: the old brokers can be stopped; 3: they are still needed.");
  status->callback(
    [&chosen, options] { chosen = [options] { return rolling_migration{*options}.status(); }; });
}

} // namespace cafmq::program
