#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/cli/command.hpp"
#include "runtime/cli/commands/store_tier_commands.hpp"
#include "runtime/cli/commands/store_truncated_command.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/storage/store_dump.hpp"
#include "runtime/storage/store_inspection.hpp"
#include "runtime/storage/store_mending.hpp"

namespace cafmq::program {

namespace {

struct store_options : tier_options {
  std::string directory;
  bool json = false;
  plan_flags flags;
  bool only_tier = false;
  std::string catalog;
};

std::string summary_line(const std::string& directory, const store_summary& summary,
                         const checked_tier& tier) {
  return json_line{}
    .text("kind", "summary")
    .text("directory", directory)
    .flag("endedInOrder", summary.ended_in_order)
    .number("logBegin", summary.log_begin.value)
    .number("logEnd", summary.log_end.value)
    .number("segments", summary.segments)
    .number("records", summary.records)
    .number("queues", summary.queues)
    .number("units", summary.units)
    .number("indexFiles", summary.index_files)
    .number("indexEntries", summary.index_entries)
    .number("tierObjects", tier.objects)
    .number("tierMessages", tier.messages)
    .number("notes", summary.notes)
    .number("faults", summary.faults)
    .str();
}

std::string summary_text(const std::string& directory, const store_summary& summary,
                         const checked_tier& tier) {
  text_table table{{"", "checked"}};
  if (!directory.empty()) {
    table.add({"messages", grouped(summary.records)});
    table.add({"log bytes", grouped(summary.log_end - summary.log_begin)});
    table.add({"log files", grouped(summary.segments)});
    table.add({"queues", grouped(summary.queues)});
    table.add({"queue entries", grouped(summary.units)});
    table.add({"index files", grouped(summary.index_files)});
    table.add({"index entries", grouped(summary.index_entries)});
  }
  if (tier.objects > 0) {
    table.add({"objects in the tier", grouped(tier.objects)});
    table.add({"messages in the tier", grouped(tier.messages)});
  }
  return table.render() + (directory.empty() ? "the tier" : directory)
         + (summary.faults == 0 ? " is intact" : " has " + grouped(summary.faults) + " faults")
         + (summary.ended_in_order || directory.empty()
              ? "\n"
              : "; its last broker did not stop cleanly\n");
}

exit_code verify(const store_options& options) {
  if (options.directory.empty() != options.only_tier)
    throw command_failed(exit_code::wrong_use,
                         "name the DIR of a stopped broker, or else add --tier");
  progress_line progress{"checked bytes", 0};
  inspection_watch watch;
  watch.on_progress = [&](std::int64_t done, std::int64_t) { progress.update(done); };
  watch.on_finding = [&](const finding& found) {
    const char* kind = found.weight == finding::severity::fault ? "fault" : "note";
    print(options.json ? json_line{}.text("kind", kind).text("text", found.text).str() + "\n"
                       : std::string{kind} + ": " + found.text + "\n");
  };
  auto summary = options.only_tier ? store_summary{} : verify_store(options.directory, watch);
  if (!summary) throw command_failed(exit_code::failed, sentence(summary.error()));
  const auto tier = options.only_tier ? check_live_tier(options, options.catalog)
                                      : check_tier_of(options.directory, options);
  for (const auto& one : tier.findings) {
    watch.on_finding(one);
    ++(one.weight == finding::severity::fault ? summary->faults : summary->notes);
  }
  print(options.json ? summary_line(options.directory, *summary, tier) + "\n"
                     : summary_text(options.directory, *summary, tier));
  return summary->faults == 0 ? exit_code::ok : exit_code::failed;
}

exit_code dump(const store_options& options) {
  std::int64_t faults = 0;
  dump_watch watch;
  watch.inspection.on_finding = [&](const finding& found) {
    const bool is_fault = found.weight == finding::severity::fault;
    if (is_fault) ++faults;
    std::fprintf(stderr, "cafmq: %s: %s\n", is_fault ? "fault" : "note", found.text.c_str());
  };
  line_printer out;
  text_table queues{{"topic", "queue", "min offset", "max offset"}};
  bool titles_printed = false;
  const auto print_titles = [&] {
    if (options.json || titles_printed) return;
    titles_printed = true;
    if (!queues.empty()) out.print(queues.render());
    out.print(message_dump_titles());
  };
  watch.on_queue = [&](const dumped_queue& queue) {
    if (options.json) out.print(queue_dump_line(queue));
    if (queue.max.value == 0) return; // a table of a thousand queues without a message helps nobody
    queues.add({queue.queue.topic.value, std::to_string(queue.queue.id.value),
                grouped(queue.min.value), grouped(queue.max.value)});
  };
  watch.on_message = [&](const record_view& record) {
    print_titles();
    out.print(options.json ? message_dump_line(record) : message_dump_row(record));
  };
  const auto messages = dump_store(options.directory, watch);
  if (!messages) throw command_failed(exit_code::failed, sentence(messages.error()));
  print_titles();
  return faults == 0 ? exit_code::ok : exit_code::failed;
}

struct repair_report {
  mending_summary summary;
  std::vector<std::string> lines; ///< faults of the files' names and sizes, and then the places

