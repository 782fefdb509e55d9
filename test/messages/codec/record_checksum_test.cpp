#include <doctest/doctest.h>

#include "messages/codec/record_checksum.hpp"

namespace cafmq::record_checksum_test {

std::vector<std::uint8_t> stamped(std::string_view topic, std::string_view body) {
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, {.topic = topic, .body = body, .properties = "amount\001100\002"});
  stamp_record(bytes, {{3}, {42}, {4096}, 99, 0x0A000001, 10911});
  return bytes;
}

TEST_CASE("D33: no flipped bit of a record passes its check") {
  for (const auto& topic : {std::string{"orders"}, std::string(200, 't')})
    for (const auto* body : {"", "an order"}) {
      auto bytes = stamped(topic, body);
      write_checksum(bytes, check_record(bytes).record);
      REQUIRE(check_record(bytes, body_check::crc).kind == record_kind::valid);
      bytes.resize(bytes.size() + 1'000); // the log goes on
      for (std::size_t bit = 0; bit < 8 * (bytes.size() - 1'000); ++bit) {
        auto flipped = bytes;
        flipped[bit / 8] ^= static_cast<std::uint8_t>(1 << bit % 8);
        REQUIRE_MESSAGE(check_record(flipped, body_check::crc).kind == record_kind::invalid, bit);
      }
    }
}

TEST_CASE("record_checksum: clients neither see one nor may send one") {
  const auto plain = stamped("orders", "an order");
  auto bytes = plain;
  CHECK_FALSE(has_checksum(bytes, check_record(bytes).record));
  CHECK(check_record(bytes, body_check::crc).kind == record_kind::valid);
  write_checksum(bytes, check_record(bytes).record);
  CHECK(check_record(bytes).record.prepared_transaction_offset == 0);
  CHECK_FALSE(validate_drafts(bytes, "orders", 1, {}));
  CHECK(std::ranges::equal(without_checksums(bytes).span(), plain));
}

} // namespace cafmq::record_checksum_test
