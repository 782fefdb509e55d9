#include "runtime/admin/changes/plan_views.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "messages/codec/shallow_json.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

const char* accuracy_name(const plan_loss& loss) {
  if (!loss.count) return "unknown";
  if (loss.accuracy == count_accuracy::exact) return "exact";
  return loss.accuracy == count_accuracy::at_least ? "at-least" : "at-most";
}

std::vector<std::string> shown_warnings(const change_plan& plan) {
  auto warnings = plan.warnings;
  if (!plan.growing_losses.empty())
    warnings.emplace_back("messages are still arriving; those that arrive until you confirm are "
                          "lost in the same way");
  return warnings;
}

std::string loss_json(const plan_loss& loss) {
  json_line groups;
  for (const auto& [group, count] : loss.groups)
    groups.number(group, count);
  return json_line{}
    .text("kind", loss.kind)
    .raw("count", loss.count ? std::to_string(*loss.count) : "null")
    .text("accuracy", accuracy_name(loss))
    .raw("groups", groups.str())
    .text("text", loss_text(loss))
    .str();
}

} // namespace

const char* name_of(change_state state) {
  switch (state) {
    case change_state::done: return "done";
    case change_state::partly_done: return "partly-done";
    case change_state::unknown: return "unknown";
    case change_state::not_done: break;
  }
  return "not-done";
}

std::string loss_text(const plan_loss& loss) {
  std::string text = !loss.count                                 ? "an unknown number of"
                     : loss.accuracy == count_accuracy::at_least ? "at least "
                     : loss.accuracy == count_accuracy::at_most  ? "up to "
                                                                 : "";
  if (loss.count) text += grouped(*loss.count);
  text.append(" ").append(loss.text);
  const char* separator = ": ";
  for (const auto& [group, count] : loss.groups)
    if (count > 0)
      text.append(std::exchange(separator, ", "))
        .append(grouped(count))
        .append(" of group ")
        .append(group);
  if (!loss.detail.empty()) text.append(": ").append(loss.detail);
  return text;
}

std::vector<std::string> cautions_of(const change_plan& plan) {
  std::vector<std::string> lines;
  for (const auto& loss : plan.losses)
    if (loss.count != 0) lines.push_back(loss_text(loss));
  for (auto& warning : shown_warnings(plan))
    lines.push_back(std::move(warning));
  return lines;
}

std::string steps_text(const change_plan& plan) {
  const auto title = "plan: " + plan.summary + "\n";
  if (plan.steps.empty())
    return title
           + (plan.has_loss() ? "  no value changes on the running brokers\n"
                              : "  there is nothing to change\n");
  const auto cell = [](const std::string& text) { return text.empty() ? "-" : text; };
  text_table table{{"broker", "what", "before", "after"}};
  for (const auto& step : plan.steps)
    table.add({cell(step.broker),
               step.field.empty() ? step.subject : step.subject + ": " + step.field,
               cell(step.before),
               step.effect.empty() ? cell(step.after) : step.after + " (" + step.effect + ")"});
  return title + table.render(2);
}

std::vector<std::string> problems_of(const change_result& outcome) {
  std::vector<std::string> lines;
  for (const auto& one : outcome.brokers)
    if (one.state != change_state::done && !one.detail.empty()) lines.push_back(one.detail);
  if (outcome.error && std::ranges::count(lines, outcome.error->sentence) == 0)
    lines.push_back(outcome.error->sentence);
  if (outcome.state() == change_state::partly_done) lines.emplace_back("the change is partly done");
  if (outcome.state() == change_state::unknown)
    lines.emplace_back("it is unknown whether the change was applied");
  return lines;
}

std::string json_of(const change_plan& plan) {
  std::vector<std::string> steps, losses;
  steps.reserve(plan.steps.size());
  for (const auto& step : plan.steps)
    steps.push_back(json_line{}
                      .text("subject", step.subject)
                      .text("broker", step.broker)
                      .text("field", step.field)
                      .text("before", step.before)
                      .text("after", step.after)
                      .text("effect", step.effect)
                      .str());
  for (const auto& loss : plan.losses)
    if (loss.count != 0) losses.push_back(loss_json(loss));
  json_line assumptions;
  for (const auto& [name, value] : plan.assumptions)
    assumptions.text(name, value);
  return json_line{}
    .text("summary", plan.summary)
    .raw("steps", json_array(steps))
    .raw("losses", json_array(losses))
    .texts("warnings", shown_warnings(plan))
    .raw("assumptions", assumptions.str())
    .flag("needsConfirmation", plan.needs_confirmation())
    .str();
}

std::string json_of(const change_result& outcome) {
  std::vector<std::string> brokers;
  brokers.reserve(outcome.brokers.size());
  for (const auto& one : outcome.brokers)
    brokers.push_back(json_line{}
                        .text("broker", one.broker)
                        .text("state", name_of(one.state))
                        .text("detail", one.detail)
                        .str());
  return json_line{}
    .text("state", name_of(outcome.state()))
    .flag("completesByItself", outcome.completes_by_itself)
    .raw("brokers", json_array(brokers))
    .texts("problems", problems_of(outcome))
    .texts("notes", outcome.notes)
    .str();
}

std::string approval_token(const plan_approval& approval) {
  return nlohmann::json::array({approval.digest, approval.losses, approval.growing_losses})
    .dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::optional<plan_approval> parse_approval_token(std::string_view token) {
  const auto parts = parse_shallow_json(token);
  plan_approval approval;
  try {
    parts.at(0).get_to(approval.digest);
    parts.at(1).get_to(approval.losses);
    parts.at(2).get_to(approval.growing_losses);
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
  return approval;
}

} // namespace cafmq
