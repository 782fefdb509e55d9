#include <doctest/doctest.h>

#include "actors/broker/store/tier/tier_format.hpp"
#include "support/tier_stage.hpp"

namespace tier_format_test {

using namespace cafmq;
using namespace cafmq::test;
using texts = std::vector<std::string>;

TEST_CASE_FIXTURE(tier_stage, "tier_format: a changed, truncated or misplaced frame is refused") {
  put_numbered(0, 100);
  age_out();
  const std::string bytes{encode_catalog({"name", catalog(), "[]"}).view()};
  CHECK(decode_catalog("name", bytes).value().catalog == catalog());
  CHECK_FALSE(decode_catalog("other", bytes));
  CHECK_FALSE(decode_frame({"name", 1, std::ssize(bytes)}, bytes));
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    auto changed = bytes;
    changed[i] ^= 4;
    CHECK_FALSE(decode_catalog("name", changed));
  }
  const auto plain = decode_frame({"name", 0, std::ssize(bytes)}, bytes).value().contents;
  int earlier_formats = 0;
  for (std::size_t size = 0; size < plain.size(); ++size) {
    byte_block::bytes cut;
    append_frame(cut, "name", plain.substr(0, size), frame_kind::plain);
    if (const auto saved = decode_catalog("name", byte_block{cut}.view())) {
      ++earlier_formats;
      CHECK(saved->catalog.ranges == catalog().ranges);
      CHECK(saved->metadata == "[]");
    }
  }
  CHECK(earlier_formats == 1); // where a catalog of release 1.2 ends
  for (const auto& name : texts{"../x", "a/../../x", "/x"}) {
    auto hostile = catalog();
    hostile.ranges.at(0).name = name;
    CHECK_FALSE(decode_catalog({}, encode_catalog({{}, hostile}).view()));
  }
}

} // namespace tier_format_test
