#include <nlohmann/json.hpp>
#include <optional>

#include "actors/support/log.hpp"
#include "messages/codec/shallow_json.hpp"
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

} // namespace

std::vector<page> changes() { return {{"run", run}, {"access", change_access}}; }

} // namespace cafmq::web
