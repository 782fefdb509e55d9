#include "actors/gateway/broker_properties.hpp"

#include <algorithm>
#include <span>
#include <vector>

#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/properties.hpp"
#include "messages/message.hpp"

namespace cafmq::gateway {

namespace {

/// The cluster comes last, since some records have only that.
std::string encode_broker_properties(std::string_view cluster) {
  std::string result;
  append_property(result, region_property, default_region);
  append_property(result, trace_property, "true");
  if (!cluster.empty()) append_property(result, property::cluster, cluster);
  return result;
}

/// The part of the broker's properties, `all`, that belongs in front of `properties`.
std::string_view lacking_part(std::string_view all, std::string_view properties) {
  constexpr auto tracing_bytes =
    property_size(region_property, default_region) + property_size(trace_property, "true");
  auto begin = std::size_t{0}, end = all.size();
  for_each_property(properties, [&](std::string_view name, std::string_view) {
    if (name == region_property) begin = tracing_bytes;
    if (name == property::cluster) end = tracing_bytes;
  });
  const auto part = all.substr(begin, end - begin);
  return properties.size() + part.size() <= properties_bytes_max ? part : std::string_view{};
}

/// By their size fields alone.
std::size_t count_records(std::span<const std::uint8_t> records) {
  std::size_t count = 0;
  for (; records.size() >= record_fixed_bytes_v1; ++count) {
    const auto size = static_cast<std::size_t>(record_size(records));
    if (size < record_fixed_bytes_v1 || size > records.size()) break;
    records = records.subspan(size);
  }
  return count;
}

/// The properties are the last field of a record. Ours go first, because the last one of a stored
/// block may lack its terminator.
void append_completed(std::vector<char>& out, std::string_view bytes, std::string_view properties,
                      std::string_view added) {
  const auto start = out.size();
  const auto head = bytes.size() - properties.size();
  for (const auto part : {bytes.substr(0, head), added, properties})
    append_bytes(out, part);
  auto* record = reinterpret_cast<std::uint8_t*>(out.data() + start);
  store_big_endian(record, static_cast<std::int32_t>(bytes.size() + added.size()));
  store_big_endian(record + head - sizeof(std::int16_t),
                   static_cast<std::int16_t>(properties.size() + added.size()));
}

} // namespace

std::string with_broker_properties(std::string_view properties, std::string_view cluster) {
  return std::string{lacking_part(encode_broker_properties(cluster), properties)}.append(
    properties);
}

void append_with_properties(std::string& out, const record_view& record,
                            std::string_view properties, const session_facts& facts) {
  std::vector<std::uint8_t> copy;
  encode_copy(copy, record, record.topic, properties);
  const auto& [address, port] = record.store_host;
  stamp_record(copy, {record.queue, record.offset, record.position, record.store_timestamp,
                      address.size() == 4 ? load_big_endian<std::uint32_t>(address.data())
                                          : facts.broker_address,
                      port});
  out.append(reinterpret_cast<const char*>(copy.data()), copy.size());
}

void append_for_delivery(std::vector<char>& out, std::string_view records,
                         std::string_view cluster) {
  const auto all = encode_broker_properties(cluster);
  const std::span bytes{reinterpret_cast<const std::uint8_t*>(records.data()), records.size()};
  if (const auto size = out.size() + records.size() + count_records(bytes) * all.size();
      size > out.capacity())
    out.reserve(std::max(size, 2 * out.size()));
  for_each_record(bytes, [&](const record_view& record) {
    const auto size = static_cast<std::size_t>(record.size);
    append_completed(out, records.substr(0, size), record.properties,
                     lacking_part(all, record.properties));
    records.remove_prefix(size);
  });
  append_bytes(out, records);
}

std::string for_delivery(std::string_view records, std::string_view cluster) {
  std::vector<char> delivered;
  append_for_delivery(delivered, records, cluster);
  return {delivered.begin(), delivered.end()};
}

} // namespace cafmq::gateway
