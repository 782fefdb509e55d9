#include <doctest/doctest.h>

#include "messages/codec/text_checksum.hpp"

namespace cafmq::text_checksum_test {

using result = checked_text::result;

TEST_CASE("text_checksum: each flipped bit is undone, and an edit stays") {
  const std::string text = R"({"store.fileReservedTime":{"replaces":"72","value":"500"}})";
  const auto stored = with_text_checksum(text);
  CHECK(stored.find_first_not_of(" \t\n", text.size()) == std::string::npos);
  CHECK(check_text(stored).state == result::intact);
  CHECK(check_text(text).text == text);
  for (std::size_t bit = 0; bit < 8 * stored.size(); ++bit) {
    auto flipped = stored;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ 1 << bit % 8);
    const auto checked = check_text(flipped);
    REQUIRE(checked.state == result::repaired);
    REQUIRE(checked.text == text);
  }
  auto edited = stored;
  edited.replace(edited.find("500"), 3, "168");
  CHECK(check_text(edited).state == result::corrupt);
  CHECK(check_text(edited).text.find("168") != std::string::npos);
}

TEST_CASE("text_checksum: a cut or corrupt checksum line is not a removed one") {
  const std::string text = R"({"deletedTopics":{"u":4096}})";
  auto stored = with_text_checksum(text);
  stored[stored.find('u')] = 't';
  for (auto size = text.size() + 2; size < stored.size(); ++size)
    CHECK(check_text(stored.substr(0, size)).state == result::corrupt);
  stored[stored.rfind('\t')] = '\r';
  CHECK(check_text(stored).state == result::corrupt);
  for (const auto* end : {"", "\n", "\r\n", " \n\n"})
    CHECK(check_text(text + end).state == result::intact);
}

} // namespace cafmq::text_checksum_test
