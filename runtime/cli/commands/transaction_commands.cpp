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
  if (!options.parked) columns.emplace_back("next check");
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
        + "; a producer of group " + facts.producer_group.value + " was checked "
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
  const auto* sentence =
    is_committed ? " is committed, and will be delivered unless it repeats a deduplication key\n"
    : end == transaction_end::parked ? " stays parked and is not delivered\n"
                                     : " is rolled back and will not be delivered\n";
  if (options.json)
    print(json_line{}.text("msgId", options.id).text("state", state).str() + "\n");
  else
    print("message " + options.id + sentence);
  if (is_committed == (wanted == transaction_state::commit)) return exit_code::ok;
  throw command_failed(exit_code::failed, "it was already resolved, and is unchanged");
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
  list_command->add_option("--count", options->count, "Maximum number of transactions to list")
    ->check(above_zero)
    ->capture_default_str();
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
  add_client_options(*resolve_command, *options);
  resolve_command->footer("Exits with 1 if the transaction was already resolved, which leaves it "
                          "unchanged. Exits with 3 if there is no such transaction.");
}

} // namespace cafmq::program
