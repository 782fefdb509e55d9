#include <CLI/CLI.hpp>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include "config/config_show.hpp"
#include "runtime/cli/commands/migrate_commands.hpp"
#include "runtime/cli/rocketmq_options.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/node/start_check.hpp"
#include "runtime/storage/apache_store.hpp"

namespace cafmq::program {

namespace {

struct migrate_check_options {
  std::string path;
  rocketmq_options apache;
  std::vector<std::string> overrides;
  bool json = false;
  live_migration_options live; ///< without a path
};

/// Prints each line as it is found, and counts those that would stop the start.
class migration_report {
public:
  explicit migration_report(bool as_json) : as_json_(as_json) {}

  /// `kind`: refused, differs, ignored or setting.
  void add(const std::string& kind, const config_fault& what) {
    if (kind == "refused") ++refusals_;
    if (!as_json_) return print(kind + ": " + printable_line(to_line(what)) + "\n");
    print(json_line{}
            .text("kind", kind)
            .text("where", what.where)
            .text("key", what.path)
            .text("text", to_line({"", "", what.sentence, what.meant}))
            .str()
          + "\n");
  }

  void add_findings(const std::vector<finding>& of_start, const broker_config& broker) {
    for (const auto& list : {of_start, apache_store_remarks(broker.store.store_path_root_dir)})
      for (const auto& found : list)
        add(found.weight == finding::severity::fault ? "refused" : "differs",
            {"", "", found.text, ""});
  }

