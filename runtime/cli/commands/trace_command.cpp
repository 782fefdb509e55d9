#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>

#include "runtime/admin/reports/message_story.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/message_choice_options.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

struct trace_options : client_options {
  std::string id;
  std::string topic;
};

exit_code trace(const trace_options& options) {
  const auto life = value_or_fail(open_admin(options).life_of(options.id, {options.topic}));
  const auto moments = moments_of(life);
  const auto trace_id = life.message.trace_id();
  constexpr const char* without_them = "the states may be incomplete";
  if (options.json) {
    for (const auto& one : moments) {
      auto line = json_line{}.number("at", one.at).text("who", one.who).text("what", one.what);
      if (!trace_id.empty()) line.text("traceId", trace_id);
      if (one.repeat)
        line.text("repeat", one.repeat->is_retry ? "RETRY" : "KEY")
          .text("msgId", one.repeat->msg_id)
          .text("firstMsgId", life.message.msg_id());
      print(line.str() + "\n");
    }
    if (life.has_more_repeats) print(json_line{}.flag("hasMoreRepeats", true).str() + "\n");
    print(state_json(life) + "\n");
    for (const auto& one : life.groups)
      print(json_of(one) + "\n");
    return end_with(life.unreachable, without_them);
  }
  text_table table{{"", "who", "what"}};
  for (const auto& one : moments)
    table.add({readable_time(one.at), one.who, one.what});
  if (life.state != send_state::stored) table.add({"now", "the message", state_text(life)});
  for (const auto& one : life.groups)
    table.add({"now", "group " + one.group.value, text_of(one)});
  const auto is_asked_for = [&](const repeated_send& one) { return one.msg_id == options.id; };
  if (life.message.msg_id() != options.id && std::ranges::any_of(life.repeats, is_asked_for))
    print("it was a repeat of message " + printable_line(life.message.msg_id()) + "\n");
  print(table.render());
  if (!trace_id.empty()) print("it belongs to trace " + std::string{trace_id} + "\n");
  if (life.trace.empty())
    print("clients with enableTrace = true also record who sent and consumed it, and when\n");
  return end_with(life.unreachable, without_them);
}

} // namespace

void add_trace_command(CLI::App& message, action& chosen) {
  auto options = std::make_shared<trace_options>();
  auto* command = message.add_subcommand(
    "trace", "Show the state and history of a message, and how far each group is with it");
  command->add_option("ID", options->id, "Its offset message id or unique key")->required();
  command->add_option("--topic", options->topic,
                      "The topic to which it was sent; default: all topics");
  add_client_options(*command, *options);
  command->footer("The id of a repeat leads to its first copy. With --json, the line of a repeat "
                  "has repeat (RETRY or KEY), msgId and firstMsgId.\n"
                  "Exits with 3 if there is no such message.");
  command->callback([&chosen, options] { chosen = [options] { return trace(*options); }; });
  add_redeliver_command(message, chosen);
}

} // namespace cafmq::program
