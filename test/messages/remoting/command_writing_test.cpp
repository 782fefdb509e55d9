#include <doctest/doctest.h>

#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("command_writing: an answer comes in the format of its request") {
  command_reader reader;
  const answer what{response_code::topic_not_exist,
                    "no \"orders\"\n",
                    {{"offset", "17"},
                     {"properties", "KEYS\x01"
                                    "a\x02"}}};
  for (const auto format : {header_format::json, header_format::binary}) {
    std::vector<char> out{'x'}; // something may be there already
    append_answer(out, {format, 42, false, 0}, what, "body");
    const auto frames = frame_cutter{}.take({out.begin() + 1, out.end()});
    REQUIRE(frames);
    const auto read = reader.read(*frames);
    REQUIRE(read);
    CHECK(read->format == format);
    CHECK(read->is_answer());
    CHECK(read->opaque == 42);
    CHECK(read->version == stated_version);
    CHECK(read->code == 17);
    CHECK(read->remark == what.remark);
    CHECK(*read->find("offset") == "17");
    CHECK(*read->find("properties") == what.fields[1].second);
    CHECK(read->body == "body");
  }
}

TEST_CASE("command_writing: a request of the server wants no answer") {
  std::vector<char> out;
  append_request(out, header_format::json, request_code::members_changed, 5, oneway_flag,
                 {{"consumerGroup", "billing"}});
  const auto read = command_reader{}.read(out);
  REQUIRE(read);
  CHECK(read->code == 40);
  CHECK(read->is_oneway());
  CHECK_FALSE(read->is_answer());
}

TEST_CASE("command_writing: JSON carries each ASCII character at each place of a text") {
  command_reader reader;
  for (const std::size_t size : {19, 430, 600})
    for (std::size_t at = size - 19; at < size; ++at)
      for (int code = 0; code < 128; ++code) {
        std::string text(size, 'x');
        text[at] = static_cast<char>(code);
        std::vector<char> out;
        append_answer(out, {header_format::json, INT32_MIN}, {{}, text});
        const auto read = reader.read(out);
        REQUIRE((read && read->remark == text && read->opaque == INT32_MIN));
      }
}
