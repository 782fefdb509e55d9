#include <CLI/CLI.hpp>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>

#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/delivery_changes.hpp"
#include "runtime/admin/group_facts.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/message_choice_options.hpp"
#include "runtime/cli/message_listing.hpp"
#include "runtime/format/message_text.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"
#include "runtime/system/private_files.hpp"

namespace cafmq::program {

namespace {

struct letter_options : change_options {
  std::string group;
  std::string id;
  administration::message_choice choice;
  bool all = false;
};

exit_code list_groups(const letter_options& options) {
  const auto found = value_or_fail(open_admin(options).dead_letter_counts());
  text_table table{{"group", "dead letters", "resent", "discarded"}};
  for (const auto& count : found.groups) {
    if (options.json) print(json_of(count) + "\n");
    table.add({count.group.value, grouped(count.waiting), grouped(count.resent()),
               grouped(count.discarded)});
  }
  if (!options.json && !found.groups.empty())
    print(table.render());
  else if (!options.json && found.unreachable.empty())
    print("no group has dead letters\n");
  return end_with(found.unreachable, "dead letters there are not counted");
}

/// It is no error, because scripts wait for the dead letters of a group that is just starting.
void warn_of_unknown_group(admin& cluster, const std::string& name) {
  if (const auto group = cluster.describe_group({name});
      !group && group.error().code == errc::group_not_exist)
    std::fprintf(stderr, "cafmq: there is no consumer group %s; see cafmq group list\n",
                 printable_line(name).c_str());
}

/// With --all, it has the key deadLetterState.
std::string dead_letter_line(const letter_options& options,
                             const administration::dead_letter_index& index,
                             const received_message& message) {
  auto line = message_line(message);
  if (options.all)
    line.insert(line.size() - 1,
                ",\"deadLetterState\":"
                  + json_text(administration::name_of_state(index.state_of(message))));
  return line;
}

std::vector<std::string> dead_letter_row(const received_message& message) {
  constexpr std::size_t body_columns = 40;
  return {administration::application_topic_of(message).value,
          message.msg_id(),
          std::string{message.keys()},
          std::string{message.tags()},
          std::to_string(message.reconsume_times()),
          readable_time(message.store_timestamp()),
          shortened(is_utf8(message.body()) ? message.body() : "(bytes)", body_columns)};
}

exit_code print_dead_letters(const letter_options& options, bool as_json) {
  constexpr std::int64_t listed_max = 32;
  auto cluster = open_admin(options);
  const auto& choice = options.choice;
  std::vector<std::string> titles{"topic",      "message id", "keys", "tags",
                                  "deliveries", "dead since", "body"};
  if (options.all) titles.insert(titles.end() - 1, "state");
  row_printer rows{std::move(titles)};
  const auto end = value_or_fail(result_of([&] {
    const auto index = administration::index_dead_letters(requests_of(cluster), {options.group});
    const auto add = [&](const listed_message& one) {
      if (as_json) return rows.add_line(dead_letter_line(options, index, one.message));
      auto row = dead_letter_row(one.message);
      if (options.all)
        row.insert(row.end() - 1, administration::name_of_state(index.state_of(one.message)));
      rows.add_row(std::move(row));
    };
    return index.read(
      requests_of(cluster), choice.applied_to(index.query(options.all)),
      {.count = as_json || choice.count_max < INT64_MAX ? choice.count_max : listed_max}, add);
  }));
  rows.flush();
  if (end.count == 0 && end.is_whole()) {
    warn_of_unknown_group(cluster, options.group);
    if (!as_json)
      print("group " + options.group + " has no " + (choice.has_conditions() ? "such " : "")
            + "dead letters" + (options.all ? "" : " that were not resent or discarded") + "\n");
  }
  if (!end.is_last() && as_json)
    std::fputs("cafmq: there are more; leave out --count to get all\n", stderr);
  else if (!end.is_last())
    print("there are more; set the number with --count, or get all with --json\n");
  return report_gaps(end.gaps);
}

exit_code export_letters(const letter_options& options) {
  // The shell has created this file, with the user's umask.
  if (std::error_code unknown; std::filesystem::is_regular_file("/dev/stdout", unknown))
    static_cast<void>(make_private("/dev/stdout")); // a foreign file stays as it is
  return print_dead_letters(options, true);
}

exit_code list_letters(const letter_options& options) {
  if (options.group.empty()) return list_groups(options);
  return options.json ? export_letters(options) : print_dead_letters(options, false);
}

exit_code show_letter(const letter_options& options) {
  auto cluster = open_admin(options);
  print(value_or_fail(result_of([&] {
    const auto index = administration::index_dead_letters(requests_of(cluster), {options.group});
    std::optional<received_message> newest;
    std::vector<list_gap> gaps;
    const bool has_any = administration::visit_dead_letters_with_id(
      requests_of(cluster), index, options.id, gaps, [&](const listed_message& one) {
        if (options.all || index.state_of(one.message) == dead_letter_state::waiting)
          newest = one.message;
      });
    if (!has_any) warn_of_unknown_group(cluster, options.group);
    if (!newest)
      administration::refuse_not_found(
        "group " + options.group + " has no dead letter " + options.id
          + (has_any ? " that waits; it was resent or discarded, so use --all" : ""),
        unreachable_in(gaps));
    return options.json ? dead_letter_line(options, index, *newest) + "\n" : message_text(*newest);
  })));
  return exit_code::ok;
}

exit_code settle_chosen(const letter_options& options, bool discards) {
  const auto& choice = options.choice;
  if (discards
      && options.all
           == (!choice.ids.empty() || choice.has_conditions() || choice.count_max < INT64_MAX))
    throw command_failed(exit_code::wrong_use,
                         "name ids, conditions or a count, or else use --all");
  auto cluster = open_admin(options);
  return run_change(options, [&] {
    return plan_dead_letters(cluster, {{options.group}, choice, discards});
  });
}

exit_code resend_letters(const letter_options& options) { return settle_chosen(options, false); }
exit_code discard_dead_letters(const letter_options& options) {
  return settle_chosen(options, true);
}

} // namespace

void add_dead_letter_commands(CLI::App& app, action& chosen) {
  auto* letters = app.add_subcommand(
    "dead-letter", "List, export, resend and discard messages that exhausted their retries");
  letters->require_subcommand(1);
  auto options = std::make_shared<letter_options>();
  const auto add = [&](const char* name, const char* about,
                       exit_code (*run)(const letter_options&)) {
    auto* command = letters->add_subcommand(name, about);
    auto* group = command->add_option("GROUP", options->group, "The consumer group");
    if (run != list_letters) group->required();
    if (run == resend_letters || run == discard_dead_letters) {
      command->add_option("ID", options->choice.ids, "Message ids, instead of conditions");
      add_change_options(*command, *options);
    } else {
      add_client_options(*command, *options);
    }
    command->callback(
      [&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  const auto add_all = [&](CLI::App* command) {
    command->add_flag("--all", options->all, "Include those that were resent or discarded");
  };
  auto* list =
    add("list", "List the dead letters of a group; without a group, count them per group",
        list_letters);
  add_all(list);
  add_choice_options(*list, options->choice);
  auto* show = add("show", "Show one dead letter in full", show_letter);
  show->add_option("ID", options->id, "The message id")->required();
  add_all(show);
  auto* all =
    add("export", "Print all dead letters, one JSON object per line, as consume --json does",
        export_letters);
  add_all(all);
  add_choice_options(*all, options->choice);
  auto* resend = add("resend", "Resend dead letters to their group only", resend_letters);
  add_choice_options(*resend, options->choice);
  resend->footer("Without ids or conditions, all that wait are resent. They are delivered within "
                 "seconds, with a fresh retry count. A dead letter is resent only once.\n"
                 "One of a compacted topic is discarded if its key has a newer value.");
  auto* discard =
    add("discard", "Discard dead letters, so that they are not resent", discard_dead_letters);
  add_choice_options(*discard, options->choice);
  discard->add_flag("--all", options->all, "Discard all that wait");
  discard->footer("They stay on disk until they expire, and dead-letter list --all shows them.");
}

} // namespace cafmq::program
