#include <doctest/doctest.h>

#include "messages/remoting/command.hpp"
#include "messages/remoting/wire_frames.hpp"

namespace command_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace cafmq::remoting;

namespace {

/// A frame with this JSON header.
std::vector<char> frame_of(std::string_view header) {
  std::vector<char> frame(8);
  frame[3] = static_cast<char>(header.size() + 4);
  frame[7] = static_cast<char>(header.size());
  frame.insert(frame.end(), header.begin(), header.end());
  return frame;
}

} // namespace

TEST_CASE("command: both kinds of headers that Apache's clients write are read") {
  command_reader reader;
  const auto json = reader.read(json_frame);
  REQUIRE(json);
  CHECK(json->code == 14);
  CHECK(json->opaque == 181);
  CHECK(json->version == 121);
  CHECK(json->frame_bytes == json_frame.size());
  CHECK(*json->find("topic") == "%RETRY%njs_sg");
  CHECK(*json->find("queueId") == "0"); // it was a number
  CHECK(json->find("none") == nullptr);
  const auto binary = reader.read(binary_frame);
  REQUIRE(binary);
  CHECK(binary->format == header_format::binary);
  CHECK(binary->code == 14);
  CHECK(binary->opaque == 271);
  CHECK(*binary->find("consumerGroup") == "b49_og");
  CHECK(binary->fields.size() == 4);
  CHECK(binary->body.empty());
}

TEST_CASE("command: a code that is too long for a binary header is found again") {
  const auto popping = from_hex("00000034010000300d720c0197000004be00000000000000000000001b000d636f"
                                "6e73756d657247726f7570000000086a34395f72617767");
  const auto read = command_reader{}.read(popping);
  REQUIRE(read);
  CHECK(read->code == 200'050);
}

TEST_CASE("command: escapes, truth values, null and unknown members are understood") {
  command_reader reader;
  const auto read = reader.read(frame_of(
    R"({"x":[{}],"extFields":{"a":"\u0001\"b","b":true,"c":null},"remark":null,"flag":3,"code":7} )"));
  REQUIRE(read);
  CHECK(*read->find("a") == "\x01\"b");
  CHECK(*read->find("b") == "true");
  CHECK(read->find("c")->empty());
  CHECK(read->is_answer());
  CHECK(read->is_oneway());
  CHECK(read->code == 7);
}

TEST_CASE("command: a repeated field counts once, with its last value") {
  for (const auto format : {header_format::binary, header_format::json}) {
    std::vector<char> frame;
    append_request(frame, format, request_code::heart_beat, 1, 0,
                   {{"a", "first"}, {"b", "orders"}, {"a", "last"}, {"b", "orders"}});
    command_reader reader;
    const auto read = reader.read(frame);
    REQUIRE(read);
    CHECK(read->fields.size() == 2);
    CHECK(*read->find("a") == "last");
  }
}

TEST_CASE("command: a header has at most 128 fields") {
  for (const auto format : {header_format::binary, header_format::json})
    for (const int count : {128, 129}) {
      std::vector<std::string> names;
      for (int i = 0; i < count; ++i)
        names.push_back("field" + std::to_string(i));
      command_fields fields;
      for (const auto& name : names)
        fields.emplace_back(name, "");
      std::vector<char> frame;
      append_request(frame, format, request_code::heart_beat, 1, 0, fields);
      CHECK(static_cast<bool>(command_reader{}.read(frame)) == (count == 128));
    }
}

TEST_CASE("command: a header that cannot be read is refused") {
  command_reader reader;
  for (const auto* header : {"", "[]", "{", "{\"code\":1,", "\x01\x02", "{\"extFields\":{\"a\""})
    CHECK_FALSE(reader.read(frame_of(header)));
  auto cut = binary_frame;
  cut[40] = 127; // the length of a text
  CHECK_FALSE(reader.read(cut));
}

} // namespace command_test
