#include <doctest/doctest.h>
#include <random>

#include "messages/deduplication.hpp"
#include "support/keyed_sends.hpp"

namespace cafmq::deduplication_test {

using namespace std::chrono_literals;

TEST_CASE("deduplication: a window is a whole number with a unit, from 1 s to 72 h") {
  CHECK(parse_deduplication_window("1s") == 1s);
  CHECK(parse_deduplication_window("90m") == 90min);
  CHECK(parse_deduplication_window("72h") == 72h);
  CHECK(parse_deduplication_window("3d") == 72h);
  for (const auto* text : {"", "1", "h", "0s", "-1h", "73h", "4d", "259201s", "1.5h", "1 h", " 1h",
                           "1ms", "1H", "1hh", "9223372036854775807d", "99999999999999999999s"})
    CHECK_MESSAGE(!parse_deduplication_window(text), text);
}

TEST_CASE("deduplication: the text of any window that is read gives the same window") {
  CHECK(deduplication_window_text(5'400s) == "90m");
  constexpr std::string_view characters = "0011223456789smhd -+.\xff";
  std::mt19937 chance{1};
  int valid = 0;
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (auto length = chance() % 6; length > 0; --length)
      text += characters[chance() % characters.size()];
    const auto window = parse_deduplication_window(text);
    if (!window) continue;
    ++valid;
    REQUIRE((*window >= 1s && *window <= deduplication_window_max));
    REQUIRE(parse_deduplication_window(deduplication_window_text(*window)) == window);
  }
  CHECK(valid > 100);
}

TEST_CASE("deduplication: the key is the property, or else the id") {
  using test::one_property;
  CHECK(deduplication_key_in("").empty());
  CHECK(deduplication_key_in(one_property("UNIQ_KEY", "id")) == "id");
  CHECK(deduplication_key_in(one_property("DEDUP_KEY", "a key") + one_property("UNIQ_KEY", "id"))
        == "a key");
}

} // namespace cafmq::deduplication_test
