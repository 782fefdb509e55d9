#include <doctest/doctest.h>

#include "messages/codec/layout_json.hpp"

namespace cafmq::layout_json_test {

TEST_CASE("layout_json: a record is read as it was written, and a part of one not at all") {
  const layout_record record{
    "a", 7, {{{"a"}, {2, 8}}, {{"b"}, {3, 0, true}}}, true, {{5, {0, 9}, {"a", "b"}}}};
  const auto text = encode_layout_record(record);
  CHECK(text.find(' ') == std::string::npos); // no attribute may have one
  CHECK(decode_layout_record(text) == record);
  for (std::size_t size = 0; size < text.size(); ++size)
    CHECK(decode_layout_record(text.substr(0, size)) == layout_record{});
  CHECK(decode_layout_record(R"({"broker":[]})") == layout_record{});
}

} // namespace cafmq::layout_json_test
