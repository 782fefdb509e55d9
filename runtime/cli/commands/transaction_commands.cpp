#include <CLI/CLI.hpp>
#include <memory>

#include "runtime/admin/reports/json_views.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/format/message_text.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

struct transaction_options : client_options {
  std::string id;
  std::string decision;
  std::int32_t count = 32;
  bool parked = false;
};

exit_code list(const transaction_options& options) {
  auto cluster = open_admin(options);
  const auto found = value_or_fail(options.parked ? cluster.parked_transactions(options.count)
                                                  : cluster.open_transactions(options.count));
  std::vector<std::string> columns{"message id", "topic", "producer group",
                                   "broker",     "since", "asked"};
  if (!options.parked) columns.emplace_back("asked next");
  text_table table{std::move(columns)};
  for (const auto& one : found.transactions) {
    if (options.json) print(json_of(one) + "\n");
    std::vector<std::string> row{
      one.facts.unique_key,           one.facts.queue.topic.value,
      one.facts.producer_group.value, one.broker.value,
      readable_time(one.facts.since), std::to_string(one.facts.checks) + " times"};
    if (!options.parked) row.push_back(readable_time(one.facts.next_check));
    table.add(std::move(row));
  }
  constexpr const char* without_them = "its transactions are not listed";
  if (options.json) return end_with(found.unreachable, without_them);
  if (!found.transactions.empty())
    print(table.render());
  else if (found.unreachable.empty())
    print(options.parked ? "no message is parked\n" : "no transaction is open\n");
  if (found.open > std::ssize(found.transactions))
    print(grouped(found.open) + " are open; see more of them with --count\n");
  return end_with(found.unreachable, without_them);
}

exit_code show(const transaction_options& options) {
  const auto found = value_or_fail(open_admin(options).describe_transaction(options.id));
  if (options.json) {
    print(json_of(found) + "\n");
    return exit_code::ok;
  }
  const auto& facts = found.facts;
  print(std::string{found.is_parked ? "parked" : "open"} + " since " + readable_time(facts.since)
        + "; a producer of group " + facts.producer_group.value + " was asked "
        + std::to_string(facts.checks) + " times\n" + message_text(found.message));
  return exit_code::ok;
}

exit_code resolve(const transaction_options& options) {
  const auto wanted =
    options.decision == "commit" ? transaction_state::commit : transaction_state::rollback;
  const auto end = value_or_fail(open_admin(options).resolve_transaction(options.id, wanted));
  const bool is_committed = end == transaction_end::committed;
  const auto* state = is_committed                     ? "COMMITTED"
                      : end == transaction_end::parked ? "PARKED"
                                                       : "ROLLED_BACK";
  const auto* sentence = is_committed                     ? " is committed; consumers get it\n"
                         : end == transaction_end::parked ? " stays parked; nobody gets it\n"
                                                          : " is rolled back; nobody gets it\n";
  if (options.json)
    print(json_line{}.text("msgId", options.id).text("state", state).str() + "\n");
  else
    print("message " + options.id + sentence);
  if (is_committed == (wanted == transaction_state::commit)) return exit_code::ok;
  throw command_failed(exit_code::failed, "it had ended before, and stays as it was");
}

} // namespace

void add_transaction_commands(CLI::App& app, action& chosen) {
  auto* transactions = app.add_subcommand(
    "transaction", "Messages whose transaction has not ended: see them, decide for their producer");
  transactions->require_subcommand(1);
  auto options = std::make_shared<transaction_options>();
  const auto add = [&](const char* name, const char* about,
                       exit_code (*run)(const transaction_options&)) {
    auto* command = transactions->add_subcommand(name, about);
    command->callback(
      [&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
    return command;
  };
  auto* list_command = add("list", "Those that are open, the oldest first", list);
  list_command->add_flag("--parked", options->parked, "Those for which no producer had an answer");
  list_command->add_option("--count", options->count, "List this many at most")
    ->check(above_zero)
    ->capture_default_str();
  add_client_options(*list_command, *options);
  auto* show_command = add("show", "One of them, with its message", show);
  show_command->add_option("ID", options->id, "The message id")->required();
  add_client_options(*show_command, *options);
  show_command->footer("Ends with 3 when there is none.");
  auto* resolve_command = add("resolve", "End one as you have found out", resolve);
  resolve_command->add_option("ID", options->id, "The message id")->required();
  resolve_command->add_option("DECISION", options->decision, "commit delivers the message")
    ->required()
    ->check(CLI::IsMember({"commit", "rollback"}));
  add_client_options(*resolve_command, *options);
  resolve_command->footer("What has ended before stays as it was; then it ends with 1. Ends with 3 "
                          "when there is no such transaction.");
}

} // namespace cafmq::program
