#include <nlohmann/json.hpp>

#include "actors/support/log.hpp"
#include "messages/codec/shallow_json.hpp"
#include "runtime/admin/changes/plan_views.hpp"
#include "runtime/console/change_context.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

// What the pages change.

namespace cafmq::web {

namespace {

constexpr std::size_t shown_columns = 500; ///< of what a log line repeats

nlohmann::json body_of(const page_request& request) {
  auto body = parse_shallow_json(request.body);
  if (!body.is_object()) throw page_refused(status::bad_request, "the request needs a JSON object");
  return body;
}

std::string text_at(const nlohmann::json& body, const char* key) {
  const auto found = body.find(key);
  return found != body.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

console_change change_named(const std::string& name) {
  for (const auto subject : {topic_changes, group_changes, send_changes, cluster_changes,
                             access_changes, drain_changes, timer_changes, delivery_changes})
    for (const auto& one : subject())
      if (name == one.name) return one;
  throw page_refused(status::bad_request, "the console has no change named " + name);
}

/// The request with the dialog's fields in place of those of the address.
page_request form_in(const page_request& request, const nlohmann::json& body) {
  page_request form{request};
  form.fields.clear();
  const auto fields = body.value("fields", nlohmann::json::object());
  if (!fields.is_object()) throw page_refused(status::bad_request, "fields must be an object");
  for (const auto& [name, value] : fields.items())
    if (!value.is_null())
      form.fields[name] = value.is_string() ? value.get<std::string>() : value.dump();
  return form;
}

/// Calls `use` with the planner of {"change": "topic-delete", "fields": {"topic": "orders"}}.
template <class Use>
std::string with_planner(page_ground& ground, const page_request& request,
                         const nlohmann::json& body, Use use) {
  const auto change = change_named(text_at(body, "change"));
  const auto form = form_in(request, body);
  const client connection{ground.client, {.log = [](const log_line&) {}}};
  admin cluster{connection};
  const change_context context{ground, connection, cluster, form};
  return use([&] { return change.plan(context); });
}

json_line plan_line(const change_plan& plan) {
  json_line line;
  line.raw("plan", json_of(plan)).text("approval", approval_token(approval_of(plan)));
  return line;
}

std::string show_plan(page_ground& ground, const page_request& request) {
  return with_planner(ground, request, body_of(request), [](const change_planner& planner) {
    return plan_line(value_of(plan_change(planner)).plan).str();
  });
}

/// Also needs the `approval` of a plan. The response has no `result` if that plan is outdated.
std::string apply_plan(page_ground& ground, const page_request& request) {
  const auto body = body_of(request);
  const auto approval = parse_approval_token(text_at(body, "approval"));
  if (!approval) throw page_refused(status::bad_request, "a change needs the approval of its plan");
  return with_planner(ground, request, body, [&](const change_planner& planner) {
    const auto [plan, outcome] = value_of(apply_change(planner, *approval));
    auto line = plan_line(plan);
    if (!outcome) return line.str();
    log::info("console-change", request.who, ": ", shortened(plan.summary, shown_columns), "; ",
              name_of(outcome->state()));
    return line.raw("result", json_of(*outcome))
      .text("text", outcome->text)
      .text("link", outcome->link)
      .str();
  });
}

} // namespace

std::vector<page> changes() { return {{"plan", show_plan}, {"apply", apply_plan}}; }

} // namespace cafmq::web
