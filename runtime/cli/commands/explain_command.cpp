#include <CLI/CLI.hpp>
#include <memory>
#include <regex>

#include "config/nearest_name.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/events_page.hpp"

namespace cafmq::program {

namespace {

struct explained_event {
  std::string id;
  std::string text; ///< Markdown
};

/// Each event has a heading of the third level, and its text goes to the next heading.
std::vector<explained_event> explained_events() {
  constexpr std::string_view heading = "\n### ";
  const auto page = events_page();
  std::vector<explained_event> result;
  for (auto at = page.find(heading); at != page.npos; at = page.find(heading, at + 1)) {
    const auto id = at + heading.size();
    const auto text = page.find('\n', id);
    const auto end = page.find("\n##", text);
    result.push_back(
      {std::string{page.substr(id, text - id)}, std::string{page.substr(text, end - text)}});
  }
  return result;
}

/// Without the marks of Markdown; of a link remains the page.
std::string as_plain_text(const std::string& markdown) {
  static const std::regex bold{"\\*\\*"}, link{R"(\[[^\]]*\]\(([^)#]*)[^)]*\))"};
  const auto text = std::regex_replace(std::regex_replace(markdown, bold, ""), link, "docs/$1");
  const auto begin = text.find_first_not_of('\n');
  return text.substr(begin, text.find_last_not_of('\n') + 1 - begin) + "\n";
}

exit_code explain(const std::string& event) {
  std::vector<std::string> ids;
  for (const auto& one : explained_events()) {
    if (one.id == event) {
      print(as_plain_text(one.text));
      return exit_code::ok;
    }
    ids.push_back(one.id);
  }
  if (event.empty()) {
    for (const auto& id : ids)
      print(id + "\n");
    return exit_code::ok;
  }
  const auto meant = nearest_name(event, ids);
  throw command_failed(
    exit_code::not_found,
    "there is no event " + event
      + (meant.empty() ? "; cafmq explain lists all" : " (did you mean " + meant + "?)"));
}

} // namespace

void add_explain_command(CLI::App& app, action& chosen) {
  auto event = std::make_shared<std::string>();
  auto* command = app.add_subcommand("explain", "Explain a log event, and what to do about it");
  command->add_option("EVENT", *event,
                      "The event id of a log line, such as store-refuses; default: list all");
  command->callback([&chosen, event] { chosen = [event] { return explain(*event); }; });
}

} // namespace cafmq::program
