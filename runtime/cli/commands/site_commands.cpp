#include "runtime/cli/commands/site_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq::program {

namespace {

struct site_options : client_options {
  std::string site;
  bool force = false;
};

std::string loss_text(const site_promotion& done) {
  if (done.missing_ms == 0) return "nothing is lost";
  if (done.missing_ms < 0) return "it is EMPTY, because its learners had copied nothing";
  return "the last " + std::to_string((done.missing_ms + 999) / 1'000)
         + " s before this command may be missing";
}

std::string text_of(const site_promotion& done, const std::string& site) {
  const auto& name = done.broker.value;
  if (done.address.empty()) return name + " has not moved: " + printable_line(done.problem) + "\n";
  const auto master = "replica " + std::to_string(done.master) + " at " + done.address;
  auto text = done.was_active ? name + " is already in site " + site + ", with " + master + "\n"
                              : name + " is in site " + site + " now, with " + master + "; "
                                  + loss_text(done) + "\n";
  if (done.replicas_min != done.replicas_min_before)
    text += "  minInSyncReplicas is " + std::to_string(done.replicas_min) + " now, and was "
            + std::to_string(done.replicas_min_before)
            + (done.replicas_min < done.replicas_min_before
                 ? ": no more replicas run. When they do, raise it with cafmq config set\n"
                 : "\n");
  return done.problem.empty() ? text : text + "  " + printable_line(done.problem) + "\n";
}

std::string json_of(const site_promotion& done) {
  return json_line{}
    .text("brokerName", done.broker.value)
    .number("master", done.master)
    .text("address", done.address)
    .number("generation", done.generation)
    .flag("wasActive", done.was_active)
    .number("missingMs", done.missing_ms)
    .number("minInSyncReplicas", done.replicas_min)
    .text("problem", done.problem)
    .str();
}

exit_code promote_site(const site_options& options) {
  const auto all = value_or_fail(open_admin(options).promote_site(options.site, options.force));
  for (const auto& one : all)
    print(options.json ? json_of(one) + "\n" : text_of(one, options.site));
  if (!options.json
      && std::ranges::any_of(all, [](const auto& one) { return one.missing_ms != 0; }))
    print(
      "The other site serves its clients until it reaches this one. Then it becomes the standby, "
      "and sets aside what is missing here, for cafmq store truncated --resend.\n");
  if (std::ranges::all_of(all, [](const auto& one) { return one.problem.empty(); }))
    return exit_code::ok;
  throw command_failed(
    exit_code::failed,
    std::string{"the move is not finished; remove the cause and repeat the command"}
      + (options.force ? "" : ", or add --force"));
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
  add_client_options(*promote, *options);
  promote->footer(
    "It moves all broker names, and can be repeated. Without --force nothing is lost. "
    "It needs a name server of that site, and an operator's rights in both.");
  promote->callback([&chosen, options] { chosen = [options] { return promote_site(*options); }; });
}

} // namespace cafmq::program
