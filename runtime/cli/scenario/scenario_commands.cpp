#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <chrono>
#include <fstream>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>

#include "messages/errors.hpp"
#include "runtime/cli/child_pool.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/scenario/story_trial.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/real/real_stage.hpp"
#include "runtime/testing/scenario/real/work_folder.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"
#include "runtime/testing/scenario/report/report_page.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/virtual_stage.hpp"

namespace cafmq::program {

namespace {

using namespace scenario;

/// Real time is dearer.
constexpr std::chrono::minutes real_healing_limit{1};

struct run_options {
  std::string file;
  std::uint64_t seed = 1;
  std::string seeds;
  std::string stop_at;
  std::string report;
  bool is_real = false;
  bool shrinks = false;
  bool json = false;
};

struct seed_range {
  std::uint64_t first;
  std::uint64_t last;
};

seed_range seeds_of(const run_options& options) {
  if (options.seeds.empty()) return {options.seed, options.seed};
  const std::string_view text = options.seeds;
  const auto* const end = text.data() + text.size();
  seed_range range{};
  const auto first = std::from_chars(text.data(), end, range.first);
  if (first.ec == std::errc{} && std::string_view{first.ptr, end}.starts_with("..")) {
    const auto last = std::from_chars(first.ptr + 2, end, range.last);
    if (last.ec == std::errc{} && last.ptr == end && range.first <= range.last) return range;
  }
  throw command_failed(exit_code::wrong_use,
                       "--seeds must be a range such as 1..1000, not " + options.seeds);
}

story read_or_fail(const std::string& file) {
  auto read = read_story(read_file(file), file);
  if (!read.faults.empty()) throw command_failed(exit_code::wrong_use, to_lines(read.faults));
  return std::move(read.what);
}

void write_file(const std::string& path, const std::string& text) {
  std::ofstream out{path, std::ios::binary};
  out << text;
  out.close();
  if (!out) throw command_failed(exit_code::failed, "cannot write " + path);
}

play_options options_for_play(const run_options& options) {
  play_options how;
  if (options.is_real) how.heals_within = real_healing_limit;
  if (options.stop_at.empty()) return how;
  how.stop_at = parse_duration(options.stop_at);
  if (!how.stop_at)
    throw command_failed(exit_code::wrong_use,
                         "--stop-at must be a time such as 1500ms or 2s, not " + options.stop_at);
  return how;
}

exit_code play_here(const story& what, std::uint64_t seed, const run_options& options) {
  std::optional<stop_signal> stop;   // so that Ctrl-C leaves no files behind
  std::optional<work_folder> folder; // kept when a promise was broken
  if (options.is_real) {
    stop.emplace();
    folder.emplace();
  }
  const auto on = folder ? make_real_stage({.folder = folder->path(),
                                            .program = {},
                                            .is_stopped = [&stop] { return stop->requested(); }})
                         : make_virtual_stage(seed);
  const auto played = play(what, *on, options_for_play(options));
  if (!played) throw command_failed(exit_code::failed, sentence(played.error()));
  if (!options.stop_at.empty()) {
    print("at " + seconds_text(played->run.ended) + ":\n" + played->description);
    return exit_code::ok;
  }
  const run_origin origin{options.file,
                          "cafmq scenario run " + options.file
                            + (options.is_real ? " --real" : " --seed " + std::to_string(seed)),
                          options.is_real, seed};
  print(options.json ? run_json(what, *played, origin) + "\n" : timeline(what, *played, origin));
  if (!options.report.empty()) {
    write_file(options.report, report_page(what, *played, origin));
    if (!options.json) print("the report is in " + options.report + "\n");
  }
  if (played->kept_all()) return exit_code::ok;
  if (folder) {
    folder->keep();
    if (!options.json) print("logs and stores are in " + folder->path() + "\n");
  }
  if (options.shrinks) {
    const auto broken = std::ranges::find(played->verdicts, false, &verdict::is_kept);
    const auto file = options.file.substr(0, options.file.rfind(".json")) + ".smaller.json";
    write_file(file, shrunk_story_file(what, seed, broken->promise));
    if (!options.json)
      print("a smaller failing scenario: cafmq scenario run " + file + " --seed "
            + std::to_string(seed) + "\n");
  }
  return exit_code::failed;
}

/// The first seed that breaks a promise; nullopt when none does.
std::optional<std::uint64_t> first_failing(const story& what, const seed_range& seeds) {
  child_pool pool{static_cast<int>(std::max(std::thread::hardware_concurrency(), 1U))};
  progress_line progress{"seeds", static_cast<std::int64_t>(seeds.last - seeds.first + 1)};
  std::optional<std::uint64_t> failing;
  std::int64_t done = 0;
  for (auto next = seeds.first; next <= seeds.last || !pool.is_empty();) {
    if (!failing && next <= seeds.last && !pool.is_full()) {
      const auto seed = next++;
      pool.begin(
        static_cast<std::int64_t>(seed), [&] { return try_story(what, seed).str(); }, story_limit);
      continue;
    }
    if (pool.is_empty()) break;
    const auto ended = pool.wait();
    const auto seed = static_cast<std::uint64_t>(ended.ticket);
    const bool is_broken = !ended.death.empty() || !story_trial{ended.text}.broken.empty();
    if (is_broken) failing = std::min(seed, failing.value_or(seed));
    progress.update(++done);
  }
  return failing;
}

exit_code run(const run_options& options) {
  if (options.is_real && (!options.seeds.empty() || !options.stop_at.empty() || options.shrinks))
    throw command_failed(exit_code::wrong_use,
                         "--seeds, --stop-at and --shrink need virtual time: omit --real");
  if (!options.stop_at.empty() && (!options.report.empty() || options.shrinks || options.json))
    throw command_failed(exit_code::wrong_use,
                         "--stop-at ends the run before it is checked, so it cannot be combined "
                         "with --report, --shrink or --json");
  const auto what = read_or_fail(options.file);
  const auto seeds = seeds_of(options);
  if (seeds.first == seeds.last) return play_here(what, seeds.first, options);
  if (const auto failing = first_failing(what, seeds)) return play_here(what, *failing, options);
  print("all checks passed with " + grouped(static_cast<std::int64_t>(seeds.last - seeds.first + 1))
        + " seeds\n");
  return exit_code::ok;
}

} // namespace

void add_scenario_commands(CLI::App& app, action& chosen) {
  auto* scenario =
    app.add_subcommand("scenario", "Run failure scenarios, and check the delivery guarantees");
  scenario->require_subcommand(1);
  auto options = std::make_shared<run_options>();
  auto* command = scenario->add_subcommand("run", "Run a scenario file, and check the result");
  command
    ->add_option("FILE", options->file,
                 "The scenario file; docs/scenarios.md shows how to write one")
    ->required();
  auto* seed = command->add_option("--seed", options->seed, "The same seed gives the same run")
                 ->capture_default_str();
  command
    ->add_option("--seeds", options->seeds,
                 "Run it with each of these seeds, such as 1..1000, until one fails")
    ->excludes(seed);
  command->add_flag("--real", options->is_real,
                    "Use real processes on this machine, in real time; default: virtual time");
  command->add_flag("--shrink", options->shrinks,
                    "On failure, write the smallest scenario that still fails");
  command->add_option("--report", options->report, "Write an HTML report of the run to this file");
  command->add_option("--stop-at", options->stop_at,
                      "Stop at this time, such as 2500ms, and show the state of every broker, "
                      "queue, group and client");
  command->add_flag("--json", options->json, "One JSON object for scripts");
  command->footer("Exits with 0 if all invariants and expectations hold, and with 1 otherwise.");
  command->callback([&chosen, options] { chosen = [options] { return run(*options); }; });
  add_explore_command(*scenario, chosen);
}

} // namespace cafmq::program
