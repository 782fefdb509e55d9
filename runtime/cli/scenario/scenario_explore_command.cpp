#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <map>
#include <memory>
#include <thread>
#include <utility>

#include "runtime/cli/child_pool.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/scenario/story_trial.hpp"
#include "runtime/cli/stop_signal.hpp"
#include "runtime/cli/terminal/progress.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/testing/scenario/explore/explore.hpp"
#include "runtime/testing/scenario/story_file.hpp"

namespace cafmq::program {

namespace {

constexpr std::int64_t seeds_otherwise = 1'000;
constexpr std::chrono::seconds shrinking_limit{600};
/// A process of its own for each story would cost a quarter of the time.
constexpr std::uint64_t seeds_a_child = 25;
constexpr char trial_end = '\f';

struct explore_options {
  std::int64_t seeds = 0;
  std::int64_t seconds = 0;
  std::uint64_t from = 0; ///< 0: the clock says
  int workers = static_cast<int>(std::max(std::thread::hardware_concurrency(), 1U));
  std::string folder = ".";
  bool json = false;
  scenario::family family = scenario::family::by_seed;
  bool lists_coverage = false;
  bool shrinks = true;
  bool keeps_whole = false;
};

/// A promise that some stories break.
struct violation {
  std::string promise;
  std::string detail; ///< in the first of them
  std::vector<std::uint64_t> seeds;
  std::string file; ///< the smallest story
};

/// The first few.
std::string seeds_text(const std::vector<std::uint64_t>& seeds) {
  constexpr std::size_t named_max = 8;
  std::string text;
  for (std::size_t i = 0; i < std::min(seeds.size(), named_max); ++i)
    text += (i == 0 ? "" : i == 1 ? ", then " : ", ") + std::to_string(seeds[i]);
  return text;
}

/// Plays invented stories on all cores, and makes the first that breaks a promise small.
class exploration {
public:
  explicit exploration(const explore_options& options)
      : options_(options), pool_(options.workers), next_(options.from),
        progress_("seeds", options.seeds) {}

  void run() {
    while (true) {
      while (!pool_.is_full() && begin_next()) {
      }
      if (pool_.is_empty()) return add_unreproduced_crashes();
      take(pool_.wait());
    }
  }

  exit_code report() const {
    if (options_.json)
      print_json();
    else
      print_text();
    return violations_.empty() ? exit_code::ok : exit_code::failed;
  }

private:
  struct seed_run {
    std::uint64_t first;
    std::uint64_t count;
  };
  struct crash {
    seed_run run;
    std::string reason;
  };

  /// A crash is a failure even if each of its seeds passes alone.
  void add_unreproduced_crashes() {
    for (const auto& [run, reason] : crashes_) {
      const auto failure = failed_trial("the worker for seeds " + std::to_string(run.first) + ".."
                                        + std::to_string(run.first + run.count - 1)
                                        + " crashed, and no single seed reproduced it: " + reason)
                             .broken.front();
      violations_.push_back({failure.promise, failure.detail, {run.first}, {}});
      ++failing_seeds_;
    }
  }

  /// Tickets: those of seeds count up from 0; a violation's is -1 - its place in the list.
  bool begin_next() {
    if (!unshrunk_.empty() && !stop_.requested()) {
      const auto place = unshrunk_.back();
      unshrunk_.pop_back();
      const auto& one = violations_[place];
      const auto seed = one.seeds.front();
      pool_.begin(
        -1 - static_cast<std::int64_t>(place),
        [seed, family = options_.family, promise = one.promise, whole = options_.keeps_whole] {
          const auto story = scenario::invent(seed, family);
          return whole ? scenario::write_story(story) : shrunk_story_file(story, seed, promise);
        },
        shrinking_limit);
      return true;
    }
    if (!again_.empty() && !stop_.requested()) {
      const auto seed = again_.back();
      again_.pop_back();
      begin({seed, 1});
      return true;
    }
    if (is_over()) return false;
    const auto left = options_.seeds > 0
                        ? options_.from + static_cast<std::uint64_t>(options_.seeds) - next_
                        : seeds_a_child;
    const seed_run run{next_, std::min(left, seeds_a_child)};
    next_ += run.count;
    begin(run);
    return true;
  }

