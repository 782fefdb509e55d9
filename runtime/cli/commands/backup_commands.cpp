#include "runtime/cli/commands/backup_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <thread>
#include <unistd.h>

#include "actors/broker/store/recovery/store_manifest.hpp"
#include "actors/broker/store/recovery/unfinished_restore.hpp"
#include "config/config_reader.hpp"
#include "config/default_paths.hpp"
#include "messages/errors.hpp"
#include "runtime/backup/backup_creation.hpp"
#include "runtime/backup/backup_restoring.hpp"
#include "runtime/backup/folder_location.hpp"
#include "runtime/backup/s3_location.hpp"
#include "runtime/backup/store_snapshot.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/net/file_limit.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::program {

namespace backup_commands {
namespace {

using std::chrono::steady_clock;

/// A group hands its pops to the metadata store after 1.1 s. The rest is for the write.
constexpr std::chrono::seconds offsets_margin{2};

struct backup_options {
  std::string location;
  backup::s3_options s3;
  std::string store;
  std::string config_file;
  std::string name;
  std::optional<double> wait_seconds;
  std::int64_t keep = 0;
  bool json = false;
  plan_flags flags;
};

template <class T>
T checked(caf::expected<T>&& outcome) {
  if constexpr (std::is_void_v<T>) {
    if (outcome) return;
  } else if (outcome) {
    return std::move(*outcome);
  }
  const auto code = code_of(outcome.error());
  throw command_failed(code == errc::config_invalid      ? exit_code::wrong_use
                       : code == errc::message_not_found ? exit_code::not_found
                                                         : exit_code::failed,
                       printable_line(sentence(outcome.error())));
}

std::shared_ptr<backup::object_location> open_location(const backup_options& options) {
  if (options.location.empty()) throw command_failed(exit_code::wrong_use, "LOCATION is empty");
  if (options.location.find("://") == std::string::npos)
    return std::make_shared<backup::folder_location>(options.location);
  auto settings =
    checked(backup::resolve_s3(options.location, options.s3, backup::process_variable));
  return checked(backup::s3_location::open(settings));
}

/// --store replaces the folder of the configuration file.
broker_config broker_of(const backup_options& options) {
  broker_config broker;
  if (const auto& file = options.config_file; !file.empty())
    broker = with_default_paths(usable(read_settings(read_file(file), file))).broker;
  auto& root = broker.store.store_path_root_dir;
  if (!options.store.empty()) root = options.store;
  if (root.empty())
    throw command_failed(exit_code::wrong_use, "name the store with --store, or with --config and "
                                               "a file that sets store.storePathRootDir");
  return broker;
}

void check_outside_store(const backup_options& options, const std::string& store) {
  if (options.location.starts_with(backup::s3_scheme)) return;
  const auto resolved = [](const std::string& path) {
    return (std::filesystem::weakly_canonical(std::filesystem::absolute(path)) / "").string();
  };
  if (resolved(options.location).starts_with(resolved(store)))
    throw command_failed(exit_code::wrong_use,
                         options.location + " is inside the store; specify a directory outside it");
}

/// A line on the terminal, or a JSON line each second.
backup::progress_callback progress_of(const backup_options& options, const char* what) {
  if (options.json)
    return [next = steady_clock::now() + std::chrono::seconds{1}](auto done, auto total) mutable {
      if (steady_clock::now() < next) return;
      next = steady_clock::now() + std::chrono::seconds{1};
      json_line line;
      line.text("kind", "progress").number("doneBytes", done).number("totalBytes", total);
      // Not `print`, which throws. It reports a closed output with the summary.
      std::fputs((line.str() + "\n").c_str(), stdout);
      std::fflush(stdout);
    };
  return [what, line = std::shared_ptr<progress_line>{}](auto done, auto total) mutable {
    if (!line) line = std::make_shared<progress_line>(what, total);
    line->update(done);
    if (done == total) line.reset();
  };
}

json_line backup_line(const char* kind, const backup::named_backup& one) {
  json_line line;
  line.text("kind", kind)
    .text("backup", one.name)
    .number("begun", one.index.begun)
    .text("storeId", one.index.store_id)
    .number("logBegin", one.index.log_begin.value)
    .number("logEnd", one.index.log_end.value)
    .number("bytes", one.index.used_bytes())
    .number("corruptFiles", std::ssize(one.index.corrupt_files()));
  return line;
}

std::string backup_text(const backup::named_backup& one) {
  return "backup " + one.name + " (" + readable_bytes(one.index.used_bytes()) + ")";
}

void print_fault(const backup_options& options, const std::string& text) {
  print(options.json ? json_line{}.text("kind", "fault").text("text", text).str() + "\n"
                     : "fault: " + printable_line(text) + "\n");
}

std::vector<std::string> corruption_warnings(const backup::named_backup& one) {
  std::vector<std::string> all;
  for (const auto& path : one.index.corrupt_files())
    all.push_back(std::string{"backup "}
                    .append(one.name)
                    .append(" has a corrupt record in ")
                    .append(path)
                    .append(", as its store had; another backup may have that message"));
  return all;
}

void warn_of_corrupt_records(const backup::named_backup& one) {
  for (const auto& text : corruption_warnings(one))
    std::fprintf(stderr, "cafmq: %s\n", printable_line(text).c_str());
}

std::function<void()> offsets_waiter(const backup_options& options, const broker_config& broker) {
  std::chrono::milliseconds wait = broker.flush_consumer_offset_interval + offsets_margin;
  if (options.wait_seconds)
    wait = std::chrono::milliseconds{std::llround(*options.wait_seconds * 1e3)};
  if (wait.count() == 0 || !backup::is_store_in_use(broker.store.store_path_root_dir)) return {};
  return
    [end = steady_clock::now() + wait, is_shown = !options.json && ::isatty(STDERR_FILENO) == 1] {
      if (is_shown && steady_clock::now() < end)
        std::fputs("waiting for the broker to save its offsets\n", stderr);
      std::this_thread::sleep_until(end);
    };
}

/// The store may be mounted read-only, which does not harm the backup.
void note_backup(const std::string& store, wall_time_ms time) {
  if (const auto noted = file_directory{store}.write_small(last_backup_path, std::to_string(time));
      !noted)
    std::fprintf(stderr, "cafmq: the broker cannot report the age of this backup: %s\n",
                 printable_line(sentence(noted.error())).c_str());
}

/// `expired`: the backups that it may remove.
change_result apply_backup(const backup_options& options, const broker_config& broker,
                           backup::object_location& location,
                           const std::vector<std::string>& expired) {
  raise_file_limit(); // each segment and retained file is held open
  const auto made = checked(backup::create_backup({.store = broker.store.store_path_root_dir,
                                                   .acl_file = broker.plain_acl_file,
                                                   .clock = system_wall_clock(),
                                                   .await_offsets = offsets_waiter(options, broker),
                                                   .progress = progress_of(options, "saved bytes")},
                                                  location));
  note_backup(broker.store.store_path_root_dir, made.backup.index.begun);
  change_result outcome;
  for (const auto& [path, position] : made.corrupt)
    outcome.brokers.push_back(
      {broker.broker_name, change_state::partly_done,
       std::string{path}
         .append(" has a corrupt record at log position ")
         .append(std::to_string(position.value))
         .append(", and so has this backup. No older backup is removed; back up another replica, "
                 "or again after the repair")});
  backup::pruned_backups pruned;
  if (options.keep > 0 && made.corrupt.empty()) {
    const auto removed = backup::prune_backups(location, options.keep, made.backup.name, &expired);
    if (removed)
      pruned = *removed;
    else
      outcome = interrupted_change(
        {errc::io_error, backup_text(made.backup)
                           + " is complete, but pruning failed: " + sentence(removed.error())});
  }
  outcome.json_lines = {backup_line("summary", made.backup)
                          .number("copiedBytes", made.copied_bytes)
                          .number("prunedBackups", pruned.backups)
                          .number("prunedBytes", pruned.bytes)
                          .str()};
  outcome.text =
    backup_text(made.backup) + " is complete; copied " + readable_bytes(made.copied_bytes) + "\n";
  if (!broker.store.tiered_store_file_path.empty())
    outcome.text += "it holds the catalog of the tier, but not its objects\n";
  if (options.keep > 0 && !outcome.error)
    outcome.text +=
      "old backups removed: " + grouped(pruned.backups) + " (" + readable_bytes(pruned.bytes)
      + (pruned.has_yielded ? "); another command is running, so the rest is left for later\n"
                            : ")\n");
  return outcome;
}

planned_change plan_backup(const backup_options& options) {
  const auto broker = broker_of(options);
  const auto& store = broker.store.store_path_root_dir;
  const auto location = open_location(options);
  check_outside_store(options, store);
  if (std::error_code unknown; !std::filesystem::exists(store + "/commitlog", unknown))
    checked(backup::take_snapshot(store, system_wall_clock()())); // it says why there is none
  change_plan plan{.summary = "back up " + store + " to " + location->description(),
                   .steps = {{.subject = "a new backup", .after = "of " + store}},
                   .json_lines = {json_line{}.text("kind", "plan").str()}};
  std::vector<std::string> expired;
  if (options.keep > 0) expired = checked(backup::backup_names(*location));
  expired.resize(static_cast<std::size_t>(
    std::clamp<std::int64_t>(std::ssize(expired) + 1 - options.keep, 0, std::ssize(expired))));
  for (const auto& name : expired)
    plan.steps.push_back({.subject = "backup " + name, .before = "stored"});
  if (!expired.empty())
    plan.losses.push_back(
      {.kind = "backups",
       .text = "older backups will be deleted",
       .count = std::ssize(expired),
       .detail = expired.front() + (expired.size() > 1 ? " to " + expired.back() : "")});
  return {std::move(plan),
          [=, &options] { return apply_backup(options, broker, *location, expired); }};
}

exit_code create(const backup_options& options) {
  return run_file_change(options.flags, options.json, [&] { return plan_backup(options); });
}

exit_code list(const backup_options& options) {
  const auto location = open_location(options);
  const auto names = checked(backup::backup_names(*location));
  if (names.empty()) checked(backup::load_backup(*location, {})); // it says why there is none
  auto code = exit_code::ok;
  text_table table{{"backup", "begun", "size"}};
  for (const auto& name : names) {
    const auto one = backup::load_backup(*location, name);
    if (!one) {
      print_fault(options, sentence(one.error()));
      code = exit_code::failed;
    } else if (options.json) {
      print(backup_line("backup", *one).str() + "\n");
    } else {
      table.add({name, readable_time(one->index.begun), readable_bytes(one->index.used_bytes())});
    }
    if (one) warn_of_corrupt_records(*one);
  }
  if (!table.empty()) print(table.render());
  return code;
}

exit_code verify(const backup_options& options) {
  const auto location = open_location(options);
  const auto one = checked(backup::load_backup(*location, options.name));
  const auto faults =
    checked(backup::verify_backup(*location, one, progress_of(options, "checked bytes")));
  for (const auto& fault : faults)
    print_fault(options, fault);
  if (options.json)
    print(backup_line("summary", one).number("faults", std::ssize(faults)).str() + "\n");
  if (!faults.empty())
    throw command_failed(exit_code::failed,
                         backup_text(one)
                           + " is corrupt. Later backups would share the corrupt chunks: delete "
                             "them, and run cafmq backup create again");
  warn_of_corrupt_records(one);
  if (!one.index.corrupt_files().empty()) return exit_code::failed;
  if (!options.json) print(backup_text(one) + " is intact\n");
  return exit_code::ok;
}

change_result apply_restore(const backup_options& options, backup::object_location& location,
                            const backup::named_backup& one, const std::string& root) {
  const auto fetched = backup::restore_backup(
    location, one, root, progress_of(options, "restored bytes"), system_wall_clock());
  if (!fetched) {
    failure why{errc::io_error, sentence(fetched.error())};
    if (check_restore_finished(file_directory{root})) return interrupted_change(std::move(why));
    return {.error = std::move(why)};
  }
  return {.text = backup_text(one) + " is restored to " + root + "\nit lacks what was stored after "
                  + readable_time(one.index.begun) + "; all retentions count from now"
                  + "\nthe broker's first start rebuilds the consume queues and the key index\n",
          .json_lines = {
            backup_line("summary", one).number("copiedBytes", *fetched).text("store", root).str()}};
}

planned_change plan_restore(const backup_options& options) {
  const auto root = broker_of(options).store.store_path_root_dir;
  const auto location = open_location(options);
  const auto one = checked(backup::load_backup(*location, options.name));
  checked(backup::check_restore(*location, one, root));
  change_plan plan{
    .summary = "restore " + root + " from " + location->description(),
    .steps = {{.subject = "store " + root,
               .after = backup_text(one),
               .effect = "without what was stored after " + readable_time(one.index.begun)}},
    .warnings = corruption_warnings(one),
    .json_lines = {backup_line("plan", one).text("store", root).str()}};
  return {std::move(plan), [=, &options] { return apply_restore(options, *location, one, root); }};
}

exit_code restore(const backup_options& options) {
  return run_file_change(options.flags, options.json, [&] { return plan_restore(options); });
}

void add_store_options(CLI::App& command, backup_options& options) {
  command.add_option("--store", options.store, "The broker's store directory")->type_name("DIR");
  command
    .add_option("--config", options.config_file,
                "The node's configuration file, which names the store")
    ->type_name("FILE");
  add_plan_flags(command, options.flags);
}

void add_name_option(CLI::App& command, backup_options& options) {
  command.add_option("--backup", options.name, "The backup to use; default: the newest")
    ->type_name("NAME");
}

void add_create_options(CLI::App& command, backup_options& options) {
  add_store_options(command, options);
  command.add_option("--keep", options.keep, "Afterwards, keep only this many newest backups")
    ->check(above_zero);
  command
    .add_option("--wait", options.wait_seconds,
                "Seconds to wait for a running broker to save its offsets; default: "
                "flushConsumerOffsetInterval plus 2")
    ->check(CLI::Range(0.0, 86'400.0));
}

void add_location_options(CLI::App& command, backup_options& options) {
  command.add_option("LOCATION", options.location, "A directory, or s3://BUCKET/PREFIX")
    ->required();
  command
    .add_option("--endpoint", options.s3.endpoint,
                "The S3 server; default: the variable AWS_ENDPOINT_URL, then AWS")
    ->type_name("URL");
  command.add_option("--region", options.s3.region,
                     "The S3 region; default: the variable AWS_REGION, then us-east-1");
  command
    .add_option("--credentials", options.s3.credentials_file,
                "An AWS credentials file; default: the variables AWS_ACCESS_KEY_ID and "
                "AWS_SECRET_ACCESS_KEY, then ~/.aws/credentials")
    ->type_name("FILE");
  command
    .add_option("--credentials-from", options.s3.credentials_from,
                "Use the temporary credentials of a role, and renew them")
    ->type_name("web-identity|instance-role|container")
    ->excludes("--credentials");
  command
    .add_option(
      "--addressing", options.s3.addressing,
      "Whether the bucket is in the path or in the host name; default: as the server needs it")
    ->type_name("path|virtual");
  command
    .add_option("--sse", options.s3.encryption, "Ask S3 to encrypt the objects that are written")
    ->type_name("AES256|aws:kms|aws:kms:dsse");
  command.add_option("--sse-kms-key-id", options.s3.kms_key, "The key, with --sse aws:kms")
    ->type_name("KEY");
  command
    .add_option("--storage-class", options.s3.storage_class,
                "Of the objects that are written, such as STANDARD_IA; no archive class")
    ->type_name("CLASS");
  command.add_flag("--json", options.json, "JSON for scripts: one object per line");
}

} // namespace
} // namespace backup_commands

void add_backup_commands(CLI::App& app, action& chosen) {
  namespace own = backup_commands;
  auto* noun =
    app.add_subcommand("backup", "Back up a broker to a directory or to S3, and restore it");
  noun->require_subcommand(1);
  auto options = std::make_shared<own::backup_options>();
  const auto add = [&](const char* name, const char* purpose, const std::string& footer,
                       exit_code (*run)(const own::backup_options&)) -> CLI::App& {
    auto* command = noun->add_subcommand(name, purpose);
    own::add_location_options(*command, *options);
    command->footer(footer);
    command->callback(
      [&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return *command;
  };
  const std::string keys = "backup, begun, storeId, logBegin, logEnd, bytes, corruptFiles";
  const auto summary =
    "--json prints lines of kind progress (doneBytes, totalBytes), and finally summary: " + keys;
  own::add_create_options(
    add("create", "Back up a running or stopped broker; run it on the broker's machine",
        "It copies only what the location lacks, and can be interrupted and repeated.\n" + summary
          + ", copiedBytes, prunedBackups, prunedBytes.\n"
            "Exits with 1 if the store has a corrupt record.",
        own::create),
    *options);
  add("list", "List the backups, oldest first",
      "--json prints lines of kind backup (" + keys
        + ") or fault (text).\nExits with 3 if there is no backup.",
      own::list);
  own::add_name_option(add("verify", "Read a whole backup, and verify its checksums",
                           summary + ", faults. Each fault has a line of kind fault (text).\n"
                             + "Exits with 1 if the backup is corrupt or incomplete.",
                           own::verify),
                       *options);
  auto& restore =
    add("restore", "Restore a store from a backup",
        "The store directory must be missing or empty. An interrupted restore can be repeated.\n"
          + summary + ", copiedBytes, store.",
        own::restore);
  own::add_store_options(restore, *options);
  own::add_name_option(restore, *options);
}

} // namespace cafmq::program
