#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/admin/changes/setting_plans.hpp"
#include "runtime/admin/cluster_questions.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct live_options : change_options {
  std::vector<std::string> keys; ///< for `set` with their values
  broker_choice where;
  std::string address;
};

exit_code change_live(const live_options& options, const change_settings& wanted) {
  auto cluster = open_admin(options);
  return run_change(options,
                    [&] { return plan_settings(cluster, wanted, options.where, options.address); });
}

void show_settings_of(const live_options& options, const broker_info& broker,
                      const broker_settings& shown, text_table& table) {
  for (const auto& line : shown.lines) {
    const auto key = line.substr(0, line.find('='));
    const auto is_named = [&](const std::string& one) {
      return key == one || key.ends_with("." + one);
    };
    if (!options.keys.empty() && std::ranges::none_of(options.keys, is_named)) continue;
    const auto value = line.substr(std::min(key.size() + 1, line.size()));
    table.add({broker.name.value, broker.address, key, value});
    if (options.json)
      print(replica_line(broker).text("key", key).text("value", value).str() + "\n");
  }
}

exit_code show_live(const live_options& options) {
  auto cluster = open_admin(options);
  const auto is_wanted = [&](const cluster_name& in, const broker_name& name,
                             const std::string& address) {
    return is_chosen(options.where, in, name)
           && (options.address.empty() || options.address == address);
  };
  text_table table{{"broker", "address", "key", "value"}};
  std::vector<unreachable_broker> gaps;
  for (const auto& broker : value_or_fail(cluster.brokers())) {
    if (!is_wanted(broker.cluster, broker.name, broker.address)) continue;
    if (const auto shown = cluster.settings(broker))
      show_settings_of(options, broker, *shown, table);
    else if (shown.code() == errc::no_permission)
      throw failed_command(shown.error());
    else
      gaps.push_back({broker.name, shown.message()});
  }
  for (const auto& one : value_or_fail(cluster.missing_brokers()))
    if (is_wanted(one.cluster, one.broker, one.address))
      gaps.push_back({one.broker, "the replica of " + one.broker.value + " at " + one.address
                                    + " is " + missing_text(one.missing_ms)});
  if (table.empty() && gaps.empty())
    throw command_failed(
      exit_code::not_found,
      "no selected running broker has such a key; cafmq config show lists the keys");
  if (!options.json && !table.empty()) print(table.render());
  return end_with(gaps, "its settings are unknown");
}

CLI::App* add_live_command(CLI::App& config, const char* name, const char* about,
                           live_options& options) {
  auto* command = config.add_subcommand(name, about);
  command->add_option("-c,--cluster", options.where.cluster, "Only brokers of this cluster");
  command->add_option("-b,--broker", options.where.broker, "Only the replicas of this broker");
  command->add_option("--at", options.address, "Only the replica at this address")
    ->type_name("HOST:PORT");
  return command;
}

} // namespace

void add_live_config_commands(CLI::App& config, action& chosen) {
  auto options = std::make_shared<live_options>();

  auto* get =
    add_live_command(config, "get", "Show the effective settings of running brokers", *options);
  get->add_option("KEY", options->keys, "Only these keys");
  add_client_options(*get, *options);
  get->footer("Exits with 1 if a selected replica is missing or does not respond.");
  get->callback([&chosen, options] { chosen = [options] { return show_live(*options); }; });

  auto* set = add_live_command(config, "set", "Change settings of running brokers", *options);
  set->add_option("SETTING", options->keys, "KEY=VALUE, such as fileReservedTime=168")
    ->type_name("KEY=VALUE") // CLI11 2.4 allows no = in a name
    ->required();
  set->footer("Every broker validates the change before any applies it. It is saved in the "
              "broker's store, and stays in effect until config reset, or until the key is edited "
              "in the configuration file.\n"
              "Exits with 1 if a key needs a restart, or a replica is offline.");
  set->callback(
    [&chosen, options] { chosen = [options] { return change_live(*options, {options->keys}); }; });

  auto* reset = add_live_command(
    config, "reset", "Return settings of running brokers to their configured values", *options);
  reset->add_option("KEY", options->keys, "Keys that config set has changed")->required();
  reset->callback([&chosen, options] {
    chosen = [options] { return change_live(*options, {{}, options->keys}); };
  });

  for (auto* command : {set, reset})
    add_change_options(*command, *options);
}

} // namespace cafmq::program
