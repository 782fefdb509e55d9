#include <doctest/doctest.h>
#include <fstream>
#include <map>

#include "runtime/cli/terminal/message_source.hpp"
#include "support/child_process.hpp"

namespace message_source_test {

using namespace cafmq;

namespace {

std::string file_with(const test::temporary_directory& directory, const std::string& text) {
  std::ofstream{directory / "input"} << text;
  return directory / "input";
}

std::vector<message> all(message_source& source) {
  std::vector<message> messages;
  while (auto next = source.next())
    messages.push_back(std::move(*next));
  return messages;
}

} // namespace

TEST_CASE("message_source: a message a line; empty lines are left out and counted") {
  test::temporary_directory directory;
  message_source source{{.topic = "t",
                         .file = file_with(directory, "one\n\ntwo"),
                         .tag = "a",
                         .key_line_numbers = true,
                         .tag_rules = {"b=^t"},
                         .properties = {"x=1=2"}}};
  const auto messages = all(source);
  REQUIRE(messages.size() == 2);
  CHECK(source.skipped() == 1);
  CHECK(messages[0].topic.value == "t");
  CHECK(messages[0].body == "one");
  CHECK(messages[0].keys() == "1");
  CHECK(messages[0].tags() == "a");
  CHECK(messages[0].get("x") == "1=2");
  CHECK(messages[1].body == "two");
  CHECK(messages[1].keys() == "3");
  CHECK(messages[1].tags() == "b");
}

TEST_CASE("message_source: a directory is no file") {
  test::temporary_directory directory;
  CHECK_THROWS_WITH_AS((message_source{{.topic = "t", .file = directory / ""}}),
                       doctest::Contains("it is a directory"), std::runtime_error);
}

TEST_CASE("message_source: a file that cannot be read to its end is no shorter file") {
  message_source source{{.topic = "t", .file = "/proc/self/mem"}}; // its first page is unmapped
  CHECK_THROWS_WITH_AS(source.next(), doctest::Contains("cannot be read"), std::runtime_error);
}

TEST_CASE("message_source: an oversized line is reported with its size, and the others go on") {
  test::temporary_directory directory;
  constexpr std::int64_t limit = 100'000;
  const std::string fitting(limit, 'f');
  message_source source{
    {.topic = "t",
     .file = file_with(directory, "one\n" + std::string(300'000, 'x') + "\n" + fitting + "\n"
                                    + fitting + "y\ntwo\n" + fitting + fitting),
     .deduplication_key = "k",
     .body_bytes_max = limit}};
  std::map<std::int64_t, std::int64_t> oversized;
  source.watch_oversized(
    {.report = [&](std::int64_t line, std::int64_t bytes) { oversized[line] = bytes; }});
  const auto messages = all(source);
  REQUIRE(messages.size() == 3);
  CHECK(messages[0].body == "one");
  CHECK(messages[1].body == fitting);
  CHECK(messages[2].body == "two");
  CHECK(messages[2].properties.at("DEDUP_KEY") == "k#5");
  CHECK(oversized == decltype(oversized){{2, 300'000}, {4, limit + 1}, {6, 2 * limit}});
}

TEST_CASE("message_source: an endless line ends when the user stops the command") {
  message_source source{{.topic = "t", .file = "/dev/zero", .body_bytes_max = 10}};
  CHECK_FALSE(source.next_if_ready());
  int asked = 0;
  source.watch_oversized({.is_stopped = [&] { return ++asked == 3; }});
  CHECK_FALSE(source.next());
  CHECK(asked == 3);
}

TEST_CASE(
  "message_source: a file from Windows gives the same messages, or says that it is UTF-16") {
  test::temporary_directory directory;
  message_source source{
    {.topic = "t",
     .file = file_with(directory, "\xEF\xBB\xBFone\r\n\r\nt\rw\r\n\xEF\xBB\xBF"),
     .body_bytes_max = 3}};
  std::vector<std::string> bodies;
  for (const auto& each : all(source))
    bodies.push_back(each.body);
  CHECK(bodies == std::vector<std::string>{"one", "t\rw", "\xEF\xBB\xBF"});
  CHECK(source.skipped() == 1);
  message_source wide{{.topic = "t", .file = file_with(directory, {"\xFF\xFEx\0\n\0", 6})}};
  CHECK_THROWS_WITH(wide.next(), doctest::Contains("UTF-16"));
}

TEST_CASE("message_source: with their ends, lines make up the file again") {
  test::temporary_directory directory;
  const std::vector<std::string> texts{
    "one\n\n\r\ntwo", "\xEF\xBB\xBFone\n", "\xFF\xFE\n", "\n", "", std::string{"\0\xff\n", 3}};
  for (const auto& text : texts) {
    message_source source{
      {.topic = "t", .file = file_with(directory, text), .keep_line_ends = true}};
    std::string rebuilt;
    for (const auto& each : all(source))
      rebuilt += each.body;
    CHECK(rebuilt == text);
    CHECK(source.skipped() == 0);
  }
}

TEST_CASE("message_source: generated bodies have the size that was asked for, and differ") {
  message_source source{{.topic = "t", .count = 3, .size = 20, .key = "k"}};
  CHECK(source.total() == 3);
  const auto messages = all(source);
  REQUIRE(messages.size() == 3);
  CHECK(messages[0].body.size() == 20);
  CHECK(messages[0].body != messages[1].body);
  CHECK(messages[2].keys() == "k");
  message_source tiny{{.topic = "t", .count = 1, .size = 1}};
  CHECK(tiny.next()->body.size() == 1);
}

TEST_CASE("message_source: what cannot be used is said at once") {
  CHECK_THROWS_AS(message_source({.topic = "t", .file = "/no/such/file"}), std::runtime_error);
  test::temporary_directory directory;
  const auto file = file_with(directory, "x");
  CHECK_THROWS_AS(message_source({.topic = "t", .file = file, .tag_rules = {"no rule"}}),
                  std::invalid_argument);
  CHECK_THROWS_AS(message_source({.topic = "t", .file = file, .tag_rules = {"a=("}}),
                  std::invalid_argument);
  CHECK_THROWS_AS(message_source({.topic = "t", .file = file, .properties = {"=1"}}),
                  std::invalid_argument);
}

TEST_CASE(
  "message_source: each message has its own deduplication key, and the first the given one") {
  test::temporary_directory directory;
  message_source source{
    {.topic = "t", .file = file_with(directory, "\none\n\none\ntwo"), .deduplication_key = "day"}};
  std::vector<std::string> keys;
  for (const auto& one : all(source))
    keys.emplace_back(one.get(property::deduplication_key));
  CHECK(keys == std::vector<std::string>{"day", "day#2", "day#3"});
  message_source without{{.topic = "t", .count = 1}};
  CHECK(all(without).at(0).properties.empty());
}

} // namespace message_source_test
