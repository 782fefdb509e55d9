#include "runtime/cli/change_command.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <iostream>
#include <unistd.h>

#include "runtime/admin/changes/plan_views.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

void say_each(const std::vector<std::string>& lines) {
  for (const auto& text : lines)
    std::fprintf(stderr, "cafmq: %s\n", printable_line(text).c_str());
}

/// Scripts read one object per line, so the plan is a key of the first one and not another line.
void print_objects(std::vector<std::string> lines, const std::string& more_keys) {
  if (lines.empty()) lines.emplace_back("{}");
  auto& first = lines.front();
  first.insert(first.size() - 1, first.size() > 2 ? "," + more_keys : more_keys);
  std::string all;
  for (const auto& line : lines)
    all.append(line).append("\n");
  print(all);
}

exit_code show_dry_run(const change_options& options, const change_plan& plan) {
  if (options.json)
    print_objects(plan.json_lines, "\"plan\":" + json_of(plan));
  else
    print(steps_text(plan));
  say_each(cautions_of(plan));
  if (!options.json) print("nothing was changed\n");
  return exit_code::ok;
}

/// A script's log gets only losses and warnings, so that a harmless change is silent there.
void announce_plan(const change_plan& plan) {
  if (::isatty(STDERR_FILENO) == 1) std::fputs(printable_lines(steps_text(plan)).c_str(), stderr);
  say_each(cautions_of(plan));
}

void ask_to_continue() {
  std::fputs("Continue? [y/N] ", stderr);
  std::string answer;
  std::getline(std::cin, answer);
  if (answer != "y" && answer != "Y" && answer != "yes")
    throw command_failed(exit_code::failed, "cancelled; nothing was changed");
}

exit_code report_result(const change_options& options, const change_plan& plan,
                        const change_result& outcome) {
  const auto state = outcome.state();
  const bool is_refusal = state == change_state::not_done && outcome.error.has_value();
  // Objects that have a key `result` of their own keep it.
  const bool is_taken = !outcome.json_lines.empty()
                        && outcome.json_lines.front().find("\"result\":") != std::string::npos;
  if (!options.json)
    print(outcome.text);
  else if (!is_refusal || !outcome.json_lines.empty())
    print_objects(outcome.json_lines, "\"plan\":" + json_of(plan)
                                        + (is_taken ? ",\"outcome\":" : ",\"result\":")
                                        + json_of(outcome));
  say_each(problems_of(outcome));
  say_each(outcome.notes);
  if (outcome.error) return failed_command(*outcome.error).code;
  return state == change_state::done || outcome.completes_by_itself ? exit_code::ok
                                                                    : exit_code::failed;
}

} // namespace

void add_change_options(CLI::App& command, change_options& options) {
  command.add_flag("--dry-run", options.dry_run, "Show the plan, and change nothing");
  command.add_flag("-y,--yes", options.yes, "On a terminal, do not ask before a loss");
  add_client_options(command, options);
}

exit_code run_change(const change_options& options, const change_planner& planner) {
  const auto first = value_or_fail(plan_change(planner));
  if (options.dry_run) return show_dry_run(options, first.plan);
  announce_plan(first.plan);
  const bool asks = first.plan.needs_confirmation() && !options.yes && ::isatty(STDIN_FILENO) == 1
                    && ::isatty(STDERR_FILENO) == 1;
  if (!asks) return report_result(options, first.plan, apply_at_once(first));
  auto shown = first.plan;
  while (true) {
    ask_to_continue();
    auto attempt = value_or_fail(apply_change(planner, approval_of(shown)));
    if (attempt.result) return report_result(options, attempt.plan, *attempt.result);
    say_each({"the state has changed since the plan was shown, so nothing was changed"});
    shown = std::move(attempt.plan);
    announce_plan(shown);
  }
}

} // namespace cafmq::program