  std::vector<std::string> json_lines(bool is_dry_run) const {
    std::vector<std::string> all;
    all.reserve(lines.size() + 1);
    for (const auto& text : lines)
      all.push_back(json_line{}.text("kind", "place").text("text", text).str());
    all.push_back(json_line{}
                    .text("kind", "summary")
                    .flag("dryRun", is_dry_run)
                    .number("restored", summary.restored)
                    .number("lost", summary.lost)
                    .number("lostBytes", summary.lost_bytes)
                    .text("copies", summary.copies_directory)
                    .str());
    return all;
  }
};

caf::expected<repair_report> run_repair(const std::string& directory, mending_mode mode) {
  std::vector<std::string> lines;
  auto summary =
    mend_store(directory, mode, [&](const std::string& text) { lines.push_back(text); });
  if (!summary) return summary.error();
  return repair_report{std::move(*summary), std::move(lines)};
}

change_result apply_repair(const std::string& directory) {
  const auto report = run_repair(directory, mending_mode::write);
  if (!report) {
    failure why{code_of(report.error()), sentence(report.error())};
    if (why.code == errc::store_locked) return {.error = std::move(why)};
    return interrupted_change(std::move(why));
  }
  const auto& summary = report->summary;
  std::string text;
  for (const auto& line : report->lines)
    text.append(line).append("\n");
  text += summary.copies_directory.empty()
            ? "the log is intact, nothing was changed\n"
            : grouped(summary.restored) + " messages were restored, " + grouped(summary.lost)
                + " places with " + readable_bytes(summary.lost_bytes)
                + " are lost\nthe corrupt bytes are kept in " + summary.copies_directory + "\n";
  return {.text = std::move(text), .json_lines = report->json_lines(false)};
}

planned_change plan_repair(const std::string& directory) {
  const auto report = run_repair(directory, mending_mode::dry_run);
  if (!report) throw command_failed(exit_code::failed, sentence(report.error()));
  const auto& summary = report->summary;
  change_plan plan{.summary = "repair the commit log of " + directory,
                   .json_lines = report->json_lines(true)};
  for (const auto& [where, outcome] : summary.places)
    plan.steps.push_back({.subject = where, .before = "corrupt", .after = outcome});
  plan.warnings.assign(report->lines.begin(), report->lines.end() - std::ssize(summary.places));
  plan.losses.push_back({.kind = "corrupt",
                         .text = "corrupt places of the log will be given up",
                         .count = summary.lost,
                         .detail = "another replica or a backup may have their messages. Their "
                                   + readable_bytes(summary.lost_bytes) + " are copied to "
                                   + summary.copies_directory});
  return {std::move(plan), [directory] { return apply_repair(directory); }};
}

exit_code repair(const store_options& options) {
  return run_file_change(options.flags, options.json,
                         [&] { return plan_repair(options.directory); });
}

} // namespace

void add_store_commands(CLI::App& app, action& chosen) {
  auto* store = app.add_subcommand(
    "store", "Check, show and repair the store of a stopped CafMQ or Apache broker");
  store->require_subcommand(1);
  auto options = std::make_shared<store_options>();
  const auto add = [&](const char* name, const char* about, const char* closing,
                       exit_code (*run)(const store_options&)) {
    auto* command = store->add_subcommand(name, about);
    command->add_option("DIR", options->directory, "The store's directory")
      ->required(run != verify);
    command->add_flag("--json", options->json, "JSON for scripts: one object per line");
    command->footer(closing);
    command->callback(
      [&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  auto* verifying =
    add("verify", "Check every record, consume queue entry and index entry, and their consistency",
        "The next start repairs notes; faults may mean lost messages.\n"
        "--json prints lines of kind note, fault, and finally summary: directory, endedInOrder, "
        "logBegin, logEnd, segments, records, queues, units, indexFiles, indexEntries, "
        "tierObjects, tierMessages, notes, faults.\n"
        "Exits with 1 if there is a fault.",
        verify);
  add_tier_options(*verifying, *options);
  auto* only_tier = verifying->add_flag("--tier", options->only_tier,
                                        "Check only the tier, without DIR; its brokers may run");
  verifying
    ->add_option("--catalog", options->catalog,
                 "This catalog or lineage; needed if several stores have written")
    ->type_name("NAME")
    ->needs(only_tier);
  add("dump", "Show the queues, and every message in the order of the log",
      "--json prints lines of kind queue (topic, queueId, minOffset, maxOffset), then of kind "
      "message: topic, queueId, queueOffset, commitLogOffset, storeSize, bodyCrc, sysFlag, flag, "
      "bornTimestamp, storeTimestamp, bornHost, offsetMsgId, reconsumeTimes, "
      "preparedTransactionOffset, bodyLength, bodySha256, properties.",
      dump);
  auto* repairing =
    add("repair", "Repair a corrupt commit log",
        "The corrupt bytes are first copied to the directory `damaged` in the store. Lost messages "
        "keep their offsets, and consumers are notified of them. The command can be repeated.\n"
        "--json prints lines of kind place (text), and finally summary: dryRun, restored, lost, "
        "lostBytes, copies.",
        repair);
  add_plan_flags(*repairing, options->flags);
  add_rebuild_command(*store, chosen);
  add_truncated_command(*store, chosen);
}

} // namespace cafmq::program
