#include <doctest/doctest.h>
#include <random>

#include "messages/codec/list_position.hpp"

namespace cafmq::list_position_test {

TEST_CASE("list_position: a token returns its position, and needs no quoting") {
  for (const auto offset : {list_place::before_all, std::int64_t{0}, list_place::behind_all})
    for (const auto* broker : {"b", "broker-a", "a.b c/\xff"}) {
      const list_position position{UINT32_MAX, {INT64_MAX, broker, INT32_MAX, offset}, offset == 0};
      const auto token = token_of(position);
      CHECK(parse_list_position(token) == position);
      CHECK(token.find_first_of(" /+&?#'\"") == std::string::npos);
      CHECK_FALSE(token.starts_with('-'));
    }
}

TEST_CASE("list_position: other texts are refused") {
  REQUIRE(parse_list_position("7.0.5.1.9.YWJj"));
  for (const auto* text :
       {"", "yesterday", "7.0.5.1.9.", "7.0.5.1.9", "7.2.5.1.9.YWJj", "7.0.-5.1.9.YWJj",
        "7.0.5.-1.9.YWJj", "7.0.5.1.-2.YWJj", "07.0.5.1.9.YWJj", "7.0.5.1.9.YWJj ",
        "4294967296.0.5.1.9.YWJj", "7.0.5.1.9223372036854775808.YWJj"})
    CHECK_MESSAGE(!parse_list_position(text), text);
}

TEST_CASE("list_position: a changed token is refused, or is the token of another position") {
  std::mt19937 random{1}; // NOLINT(cert-msc51-cpp)
  const auto token = token_of({12'345, {1'800'000'000'000, "broker-a", 3, 4'096}});
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    auto text = token;
    const auto at = random() % text.size();
    text.replace(at, random() % 3, random() % 3, static_cast<char>(random()));
    const auto position = parse_list_position(text);
    if (!position) continue;
    ++accepted;
    REQUIRE(token_of(*position) == text);
  }
  CHECK(accepted > 0);
}

} // namespace cafmq::list_position_test
