#include "runtime/cli/commands/store_truncated_command.hpp"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>

#include "runtime/admin/reconciliation.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/store_dump.hpp"
#include "runtime/storage/truncated_store.hpp"

namespace cafmq::program {

namespace {

struct truncated_options : change_options {
  std::string directory;
  std::string broker;
  bool resend = false;
};

exit_code list_truncated(const truncated_options& options, store_directory& store) {
  line_printer out;
  std::int64_t count = 0;
  const auto files = read_truncated(store, [&](const truncated_message& one) {
    if (count++ == 0 && !options.json) out.print(message_dump_titles());
    out.print(options.json ? message_dump_line(one.record) : message_dump_row(one.record));
  });
  if (!files) throw command_failed(exit_code::failed, sentence(files.error()));
  if (!options.json) out.print(grouped(count) + " messages are set aside\n");
  return exit_code::ok;
}

std::string reconciliation_text(const reconciliation& done) {
  auto text = grouped(done.sent) + " messages were resent"
              + (done.sent > 0 ? "; the master stores only those that it lacked\n"
                 : !done.refused.empty()
                   ? "\n"
                   : "; a replica sets messages aside only once it follows the new master\n");
  if (done.recalled > 0) text += grouped(done.recalled) + " timers were recalled\n";
  for (const auto& one : done.restored)
    text.append("restored: ").append(printable_line(one)).append("\n");
  for (const auto& one : done.skipped)
    text.append("not repeated: ").append(printable_line(one)).append("\n");
  return text;
}

std::string reconciliation_line(const reconciliation& done) {
  std::int64_t refused_count = 0;
  for (const auto& [subject, one] : done.refused)
    refused_count += one.count;
  json_line line;
  line.number("sent", done.sent).number("recalled", done.recalled);
  line.number("refused", refused_count).texts("restored", done.restored);
  return line.texts("notRepeated", done.skipped).str();
}

change_result apply_resend(const truncated_options& options, const client& cluster,
                           store_directory& store) {
  progress_line progress{"sent", 0};
  std::int64_t count = 0;
  const auto done =
    reconcile(cluster, store, {options.broker}, [&](const auto&) { progress.update(++count); });
  if (!done)
    return interrupted_change({errc::io_error, "stopped after " + grouped(count)
                                                 + " messages: " + done.message()
                                                 + ". The command can be repeated"});
  auto outcome = done->refused.empty()
                   ? change_result{}
                   : interrupted_change({errc::invalid_parameter,
                                         "the files are kept. Remove the cause and repeat the "
                                         "command, or give the refused records up by deleting "
                                           + options.directory + "/truncated"});
  for (const auto& [subject, one] : done->refused)
    outcome.notes.push_back(
      grouped(one.count).append(" refused for ").append(subject).append(": ").append(one.reason));
  outcome.text = reconciliation_text(*done);
  outcome.json_lines = {reconciliation_line(*done)};
  return outcome;
}

change_plan plan_resend(const truncated_options& options, const client& cluster,
                        store_directory& store) {
  std::map<std::string, std::int64_t> by_topic;
  const auto seen =
    preview_reconciliation(cluster, store, {options.broker},
                           [&](const record_view& one) { ++by_topic[std::string{one.topic}]; });
  if (!seen) throw command_failed(exit_code::failed, seen.message());
  change_plan plan{.summary = "resend what " + options.directory + " has set aside",
                   .json_lines = {reconciliation_line(*seen)}};
  const auto& master = seen->master.value;
  for (const auto& one : seen->restored)
    plan.steps.push_back({.subject = one, .broker = master, .after = "restored"});
  for (const auto& [topic, count] : by_topic)
    plan.steps.push_back({.subject = "topic " + topic,
                          .broker = master,
                          .field = "resent messages",
                          .after = std::to_string(count),
                          .effect = "stored unless the master has them"});
  if (seen->recalled > 0)
    plan.steps.push_back({.subject = "timers",
                          .broker = master,
                          .field = "recalls",
                          .after = std::to_string(seen->recalled)});
  for (const auto& [subject, one] : seen->refused)
    plan.warnings.push_back(grouped(one.count)
                              .append(" will be refused for ")
                              .append(subject)
                              .append(": ")
                              .append(one.reason));
  if (!seen->refused.empty()) return plan; // the files are kept
  for (const auto& path : seen->paths)
    plan.steps.push_back({.subject = "file " + path, .before = "set aside"});
  plan.losses.push_back({.kind = "changes",
                         .text = "changes will not be repeated",
                         .count = std::ssize(seen->skipped)});
  for (const auto& one : seen->skipped)
    plan.losses.back().detail.append(plan.losses.back().detail.empty() ? "" : "; ").append(one);
  return plan;
}

exit_code resend_truncated(const truncated_options& options, store_directory& store) {
  const client cluster{client_settings(options).client, spoken_log()};
  return run_change(options, [&] {
    return planned_change{plan_resend(options, cluster, store),
                          [&] { return apply_resend(options, cluster, store); }};
  });
}

exit_code run_truncated(const truncated_options& options) {
  if (!std::filesystem::is_directory(std::filesystem::path{options.directory} / "commitlog"))
    throw command_failed(exit_code::failed,
                         options.directory + " is not a store: it has no directory commitlog");
  file_directory store{options.directory};
  return options.resend ? resend_truncated(options, store) : list_truncated(options, store);
}

} // namespace

void add_truncated_command(CLI::App& store, action& chosen) {
  auto options = std::make_shared<truncated_options>();
  auto* command = store.add_subcommand(
    "truncated", "List the messages that a replica has set aside, or resend them");
  command->add_option("DIR", options->directory, "The replica's store; it may be running")
    ->required();
  auto* resend = command->add_flag("--resend", options->resend,
                                   "Send them to the cluster, and then delete them here");
  command
    ->add_option("--broker", options->broker, "Send them to this broker name, not the store's own")
    ->needs(resend);
  add_change_options(*command, *options);
  command->get_option("--dry-run")->needs(resend);
  command->footer(
    "A replica sets aside what its new master lacks. The messages keep their ids, delivery times "
    "and open transactions. Consumers get them again if they had them before the truncation. In a "
    "compacted topic, a key keeps its newer value. --resend also restores topics, groups, recalls, "
    "commits and rollbacks. It goes on after a refusal, and then keeps the files and exits with "
    "1.\n"
    "--json prints the lines of store dump, or with --resend one line: sent, recalled, refused, "
    "restored, notRepeated.");
  command->callback([&chosen, options] { chosen = [options] { return run_truncated(*options); }; });
}

} // namespace cafmq::program