  void begin(const seed_run& run) {
    const auto ticket = tickets_++;
    under_way_.emplace(ticket, run);
    pool_.begin(
      ticket,
      [run, family = options_.family] {
        std::string all;
        for (auto seed = run.first; seed < run.first + run.count; ++seed)
          all += try_story(scenario::invent(seed, family), seed).str() + trial_end;
        return all;
      },
      story_limit);
  }

  bool is_over() const {
    if (stop_.requested()) return true;
    if (options_.seconds > 0)
      return std::chrono::steady_clock::now() - begun_ >= std::chrono::seconds{options_.seconds};
    return static_cast<std::int64_t>(next_ - options_.from) >= options_.seeds;
  }

  void take(const child_pool::outcome& done) {
    if (done.ticket < 0) return keep_story(static_cast<std::size_t>(-1 - done.ticket), done);
    const auto run = under_way_.extract(done.ticket).mapped();
    if (!done.death.empty() && run.count > 1) { // which of them was it?
      if (!done.is_late) crashes_.push_back({run, done.death});
      for (auto seed = run.first; seed < run.first + run.count; ++seed)
        again_.push_back(seed);
      return;
    }
    if (!done.death.empty()) {
      std::erase_if(crashes_, [&](const crash& one) {
        return one.run.first <= run.first && run.first < one.run.first + one.run.count;
      });
      return take(run.first, failed_trial(done.death));
    }
    auto rest = std::string_view{done.text};
    for (auto seed = run.first; seed < run.first + run.count; ++seed) {
      const auto end = rest.find(trial_end);
      take(seed, story_trial{std::string{rest.substr(0, end)}});
      rest.remove_prefix(end + 1);
    }
  }

  void take(std::uint64_t seed, const story_trial& trial) {
    progress_.update(++played_);
    virtual_time_ += trial.lasted;
    faults_ += trial.faults;
    covered_ += trial.covered;
    allowed_cases_ += trial.allowed;
    allowed_seeds_ += trial.allowed.each_once();
    for (const auto& [check, count] : trial.inputs)
      inputs_[check] += count;
    if (!trial.broken.empty()) ++failing_seeds_;
    for (const auto& [promise, detail] : trial.broken) {
      const auto known = std::ranges::find(violations_, promise, &violation::promise);
      if (known != violations_.end()) {
        known->seeds.push_back(seed);
        continue;
      }
      if (options_.shrinks) unshrunk_.push_back(violations_.size());
      violations_.push_back({promise, detail, {seed}, {}});
    }
  }

  void keep_story(std::size_t place, const child_pool::outcome& done) {
    auto& one = violations_[place];
    if (!done.death.empty()) return;
    const auto path = options_.folder + "/found-" + std::to_string(one.seeds.front()) + "-"
                      + std::to_string(place + 1) + ".json";
    std::ofstream file{path};
    file << done.text;
    if (!file.flush()) throw command_failed(exit_code::failed, "cannot write " + path);
    one.file = path;
  }

  double hours() const {
    return std::chrono::duration<double, std::ratio<3600>>(virtual_time_).count();
  }

  std::int64_t covered_pairs() const {
    return std::ranges::count_if(covered_.pairs(), [](const auto& one) { return one.runs > 0; });
  }

  void print_coverage() const {
    if (covered_pairs() == 0) return;
    const auto pairs = covered_.pairs();
    print(grouped(covered_pairs()) + " of " + grouped(std::ssize(pairs))
          + " pairs of feature and fault covered\n");
    if (!options_.lists_coverage) return;
    for (const auto& one : pairs)
      print("  " + std::string{one.feature} + ", " + std::string{one.fault} + ": "
            + grouped(one.runs) + "\n");
  }