  exit_code finish(const std::string& success) const {
    if (as_json_)
      print(json_line{}.text("kind", "summary").flag("canStart", refusals_ == 0).str() + "\n");
    else
      print((refusals_ == 0 ? success : "CafMQ would refuse to start") + "\n");
    return refusals_ == 0 ? exit_code::ok : exit_code::failed;
  }

private:
  bool as_json_;
  int refusals_ = 0;
};

/// The settings that differ from CafMQ's defaults.
void add_changed_defaults(const settings& values, migration_report& to) {
  for (const auto& field : shown_fields(values))
    if (!field.is_default)
      to.add("setting",
             {"", std::string{field.section} + "." + std::string{field.key}, field.value, ""});
}

exit_code check_configuration(const migrate_check_options& options) {
  const auto found = read_rocketmq_file(options.path, options.apache, options.overrides);
  const auto& values = found.read.values;
  migration_report report{options.json};
  if (found.read.faults.empty()) add_changed_defaults(values, report);
  for (const auto& key : found.without_effect)
    report.add("ignored", {"", key, "has no effect here", ""});
  for (const auto& note : found.notes)
    report.add("differs", note);
  for (const auto& fault : found.read.faults)
    report.add("refused", fault);
  if (found.works_only_alone)
    report.add("refused",
               {"", "trustedAddresses",
                "is missing, so this broker could not work with other nodes. List the machines of "
                "all brokers, name servers and controllers, or set clusterTlsMode",
                ""});
  if (found.read.faults.empty())
    report.add_findings(check_start(values, found.store), values.broker);
  else if (values.has("broker"))
    report.add_findings(check_apache_store(values.broker, found.store), values.broker);
  const auto& root = values.broker.store.store_path_root_dir;
  const bool is_new = values.has("broker") && segment_bytes_in(root + "/commitlog") == 0
                      && (found.store.commit_log_directory.empty()
                          || segment_bytes_in(found.store.commit_log_directory) == 0);
  return report.finish("CafMQ would run: " + roles_text(values)
                       + (is_new ? ", with an empty store in " + root : ""));
}

/// The size of a file with a number as its name, below `folder`; 0 if there is none.
std::int64_t first_file_bytes(const std::string& folder) {
  std::error_code unknown;
  for (std::filesystem::recursive_directory_iterator one{folder, unknown}, end;
       !unknown && one != end; one.increment(unknown))
    if (one->is_regular_file(unknown) && one->file_size(unknown) > 0
        && one->path().filename().string().find_first_not_of("0123456789") == std::string::npos)
      return static_cast<std::int64_t>(one->file_size(unknown));
  return 0;
}

exit_code check_store_alone(const migrate_check_options& options) {
  auto values = standalone_settings();
  values.sections = {"namesrv", "broker", "store"};
  values.name_server.listen_port = values.broker.listen_port = 0;
  auto& broker = values.broker;
  broker.store.store_path_root_dir = options.path;
  broker.authentication_enabled = true; // so that users are tried, if there are any
  migration_report report{options.json};
  const auto bytes = segment_bytes_in(options.path + "/commitlog");
  if (bytes != 0) {
    broker.store.mapped_file_size_commit_log = bytes;
    report.add("setting", {"", "store.mappedFileSizeCommitLog", std::to_string(bytes), ""});
  }
  if (bytes == 0 && check_apache_store(broker, {}).empty()
      && !std::filesystem::exists(options.path + "/config/topics.json"))
    throw command_failed(exit_code::wrong_use,
                         options.path
                           + " holds no store; name a storePathRootDir, or a broker.conf");
  if (const auto queue_bytes = first_file_bytes(options.path + "/consumequeue");
      queue_bytes != 0 && queue_bytes != broker.store.mapped_file_size_consume_queue) {
    broker.store.mapped_file_size_consume_queue = queue_bytes;
    report.add("setting",
               {"", "store.mappedFileSizeConsumeQueue", std::to_string(queue_bytes), ""});
  }
  const auto index_bytes = first_file_bytes(options.path + "/index");
  constexpr std::int64_t default_index_bytes = 420'000'040;
  if (index_bytes == 0 || index_bytes == default_index_bytes) {
    report.add_findings(check_start(values), broker);
    return report.finish("CafMQ can open this store");
  }
  report.add("differs", {"", "",
                         "the index needs the maxHashSlotNum and maxIndexNum of its broker, so the "
                         "start was not tried; check the broker.conf instead",
                         ""});
  report.add_findings(check_apache_store(broker, {}), broker);
  return report.finish("CafMQ can read the formats of this store");
}

exit_code check_anything(const migrate_check_options& options) {
  if (!options.path.empty())
    return std::filesystem::is_directory(options.path) ? check_store_alone(options)
                                                       : check_configuration(options);
  auto live = options.live;
  live.client.name_servers = options.apache.name_servers;
  live.client.overrides = options.overrides;
  live.client.json = options.json;
  return check_live_cluster(live);
}

} // namespace

void add_migrate_check_command(CLI::App& migrate, action& chosen) {
  add_rolling_migration(migrate, chosen);
  auto options = std::make_shared<migrate_check_options>();
  auto* check =
    migrate.add_subcommand("check", "List what would differ with a cluster, configuration or store "
                                    "of Apache RocketMQ; changes nothing");
  check->add_option("PATH", options->path,
                    "A broker.conf, whose store is checked too, the file of a name server or "
                    "controller, or a store's directory; without it, the live cluster at -n");
  if (const char* named = std::getenv("CAFMQ_CONFIG")) options->live.client.config_file = named;
  check
    ->add_option(
      "--config", options->live.client.config_file,
      "For a live cluster: use the client section of this file; default: the variable CAFMQ_CONFIG")
    ->type_name("FILE");
  add_live_migration_options(*check, options->live);
  add_rocketmq_options(*check, options->apache, nullptr);
  check
    ->add_option(
      "--set", options->overrides,
      "Override a key, as with cafmq node; for a live cluster, a key of the client section")
    ->type_name("KEY=VALUE")
    ->take_all()
    ->allow_extra_args(false);
  check->add_flag("--json", options->json, "JSON for scripts: one object per line");
  check->footer("With a path, run it as the user, in the directory and with the variables of the "
                "broker. Exit code 1: CafMQ or the migration would refuse to start, or the broker "
                "could not work with others.");
  check->callback([&chosen, options] { chosen = [options] { return check_anything(*options); }; });
}

} // namespace cafmq::program
