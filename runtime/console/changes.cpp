#include <nlohmann/json.hpp>
#include <optional>

#include "actors/support/log.hpp"
#include "messages/codec/shallow_json.hpp"
#include "runtime/admin/changes/plan_views.hpp"
#include "runtime/console/change_context.hpp"
#include "runtime/console/command_run.hpp"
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

/// {"command": ["topic", "create", "orders"], "input": "for standard input"}
std::string run(page_ground& ground, const page_request& request) {
  constexpr std::chrono::seconds limit{60};
  const auto body = body_of(request);
  std::vector<std::string> command;
  for (const auto& word : body.value("command", nlohmann::json::array()))
    command.push_back(word.is_string() ? word.get<std::string>() : word.dump());
  if (const auto why = refusal_of(command); !why.empty())
    throw page_refused(status::bad_request, why);
  const auto end = run_command(command, ground.client, text_at(body, "input"), limit);
  std::string line = "cafmq";
  for (const auto& word : command)
    line += " " + word;
  log::info("console-change", request.who, ": ", shortened(line, shown_columns),
            end.code == 0 ? "" : "; it exited with code " + std::to_string(end.code));
  return json_line{}
    .number("code", end.code)
    .text("output", end.output)
    .text("errors", end.errors)
    .str();
}

/// {"code": 3001, "fields": {"username": "anna"}, "body": {...}}, to every broker.
std::string change_access(page_ground& ground, const page_request& request) {
  constexpr std::int32_t first_code = 3'001, last_code = 3'010;
  const auto body = body_of(request);
  access_request wanted;
  wanted.code = body.value("code", 0);
  if (wanted.code < first_code || wanted.code > last_code)
    throw page_refused(status::bad_request,
                       "code must be one of RocketMQ's requests for users, 3001 to 3010");
  const auto fields = body.value("fields", nlohmann::json::object());
  for (const auto& [name, value] : fields.items())
    wanted.fields[name] = value.is_string() ? value.get<std::string>() : value.dump();
  if (const auto content = body.find("body"); content != body.end()) wanted.body = content->dump();
  const auto brokers = value_of(ground.watch.cluster().brokers());
  if (brokers.empty()) throw page_refused(status::refused, "no broker is running");
  std::optional<admin> as_user;
  auto& cluster = ground.client.access_key.empty()
                    ? ground.watch.cluster()
                    : as_user.emplace(client{ground.client, {.log = [](const log_line&) {}}});
  std::vector<std::string> problems;
  for (const auto& broker : brokers) {
    const auto done = cluster.access(broker, wanted);
    if (!done || done->code != 0)
      problems.push_back(broker.name.value + " at " + broker.address + ": "
                         + (done ? done->remark : done.message()));
  }
  std::vector<std::string> missing;
  for (const auto& one : value_of(ground.watch.cluster().missing_brokers()))
    missing.push_back(one.broker.value + " at " + one.address);
  const auto whom = text_at(fields, fields.contains("subject") ? "subject" : "username");
  log::info("console-change", request.who, ": request ", wanted.code, " about ",
            shortened(whom, shown_columns), problems.empty() ? "" : "; not all brokers applied it");
  return json_line{}.texts("problems", problems).texts("missing", missing).str();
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

std::vector<page> changes() {
  return {{"plan", show_plan}, {"apply", apply_plan}, {"run", run}, {"access", change_access}};
}

} // namespace cafmq::web