  void print_allowances() const {
    std::string text;
    for (const auto& one : scenario::allowance_table)
      if (allowed_seeds_[one.id] > 0)
        text += "  " + std::string{one.name} + ": " + grouped(allowed_cases_[one.id]) + " in "
                + grouped(allowed_seeds_[one.id])
                + (allowed_seeds_[one.id] == 1 ? " seed" : " seeds")
                + (one.excuses_loss ? " (loss)\n" : "\n");
    print(text.empty() ? "no allowance was used\n" : "cases that an allowance covers:\n" + text);
  }

  void print_inputs() const {
    std::string text;
    for (const auto& [check, count] : inputs_)
      if (options_.lists_coverage)
        text += "  " + check + ": " + grouped(count) + "\n";
      else if (count == 0)
        text += "  " + check + "\n";
    if (!text.empty())
      print((options_.lists_coverage ? "inputs of each check:\n" : "checks that never had input:\n")
            + text);
  }

  std::string inputs_json() const {
    json_line all;
    for (const auto& [check, count] : inputs_)
      all.number(check, count);
    return all.str();
  }

  std::string allowances_json() const {
    json_line all;
    for (const auto& one : scenario::allowance_table)
      all.raw(one.name, json_line{}
                          .number("cases", allowed_cases_[one.id])
                          .number("seeds", allowed_seeds_[one.id])
                          .flag("excusesLoss", one.excuses_loss)
                          .str());
    return all.str();
  }

  void print_text() const {
    char time[32];
    std::snprintf(time, sizeof time, "%.1f", hours());
    print(grouped(played_) + " seeds from " + std::to_string(options_.from) + ", " + time
          + " virtual hours, " + grouped(faults_) + " faults, " + grouped(failing_seeds_)
          + (failing_seeds_ == 1 ? " seed violates" : " seeds violate") + " an invariant\n");
    print_coverage();
    print_allowances();
    print_inputs();
    for (const auto& one : violations_) {
      print("\n" + one.promise + ": violated by "
            + grouped(static_cast<std::int64_t>(one.seeds.size())) + ", first by seed "
            + seeds_text(one.seeds) + "\n  " + one.detail + "\n");
      if (!one.file.empty())
        print("  cafmq scenario run " + one.file + " --seed " + std::to_string(one.seeds.front())
              + "\n");
    }
  }

  void print_json() const {
    if (options_.lists_coverage)
      for (const auto& one : covered_.pairs())
        print(json_line{}
                .text("feature", one.feature)
                .text("fault", one.fault)
                .number("seeds", one.runs)
                .str()
              + "\n");
    for (const auto& one : violations_) {
      std::vector<std::string> seeds(one.seeds.size());
      std::ranges::transform(one.seeds, seeds.begin(),
                             [](auto seed) { return std::to_string(seed); });
      print(json_line{}
              .text("promise", one.promise)
              .text("detail", one.detail)
              .number("seeds", static_cast<std::int64_t>(one.seeds.size()))
              .number("firstSeed", static_cast<std::int64_t>(one.seeds.front()))
              .text("file", one.file)
              .raw("allSeeds", json_array(seeds))
              .str()
            + "\n");
    }
    print(json_line{}
            .number("seeds", played_)
            .number("from", static_cast<std::int64_t>(options_.from))
            .real("virtualHours", hours())
            .number("faults", faults_)
            .number("violations", failing_seeds_)
            .number("pairsCovered", covered_pairs())
            .number("pairs", std::ssize(covered_.pairs()))
            .raw("allowances", allowances_json())
            .raw("checkInputs", inputs_json())
            .str()
          + "\n");
  }

