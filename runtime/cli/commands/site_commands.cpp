#include "runtime/cli/commands/site_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/site_promotion.hpp"
#include "runtime/cli/loss_prompt.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct site_options : client_options {
  std::string site;
  bool force = false;
  bool lowers_quorum = false;
  bool dry_run = false;
  bool yes = false;
};

using administration::site_move_report;

std::string loss_text(const move_loss& loss) {
  using extent = move_loss::extent;
  if (loss.is == extent::none) return "nothing is lost";
  if (loss.is == extent::all) return "it is EMPTY, because its learners have copied nothing";
  if (loss.is == extent::diverged)
    return "it lacks all that the other site has stored since their logs diverged";
  const auto end = "its log ends at position " + std::to_string(loss.kept.value) + ", and lacks ";
  if (loss.is == extent::exact) return end + "the last " + readable_bytes(loss.bytes);
  return end
         + (loss.bytes > 0 ? "at least " + readable_bytes(loss.bytes)
                           : "whatever the other site has stored beyond it")
         + (loss.lag_ms < 0
              ? ""
              : ". It was last complete " + std::to_string((loss.lag_ms + 999) / 1'000) + " s ago");
}

std::string expectation_text(const site_move_report& one, const std::string& site) {
  const auto& name = one.outcome.broker.value;
  if (!one.outcome.problem.empty())
    return name + " cannot move: " + printable_line(one.outcome.problem);
  if (one.outcome.was_active) return name + " is already in site " + site;
  return name + " would move to site " + site + "; " + loss_text(one.loss);
}

void confirm_move(const std::vector<site_move_report>& expected, const site_options& options) {
  std::string losses;
  for (const auto& one : expected) {
    const auto text = expectation_text(one, options.site);
    if (one.loss.is != move_loss::extent::none || !one.outcome.problem.empty())
      losses.append(losses.empty() ? "" : ". ").append(text);
  }
  if (options.force && !losses.empty()) confirm_loss(losses, options.yes);
}

std::string text_of(const site_move_report& report, const std::string& site) {
  const auto& done = report.outcome;
  const auto& name = done.broker.value;
  if (done.address.empty()) return name + " has not moved: " + printable_line(done.problem) + "\n";
  const auto master = "replica " + std::to_string(done.master) + " at " + done.address;
  auto text = done.was_active ? name + " is already in site " + site + ", with " + master + "\n"
                              : name + " is in site " + site + " now, with " + master + "; "
                                  + loss_text(report.loss) + "\n";
  if (done.replicas_min != done.replicas_min_before)
    text += "  minInSyncReplicas is " + std::to_string(done.replicas_min) + " now, and was "
            + std::to_string(done.replicas_min_before)
            + ": no more replicas run. When they do, restore it with cafmq config reset\n";
  return done.problem.empty() ? text : text + "  " + printable_line(done.problem) + "\n";
}

std::string json_of(const site_move_report& report) {
  constexpr const char* extents[] = {"none", "exact", "atLeast", "diverged", "all"};
  const auto& done = report.outcome;
  return json_line{}
    .text("brokerName", done.broker.value)
    .number("master", done.master)
    .text("address", done.address)
    .number("generation", done.generation)
    .flag("wasActive", done.was_active)
    .number("missingMs", done.missing_ms)
    .text("loss", extents[static_cast<std::size_t>(report.loss.is)])
    .number("missingBytes", report.loss.bytes)
    .number("minInSyncReplicas", done.replicas_min)
    .text("problem", done.problem)
    .str();
}

exit_code promote_site(const site_options& options) {
  const client through{client_settings(options).client, spoken_log()};
  const auto may_begin = [&](const std::vector<site_move_report>& expected) {
    if (!options.dry_run) confirm_move(expected, options);
    return !options.dry_run;
  };
  const auto all = value_or_fail(result_of([&] {
    return administration::move_to_site(cluster_questions{through.core()}, options.site,
                                        options.force, may_begin, options.lowers_quorum);
  }));
  for (const auto& one : all)
    print(options.json      ? json_of(one) + "\n"
          : options.dry_run ? expectation_text(one, options.site) + "\n"
                            : text_of(one, options.site));
  if (!options.json && !options.dry_run
      && std::ranges::any_of(all, [](const auto& one) { return one.outcome.missing_ms != 0; }))
    print(
      "The other site serves its clients until it reaches this one. Then it becomes the standby, "
      "and sets aside what is missing here, for cafmq store truncated --resend.\n");
  if (std::ranges::all_of(all, [](const auto& one) { return one.outcome.problem.empty(); }))
    return exit_code::ok;
  if (options.dry_run) return exit_code::failed;
  const bool has_moved =
    std::ranges::none_of(all, [](const auto& one) { return one.outcome.address.empty(); });
  throw command_failed(
    exit_code::failed,
    std::string{"the move is not finished; remove the cause and repeat the command"}
      + (options.force || has_moved ? "" : ", or add --force"));
}

} // namespace

void add_site_commands(CLI::App& app, action& chosen) {
  auto* site = app.add_subcommand("site", "Move a cluster between its two sites");
  site->require_subcommand(1);
  auto options = std::make_shared<site_options>();
  auto* promote =
    site->add_subcommand("promote", "Make a site the active one, and the other the standby");
  promote->add_option("SITE", options->site, "Its broker.siteName, as cluster show lists it")
    ->required();
  promote->add_flag("--force", options->force,
                    "The other site is lost: go on with what the learners have copied");
  promote->add_flag("--lower-quorum", options->lowers_quorum,
                    "If too few replicas run in that site, lower minInSyncReplicas to their "
                    "number, so that it accepts sends");
  promote->add_flag("--dry-run", options->dry_run,
                    "Check both sites and show what would be lost, but change nothing");
  add_yes_flag(*promote, options->yes);
  add_client_options(*promote, *options);
  promote->footer(
    "It moves all broker names, and can be repeated. Without --force nothing is lost. "
    "It needs a name server of that site, and an operator's rights in both.");
  promote->callback([&chosen, options] { chosen = [options] { return promote_site(*options); }; });
}

} // namespace cafmq::program
