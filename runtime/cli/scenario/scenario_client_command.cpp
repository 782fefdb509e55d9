#include <CLI/CLI.hpp>
#include <algorithm>
#include <filesystem>
#include <memory>

#include "runtime/cli/command.hpp"
#include "runtime/testing/scenario/real/played_client.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::program {

namespace {

struct client_of_story {
  std::string name;
  std::string file;
  std::vector<std::string> name_servers;
  std::int64_t first_number = 0;
};

exit_code play(const client_of_story& options) {
  const auto read = scenario::read_story(read_file(options.file), options.file);
  if (!read.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(read.faults));
  const auto& clients = read.what.clients;
  const auto found = std::ranges::find(clients, options.name, &scenario::client_role::name);
  if (found == clients.end())
    throw command_failed(exit_code::wrong_use, options.file + " has no client " + options.name);
  scenario::play_client({*found, options.name_servers, options.first_number,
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
  command->add_option("--name-server", options->name_servers, "host:port; repeat for each one")
    ->required();
  command->add_option("--first", options->first_number, "The number of a sender's first message");
  command->callback([&chosen, options] { chosen = [options] { return play(*options); }; });
}

} // namespace cafmq::program
