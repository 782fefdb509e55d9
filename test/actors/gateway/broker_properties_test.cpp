#include <doctest/doctest.h>

#include "actors/gateway/broker_properties.hpp"
#include "messages/byte_block.hpp"
#include "messages/codec/properties.hpp"

using namespace cafmq;
using namespace cafmq::gateway;

TEST_CASE("broker_properties: records get them on delivery, once, where they have room") {
  std::string complete;
  append_broker_properties(complete);
  const auto full = "k\x01" + std::string(properties_bytes_max - 2, 'v');
  byte_block::bytes bytes;
  for (const auto& properties : {complete, std::string{"k\x01unterminated"}, std::string{}, full})
    encode_draft(bytes, {.topic = "orders", .body = "body", .properties = properties});
  const byte_block stored{bytes};
  std::string buffer, unused;
  const auto delivered = for_delivery(stored.view(), buffer);
  CHECK(delivered.size() == stored.size() + 2 * complete.size());
  CHECK(buffer.capacity() <= stored.size() + 4 * complete.size());
  CHECK(for_delivery(delivered, unused).data() == delivered.data());

  bytes.assign(delivered.begin(), delivered.end());
  std::vector<property_map> found;
  CHECK(for_each_record(bytes, [&](const record_view& record) {
    CHECK(record.body == "body");
    found.push_back(parse_properties(record.properties));
  }));
  auto with_own = parse_properties(complete);
  with_own["k"] = "unterminated";
  CHECK(found
        == std::vector{parse_properties(complete), with_own, parse_properties(complete),
                       parse_properties(full)});
}
