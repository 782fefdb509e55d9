#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "messages/errors.hpp"
#include "runtime/testing/scenario/play.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/virtual_stage.hpp"
#include "support/places.hpp"

using namespace cafmq::scenario;

/// Each file is named after its story and the seed that has found the fault: NAME-SEED.json.
TEST_CASE("found stories: faults that exploring has found do not come back"
          * doctest::test_suite("regressions")) {
  int played = 0;
  const auto folder = std::filesystem::path{cafmq::test::folder} / "simulation/found";
  for (const auto& entry : std::filesystem::directory_iterator{folder}) {
    const auto name = entry.path().stem().string();
    CAPTURE(name);
    std::ifstream in{entry.path()};
    const auto read = read_story(std::string{std::istreambuf_iterator<char>{in}, {}}, name);
    REQUIRE(cafmq::to_lines(read.faults) == "");
    for (const auto seed : {std::stoull(name.substr(name.rfind('-') + 1)), 1ULL}) {
      const auto on = make_virtual_stage(seed);
      const auto result = play(read.what, *on);
      REQUIRE_MESSAGE(result, cafmq::sentence(result ? caf::error{} : result.error()));
      for (const auto& one : result->verdicts)
        CHECK_MESSAGE(one.is_kept, one.promise, ": ", one.detail);
    }
    ++played;
  }
  CHECK(played >= 155);
}

/// When one passes, move it to `found`, and remove its entry and its row in docs/limits.md.
TEST_CASE("known defects: each scenario fails its checks, and no others"
          * doctest::test_suite("regressions")) {
  const auto folder = std::filesystem::path{cafmq::test::folder} / "simulation/known-defects";
  const auto defects = nlohmann::json::parse(std::ifstream{folder / "expected.json"});
  for (const auto& defect : defects) {
    const auto name = defect.at("scenario").get<std::string>();
    CAPTURE(name);
    std::ifstream in{folder / name};
    const auto read = read_story(std::string{std::istreambuf_iterator<char>{in}, {}}, name);
    REQUIRE(cafmq::to_lines(read.faults) == "");
    const auto result =
      play(read.what, *make_virtual_stage(std::stoull(name.substr(name.rfind('-') + 1))));
    REQUIRE(result);
    std::set<std::string> failed;
    for (const auto& one : result->verdicts)
      if (!one.is_kept) failed.insert(one.promise);
    CHECK(failed == defect.at("fails").get<std::set<std::string>>());
  }
}
