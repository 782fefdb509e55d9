#include "runtime/admin/changes/site_changes.hpp"

#include <algorithm>
#include <utility>

#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

using administration::site_move_report;

namespace {

std::string site_loss_text(const move_loss& loss) {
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

std::string site_move_text(const site_move_report& report, const std::string& site) {
  const auto& done = report.outcome;
  const auto& name = done.broker.value;
  if (done.address.empty()) return name + " has not moved: " + printable_line(done.problem) + "\n";
  const auto master = "replica " + std::to_string(done.master) + " at " + done.address;
  auto text = done.was_active ? name + " is already in site " + site + ", with " + master + "\n"
                              : name + " is in site " + site + " now, with " + master + "; "
                                  + site_loss_text(report.loss) + "\n";
  if (done.replicas_min != done.replicas_min_before)
    text += "  minInSyncReplicas is " + std::to_string(done.replicas_min) + " now, and was "
            + std::to_string(done.replicas_min_before)
            + ": no more replicas run. When they do, restore it with cafmq config reset\n";
  return done.problem.empty() ? text : text + "  " + printable_line(done.problem) + "\n";
}

std::string site_move_json(const site_move_report& report) {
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

void add_site_move(change_plan& plan, const site_move_report& one, const site_request& request) {
  const auto& expected = one.outcome;
  const auto& name = expected.broker.value;
  plan.json_lines.push_back(site_move_json(one));
  if (!expected.problem.empty()) {
    plan.warnings.push_back(name + " cannot move: " + expected.problem);
    plan.is_dangerous |= request.is_forced;
    return;
  }
  if (!expected.was_active)
    add_step(plan, {"broker " + name, name, "active site", "the other one", request.site});
  add_step(plan,
           {"broker " + name, name, "minInSyncReplicas",
            std::to_string(expected.replicas_min_before), std::to_string(expected.replicas_min)});
  if (one.loss.is == move_loss::extent::none) {
    if (request.is_forced && !expected.was_active)
      plan.warnings.push_back(
        "if the master of " + name
        + " fails to hand over, the move goes on without what the learners have not copied");
    return;
  }
  plan.losses.push_back({.kind = "uncopied",
                         .text = "messages of " + name + " will be missing in site " + request.site,
                         .detail = site_loss_text(one.loss)});
  plan.assumptions["loss of " + name] = std::to_string(static_cast<int>(one.loss.is));
}

change_result result_of_site_move(const std::vector<site_move_report>& expected,
                                  const std::vector<site_move_report>& all,
                                  const site_request& request) {
  change_result outcome;
  for (const auto& one : all) {
    const auto& done = one.outcome;
    const bool was_blocked = std::ranges::any_of(expected, [&](const site_move_report& planned) {
      return planned.outcome.broker == done.broker && !planned.outcome.problem.empty();
    });
    outcome.brokers.push_back({done.broker.value, done.problem.empty() ? change_state::done
                                                  : was_blocked && done.address.empty()
                                                    ? change_state::not_done
                                                    : change_state::partly_done});
    outcome.text += site_move_text(one, request.site);
    outcome.json_lines.push_back(site_move_json(one));
  }
  if (std::ranges::any_of(all, [](const auto& one) { return one.outcome.missing_ms != 0; }))
    outcome.text +=
      "The other site serves its clients until it reaches this one. Then it becomes the standby, "
      "and sets aside what is missing here, for cafmq store truncated --resend.\n";
  if (outcome.state() == change_state::done) return outcome;
  const bool has_moved =
    std::ranges::none_of(all, [](const auto& one) { return one.outcome.address.empty(); });
  outcome.error = {errc::service_not_available,
                   std::string{"the move is not finished; remove the cause and repeat the command"}
                     + (request.is_forced || has_moved ? "" : ", or add --force")};
  return outcome;
}

} // namespace

std::string expectation_text(const site_move_report& one, const std::string& site) {
  const auto& name = one.outcome.broker.value;
  if (!one.outcome.problem.empty())
    return name + " cannot move: " + printable_line(one.outcome.problem);
  if (one.outcome.was_active) return name + " is already in site " + site;
  return name + " would move to site " + site + "; " + site_loss_text(one.loss);
}

planned_change plan_site_move(const site_request& request,
                              administration::prepared_site_move move) {
  change_plan plan{.summary = "make site " + request.site + " the active one"
                              + (request.is_forced ? ", by force" : "")};
  for (const auto& one : move.expected)
    add_site_move(plan, one, request);
  return {std::move(plan), [request, prepared = std::move(move)] {
            return result_of_site_move(prepared.expected, prepared.carry_out(), request);
          }};
}

} // namespace cafmq
