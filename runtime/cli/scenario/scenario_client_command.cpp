#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>

#include "config/config_reader.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/testing/scenario/real/played_client.hpp"
#include "runtime/testing/scenario/real/process_tree.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::program {

namespace {

struct client_of_story {
  std::string name;
  std::string file;
  std::string configuration;
  std::int64_t first_number = 0;
};

exit_code play(const client_of_story& options) {
  const auto read = scenario::read_story(read_file(options.file), options.file);
  if (!read.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(read.faults));
  const auto& clients = read.what.clients;
  const auto found = std::ranges::find(clients, options.name, &scenario::client_role::name);
  if (found == clients.end())
    throw command_failed(exit_code::wrong_use, options.file + " has no client " + options.name);
  const auto values =
    usable(read_settings(read_file(options.configuration), options.configuration));
  scenario::play_client({*found, values.client, options.first_number,
                         std::filesystem::path{options.file}.parent_path() / "offsets"});
  return exit_code::ok;
}

} // namespace

void add_scenario_client_command(CLI::App& app, action& chosen) {
  auto options = std::make_shared<client_of_story>();
  // Not for people: a scenario that is played with real processes starts its clients with it.
  auto* command = app.add_subcommand("scenario-client", "Run a client of a scenario")->group("");
  command->add_option("NAME", options->name, "Its name in the scenario")->required();
  command->add_option("--story", options->file, "The scenario")->required();
  command->add_option("--config", options->configuration, "How it reaches the cluster")->required();
  command->add_option("--first", options->first_number, "The number of a sender's first message");
  command->callback([&chosen, options] { chosen = [options] { return play(*options); }; });

  auto words = std::make_shared<std::vector<std::string>>();
  auto* program =
    app.add_subcommand("scenario-program", "Supervise a program of a scenario")->group("");
  program->add_option("WORD", *words, "Of the command, each behind a colon")->required();
  program->callback([&chosen, words] {
    for (auto& word : *words)
      word.erase(0, 1);
    chosen = [words] { return static_cast<exit_code>(scenario::supervise(*words)); };
  });
}

} // namespace cafmq::program
