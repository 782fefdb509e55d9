#include "runtime/cli/commands/lane_commands.hpp"

#include <CLI/CLI.hpp>
#include <memory>

#include "messages/topic_retention.hpp"
#include "runtime/admin/changes/group_plans.hpp"
#include "runtime/cli/change_command.hpp"

namespace cafmq::program {

namespace {

struct lane_options : change_options {
  std::string parent;
  std::string lane;
  std::string absence;
  lane_alteration change;
};

std::chrono::seconds absence_in(const std::string& text) {
  if (text == "off") return {};
  const auto time = parse_retention(text);
  if (!time || time->count() == 0 || *time > std::chrono::days{7} || std::isdigit(text.back()) != 0)
    throw command_failed(exit_code::wrong_use,
                         "--absence is a time such as 30s, 5m or 2h, of at most 7d, or off");
  return *time;
}

exit_code change_lane(lane_options& options) {
  if (!options.absence.empty()) options.change.absence = absence_in(options.absence);
  auto cluster = open_admin(options);
  const lane_update request{{options.parent}, {options.lane}, options.change};
  return run_change(options, [&] { return plan_lane_update(cluster, request); });
}

} // namespace

void add_lane_commands(CLI::App& group, action& chosen) {
  using verb = lane_alteration::verb;
  auto* lane = group.add_subcommand(
    "lane", "Give a part of a group's messages to another group, such as a canary");
  lane->require_subcommand(1);
  const auto options = std::make_shared<lane_options>();
  const auto add = [&](verb what, const char* name, const char* about, const char* footer) {
    auto* command = lane->add_subcommand(name, about)->footer(footer);
    command->add_option("PARENT", options->parent, "The group that has the messages")->required();
    command->add_option("LANE", options->lane, "The group that gets a part of them")->required();
    if (what != verb::close) {
      command->add_option_function<std::string>(
        "--filter", [options](const std::string& text) { options->change.filter = text; },
        "Only messages whose properties match this SQL92 condition; empty: all. For ordered "
        "consumers it may use only __SHARDINGKEY");
      command
        ->add_option(
          "--percent", options->change.percent,
          "Only this share of the message groups or keys; initially 100 with a filter, else 0")
        ->check(CLI::Range(0, 100));
      command
        ->add_option(
          "--absence", options->absence,
          "After this time without consumers, the parent gets the lane's messages; initially 5m")
        ->type_name("TIME|off");
    }
    add_change_options(*command, *options);
    command->callback([&chosen, options, what] {
      options->change.action = what;
      chosen = [options] { return change_lane(*options); };
    });
  };
  add(
    verb::create, "create", "Create a lane, or reopen a closed one",
    "Start its consumers afterwards, with the lane as their group and the parent's subscriptions.");
  add(verb::set, "set", "Change which messages a lane gets",
      "It applies to messages that are stored from now on.");
  add(verb::close, "close", "Hand a lane's unfinished messages and retries to its parent",
      "Its consumers can keep running, and get nothing.");
}

} // namespace cafmq::program
