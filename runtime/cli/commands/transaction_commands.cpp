#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/delivery_changes.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/transaction_questions.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/message_listing.hpp"
#include "runtime/format/message_text.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

struct transaction_options : change_options {
  std::string id;
  std::string decision;
  list_options listed;
  bool parked = false;
};

exit_code list(const transaction_options& options) {
  constexpr std::size_t body_columns = 30;
  auto cluster = open_admin(options);
  std::vector<std::string> columns{"message id", "topic", "keys", "producer group",
                                   "broker",     "since", "asked"};
  if (!options.parked) columns.emplace_back("next check");
  columns.emplace_back("body");
  row_printer rows{std::move(columns)};
  const auto add = [&](const waiting_transaction& one) {
    if (options.json) return rows.add_line(json_of(one));
    std::vector<std::string> row{one.facts.unique_key,
                                 one.facts.queue.topic.value,
                                 std::string{one.message.keys()},
                                 one.facts.producer_group.value,
                                 one.broker.value,
                                 readable_time(one.facts.since),
                                 std::to_string(one.facts.checks) + " times"};
    if (!options.parked) row.push_back(readable_time(one.facts.next_check));
    const auto body = one.message.body();
    row.push_back(shortened(is_utf8(body) ? body : "(bytes)", body_columns));
    rows.add_row(std::move(row));
  };
  const auto page = value_or_fail(result_of([&] {
    return administration::visit_transactions(requests_of(cluster),
                                              {options.parked, {}, limits_of(options.listed)}, add);
  }));
  rows.flush();
  if (!options.json && page.end.count == 0 && page.end.is_whole())
    print(options.parked ? "no message is parked\n" : "no transaction is open\n");
  if (!options.json && !page.end.is_last())
    print(grouped(page.total) + (options.parked ? " are parked\n" : " are open\n"));
  return end_list(page.end);
}

exit_code show(const transaction_options& options) {
  const auto found = value_or_fail(open_admin(options).describe_transaction(options.id));
  if (options.json) {
    print(json_of(found) + "\n");
    return exit_code::ok;
  }
  const auto& facts = found.facts;
  print(std::string{found.is_parked ? "parked" : "open"} + " since " + readable_time(facts.since)
        + "; a producer of group " + facts.producer_group.value + " was checked "
        + std::to_string(facts.checks) + " times\n" + message_text(found.message));
  return exit_code::ok;
}

exit_code resolve(const transaction_options& options) {
  auto cluster = open_admin(options);
  return run_change(options, [&] {
    return plan_resolution(cluster, {options.id, options.decision == "commit"});
  });
}

} // namespace

void add_transaction_commands(CLI::App& app, action& chosen) {
  auto* transactions =
    app.add_subcommand("transaction", "List, inspect and resolve open transactions");
  transactions->require_subcommand(1);
  auto options = std::make_shared<transaction_options>();
  const auto add = [&](const char* name, const char* about,
                       exit_code (*run)(const transaction_options&)) {
    auto* command = transactions->add_subcommand(name, about);
    command->callback(
      [&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  auto* list_command = add("list", "List open transactions, oldest first", list);
  list_command->add_flag("--parked", options->parked,
                         "List parked transactions, which no producer could resolve");
  add_count_options(*list_command, options->listed);
  add_client_options(*list_command, *options);
  auto* show_command = add("show", "Show one transaction with its message", show);
  show_command->add_option("ID", options->id, "The message id")->required();
  add_client_options(*show_command, *options);
  show_command->footer("Exits with 3 if there is no such transaction.");
  auto* resolve_command = add("resolve", "Commit or roll back a transaction", resolve);
  resolve_command->add_option("ID", options->id, "The message id")->required();
  resolve_command->add_option("DECISION", options->decision, "commit delivers the message")
    ->required()
    ->check(CLI::IsMember({"commit", "rollback"}));
  add_change_options(*resolve_command, *options);
  resolve_command->footer(
    "Exits with 1 if the transaction was already resolved the other way, which "
    "leaves it unchanged. Exits with 3 if there is no such transaction.");
}

} // namespace cafmq::program
