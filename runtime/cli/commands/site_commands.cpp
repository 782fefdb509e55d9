#include "runtime/cli/commands/site_commands.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/admin/changes/site_changes.hpp"
#include "runtime/cli/change_command.hpp"

namespace cafmq::program {

namespace {

struct site_options : change_options {
  site_request request;
};

exit_code promote_site(const site_options& options) {
  const auto cluster = open_admin(options);
  const auto& request = options.request;
  bool can_move = true;
  const auto code = run_change(options, [&] {
    auto move = administration::prepare_site_move(requests_of(cluster), request.site,
                                                  request.is_forced, request.lowers_quorum);
    can_move = std::ranges::all_of(move.expected,
                                   [](const auto& one) { return one.outcome.problem.empty(); });
    if (options.dry_run && !options.json)
      for (const auto& one : move.expected)
        print(expectation_text(one, request.site) + "\n");
    return plan_site_move(request, std::move(move));
  });
  return options.dry_run && !can_move ? exit_code::failed : code;
}

} // namespace

void add_site_commands(CLI::App& app, action& chosen) {
  auto* site = app.add_subcommand("site", "Move a cluster between its two sites");
  site->require_subcommand(1);
  auto options = std::make_shared<site_options>();
  auto* promote =
    site->add_subcommand("promote", "Make a site the active one, and the other the standby");
  promote
    ->add_option("SITE", options->request.site, "Its broker.siteName, as cluster show lists it")
    ->required();
  promote->add_flag("--force", options->request.is_forced,
                    "The other site is lost: go on with what the learners have copied");
  promote->add_flag("--lower-quorum", options->request.lowers_quorum,
                    "If too few replicas run in that site, lower minInSyncReplicas to their "
                    "number, so that it accepts sends");
  add_change_options(*promote, *options);
  promote->footer(
    "It moves all broker names, and can be repeated. Without --force nothing is lost. "
    "It needs a name server of that site, and an operator's rights in both.");
  promote->callback([&chosen, options] { chosen = [options] { return promote_site(*options); }; });
}

} // namespace cafmq::program