  const explore_options& options_;
  stop_signal stop_;
  child_pool pool_;
  std::uint64_t next_;
  std::int64_t tickets_ = 0;
  std::map<std::int64_t, seed_run> under_way_; // by ticket
  std::vector<std::uint64_t> again_;           // seeds, each to be played alone
  std::vector<crash> crashes_;                 // not reproduced by a single seed so far
  progress_line progress_;
  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  std::int64_t played_ = 0;
  std::int64_t faults_ = 0;
  std::int64_t failing_seeds_ = 0;
  std::chrono::milliseconds virtual_time_{0};
  scenario::coverage covered_;
  scenario::allowance_counts allowed_cases_;
  scenario::allowance_counts allowed_seeds_;
  std::map<std::string, std::int64_t> inputs_; // by check
  std::vector<violation> violations_;
  std::vector<std::size_t> unshrunk_; // places in `violations_`
};

exit_code explore(explore_options options) {
  if (options.seeds == 0 && options.seconds == 0) options.seeds = seeds_otherwise;
  // New ones each time, so that every run looks where none has looked before.
  if (options.from == 0)
    options.from = static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(
                                                std::chrono::system_clock::now().time_since_epoch())
                                                .count())
                     * 1'000
                   + scenario::mixed_seeds_from;
  exploration all{options};
  all.run();
  return all.report();
}

} // namespace

void add_explore_command(CLI::App& scenario, action& chosen) {
  auto* command = scenario.add_subcommand(
    "explore", "Generate random failure scenarios, and write minimized files of those that fail");
  auto options = std::make_shared<explore_options>();
  auto* seeds = command->add_option("--seeds", options->seeds, "Number of scenarios; default: 1000")
                  ->check(above_zero);
  command
    ->add_option("--for", options->seconds, "Run for this duration instead, such as 90s, 10m or 2h")
    ->transform(
      CLI::AsNumberWithUnit(std::map<std::string, std::int64_t>{{"s", 1}, {"m", 60}, {"h", 3600}}))
    ->excludes(seeds);
  command->add_option("--from", options->from, "The first seed; default: new seeds for each run");
  const std::map<std::string, scenario::family> families{
    {"short", scenario::family::short_running}, {"long", scenario::family::long_running},
    {"strict", scenario::family::strict},       {"grpc", scenario::family::grpc},
    {"lanes", scenario::family::lanes},         {"liveness", scenario::family::liveness},
    {"planned", scenario::family::planned},     {"crossings", scenario::family::crossings},
    {"sites", scenario::family::sites},         {"durability", scenario::family::durability},
    {"repeats", scenario::family::repeats},     {"truncations", scenario::family::truncations},
    {"losses", scenario::family::losses},       {"site-losses", scenario::family::site_losses}};
  command
    ->add_option_function<std::string>(
      "--family",
      [options, families](const std::string& name) { options->family = families.at(name); },
      "Only short scenarios, long-running ones with retention and operator steps, strict ones "
      "that accept no loss, those strict ones that check liveness or that cross the features of "
      "the read path, or ones with gRPC clients, lanes, two sites, planned work, undone changes, "
      "repeated sends, or power "
      "failures and damaged machines. losses and site-losses are like strict and sites, with "
      "settings and steps that ask for a loss; default: the seed chooses short or long-running")
    ->check(CLI::IsMember(families));
  command->add_flag(
    "--coverage", options->lists_coverage,
    "List how many seeds covered each pair of feature and fault, and the inputs of each check");
  command->add_flag("!--no-shrink", options->shrinks,
                    "Report failing seeds without writing scenario files");
  command
    ->add_flag("--whole", options->keeps_whole, "Write failing scenarios as they were generated")
    ->excludes("--no-shrink");
  command->add_option("--to", options->folder, "The directory for failing scenarios")
    ->check(CLI::ExistingDirectory)
    ->capture_default_str();
  command->add_option("--workers", options->workers, "Number of processes to run in parallel")
    ->check(above_zero)
    ->capture_default_str();
  command->add_flag("--json", options->json, "JSON for scripts: one object per line");
  command->footer("Exits with 0 if all invariants hold, and with 1 otherwise.");
  command->callback([&chosen, options] { chosen = [options] { return explore(*options); }; });
}

} // namespace cafmq::program
