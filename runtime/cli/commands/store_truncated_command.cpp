#include "runtime/cli/commands/store_truncated_command.hpp"

#include <CLI/CLI.hpp>
#include <filesystem>
#include <memory>
#include <optional>

#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/json_line.hpp"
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

exit_code resend_truncated(const truncated_options& options, store_directory& store) {
  auto cluster = open_admin(options);
  progress_line progress{"sent", 0};
  std::int64_t count = 0;
  const auto files = read_truncated(store, [&](const truncated_message& one) {
    if (const auto sent = cluster.send_again(one.again, {options.broker},
                                             one.record.store_timestamp, one.record.position);
        !sent)
      throw command_failed(exit_code::failed,
                           "after " + grouped(count) + " messages, one for topic "
                             + one.again.topic.value + " failed: " + sent.sentence()
                             + ". Nothing was deleted; the command can be repeated");
    progress.update(++count);
  });
  if (!files) throw command_failed(exit_code::failed, sentence(files.error()));
  for (const auto& path : *files)
    if (const auto removed = store.remove(path); !removed)
      throw command_failed(exit_code::failed, sentence(removed.error()));
  print(options.json ? json_line{}.number("sent", count).str() + "\n"
                     : grouped(count) + " messages were resent\n");
  return exit_code::ok;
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
  command->add_option("--broker", options->broker, "Send them to this broker name")->needs(resend);
  add_client_options(*command, *options);
  command->footer(
    "A replica sets aside what its new master lacks. The messages keep their ids, delivery times "
    "and open transactions. Consumers get them again if they had them before the truncation. In a "
    "compacted topic, a key keeps its newer value.\n"
    "--json prints the lines of store dump, or with --resend one line: sent.");
  command->callback([&chosen, options] { chosen = [options] { return run_truncated(*options); }; });
}

} // namespace cafmq::program
