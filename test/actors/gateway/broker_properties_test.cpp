#include <doctest/doctest.h>

#include "actors/gateway/broker_properties.hpp"
#include "messages/byte_block.hpp"
#include "messages/codec/properties.hpp"

namespace broker_properties_test {

using namespace cafmq;
using namespace cafmq::gateway;

TEST_CASE("broker_properties: records get them on delivery, once, where they have room") {
  const property_map added{
    {"CLUSTER", "East"}, {"MSG_REGION", "DefaultRegion"}, {"TRACE_ON", "true"}};
  const auto complete = with_broker_properties("", "East");
  const auto full = "k\x01" + std::string(properties_bytes_max - 2, 'v');
  const std::string request = "CLUSTER\001West\002", batched = "MSG_REGION\001South\002";
  byte_block::bytes bytes;
  for (const auto& properties :
       {complete, std::string{"k\x01unterminated"}, std::string{}, request, batched, full})
    encode_draft(bytes, {.topic = "orders", .body = "body", .properties = properties});
  const byte_block stored{bytes};
  std::vector<char> buffer;
  append_for_delivery(buffer, stored.view(), "East");
  const std::string_view delivered{buffer.data(), buffer.size()};
  CHECK(delivered.size() == stored.size() + 3 * complete.size());
  CHECK(buffer.capacity() <= stored.size() + 6 * complete.size());
  CHECK(for_delivery(delivered, "East") == delivered);

  bytes.assign(delivered.begin(), delivered.end());
  std::vector<property_map> found;
  CHECK(for_each_record(bytes, [&](const record_view& record) {
    CHECK(record.body == "body");
    found.push_back(parse_properties(record.properties));
  }));
  const auto with = [&](const std::string& name, const std::string& value) {
    auto result = added;
    result[name] = value;
    return result;
  };
  CHECK(found
        == std::vector{added, with("k", "unterminated"), added, with("CLUSTER", "West"),
                       property_map{{"CLUSTER", "East"}, {"MSG_REGION", "South"}},
                       parse_properties(full)});
}

} // namespace broker_properties_test
