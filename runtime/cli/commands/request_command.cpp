#include <CLI/CLI.hpp>
#include <chrono>
#include <iostream>
#include <memory>
#include <string>
#include <unistd.h>

#include "runtime/cli/command.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/cli/terminal/line_printer.hpp"
#include "runtime/cli/trace_environment.hpp"
#include "runtime/client/producer.hpp"
#include "runtime/format/json_line.hpp"

namespace cafmq::program {

namespace {

struct request_options : client_options {
  std::string topic;
  std::string body; ///< empty: each line of standard input is a question
  std::string tag;
  double timeout_seconds = 3;
};

void ask(producer& asker, const request_options& options, const std::string& body) {
  message question{{options.topic}, body};
  if (!options.tag.empty()) question.set(property::tags, options.tag);
  trace_environment{}.mark(question);
  const auto timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
    std::chrono::duration<double>{options.timeout_seconds});
  const auto answer = value_or_fail(asker.request(question, timeout));
  const auto line = (options.json ? message_line(answer) : std::string{answer.body()}) + "\n";
  if (::isatty(STDOUT_FILENO) == 1) return print(line);
  if (!write_verbatim(line))
    throw command_failed(exit_code::failed, "standard output cannot be written");
}

exit_code request(const request_options& options) {
  const auto values = client_settings(options);
  client shared{values.client, spoken_log()};
  producer asker{shared, values.producer};
  if (!options.body.empty()) {
    ask(asker, options, options.body);
    return exit_code::ok;
  }
  bool has_asked = false;
  for (std::string line; std::getline(std::cin, line);) {
    if (line.empty()) continue; // a message needs a body
    ask(asker, options, line);
    has_asked = true;
  }
  if (!has_asked)
    throw command_failed(exit_code::wrong_use,
                         "there is no request body: pass it after the topic, or on standard input");
  return exit_code::ok;
}

} // namespace

void add_request_command(CLI::App& app, action& chosen) {
  auto options = std::make_shared<request_options>();
  auto* command = app.add_subcommand("request", "Send a request, and print its consumer's reply");
  command->add_option("TOPIC", options->topic, "The topic")->required();
  command->add_option("BODY", options->body,
                      "The request body; default: each line of standard input is one request");
  command->add_option("--tag", options->tag, "The tag of the request");
  command->add_option("--timeout", options->timeout_seconds, "Seconds to wait for each reply")
    ->check(above_zero)
    ->capture_default_str();
  add_client_options(*command, *options);
  command->footer(
    "cafmq consume TOPIC --group GROUP --exec COMMAND --reply replies with a command's output.\n"
    "Exits with 3 if no reply arrives in time.");
  command->callback([&chosen, options] { chosen = [options] { return request(*options); }; });
}

} // namespace cafmq::program
