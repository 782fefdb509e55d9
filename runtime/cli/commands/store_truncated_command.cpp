#include "runtime/cli/commands/store_truncated_command.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>

#include "runtime/admin/reconciliation.hpp"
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

struct truncated_options : client_options {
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

exit_code resend_truncated(const truncated_options& options, store_directory& store) {
  progress_line progress{"sent", 0};
  std::int64_t count = 0, refused_count = 0;
  const auto done = reconcile(client{client_settings(options).client, spoken_log()}, store,
                              {options.broker}, [&](const auto&) { progress.update(++count); });
  if (!done)
    throw command_failed(exit_code::failed, "stopped after " + grouped(count) + " messages: "
                                              + done.message() + ". The command can be repeated");
  for (const auto& [subject, one] : done->refused) {
    refused_count += one.count;
    std::fprintf(stderr, "cafmq: %s refused for %s: %s\n", grouped(one.count).c_str(),
                 printable_line(subject).c_str(), printable_line(one.reason).c_str());
  }
  json_line line;
  line.number("sent", done->sent).number("recalled", done->recalled);
  line.number("refused", refused_count).texts("restored", done->restored);
  print(options.json ? line.texts("notRepeated", done->skipped).str() + "\n"
                     : reconciliation_text(*done));
  if (refused_count == 0) return exit_code::ok;
  throw command_failed(exit_code::failed,
                       "the files are kept. Remove the cause and repeat the command, or give the "
                       "refused records up by deleting "
                         + options.directory + "/truncated");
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
  add_client_options(*command, *options);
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
