#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "messages/errors.hpp"
#include "runtime/testing/scenario/play.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "support/places.hpp"

using namespace cafmq::scenario;

namespace found_stories_test {

/// Each file is named after its story and the seed that has found the fault: NAME-SEED.json.
void play_all(bool with_own_seed) {
  int played = 0;
  const auto folder = std::filesystem::path{cafmq::test::folder} / "simulation/found";
  for (const auto& entry : std::filesystem::directory_iterator{folder}) {
    const auto name = entry.path().stem().string();
    CAPTURE(name);
    std::ifstream in{entry.path()};
    const auto read = read_story(std::string{std::istreambuf_iterator<char>{in}, {}}, name);
    REQUIRE(cafmq::to_lines(read.faults) == "");
    const auto seed = with_own_seed ? std::stoull(name.substr(name.rfind('-') + 1)) : 1;
    const auto on = make_virtual_backend(seed);
    const auto result = play(read.what, *on);
    REQUIRE_MESSAGE(result, cafmq::sentence(result ? caf::error{} : result.error()));
    for (const auto& one : result->verdicts)
      CHECK_MESSAGE(one.is_kept, one.promise, ": ", one.detail);
    ++played;
  }
  CHECK(played >= 155);
}

TEST_CASE("found stories: faults that exploring has found do not come back"
          * doctest::test_suite("regressions")) {
  play_all(true);
}

TEST_CASE("found stories: they also pass with seed 1" * doctest::test_suite("regressions_seed_1")) {
  play_all(false);
}

} // namespace found_stories_test
