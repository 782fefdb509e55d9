#include "messages/remoting/static_topics.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "messages/codec/lenient_json.hpp"
#include "messages/names.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/json_values.hpp"

namespace cafmq::remoting {

namespace {

caf::error remapping_refused() {
  return make_error(
    errc::not_supported,
    "remapping a static topic (remappingStaticTopic) is not supported: its queues stay on their "
    "brokers. To move a broker to another machine, add a replica there");
}

caf::error invalid_mapping(const std::string& why) {
  return make_error(errc::invalid_parameter, "the mapping of the static topic " + why);
}

static_mapping mapping_header_in(const nlohmann::json& data) {
  return {text_at(data, "bname"), text_at(data, "scope"), remoting::number_at(data, "epoch"),
          remoting::number_at(data, "totalQueues")};
}

nlohmann::json mapping_header(const static_mapping& mapping) {
  return {{"bname", mapping.broker},
          {"scope", mapping.scope},
          {"epoch", mapping.epoch},
          {"totalQueues", mapping.total_queues}};
}

} // namespace

caf::expected<static_mapping> read_static_mapping(std::string_view body) {
  const auto data = parse(quote_json_keys(body), "the mapping of a static topic");
  if (!data) return data.error();
  auto result = mapping_header_in(*data);
  if (result.scope.size() > topic_name_bytes_max) return invalid_mapping("has too long a scope");
  const auto hosted = data->find("hostedQueues");
  if (hosted == data->end() || !hosted->is_object()) return invalid_mapping("lacks hostedQueues");
  result.logical.assign(hosted->size(), -1);
  for (const auto& [id, items] : hosted->items()) {
    if (!items.is_array() || items.empty() || !items.front().is_object())
      return invalid_mapping("has a queue without a place");
    const auto& item = items.front();
    if (items.size() > 1 || text_at(item, "bname") != result.broker
        || number_at(item, "logicOffset") > 0 || number_at(item, "startOffset") != 0)
      return remapping_refused();
    if (const auto queue = static_cast<std::size_t>(number_at(item, "queueId"));
        queue < hosted->size())
      std::from_chars(id.data(), id.data() + id.size(), result.logical[queue]);
  }
  if (std::ranges::any_of(result.logical,
                          [&](auto id) { return id < 0 || id >= result.total_queues; }))
    return invalid_mapping("must give each queue of the broker a logical id below totalQueues");
  return result;
}

caf::error check_static_change(const topic_config* known, const topic_config& wanted,
                               const static_mapping& mapping, std::string_view broker) {
  if (mapping.broker != broker) return invalid_mapping("is not for broker " + std::string{broker});
  if (wanted.read_queues != std::ssize(mapping.logical)
      || wanted.write_queues != wanted.read_queues)
    return invalid_mapping("must have as many queues as readQueueNums and writeQueueNums");
  if (known == nullptr) return {};
  const auto before = static_mapping_of(*known);
  if (!before)
    return make_error(errc::invalid_parameter,
                      "topic " + known->topic.value + " exists, and is not a static topic");
  if (mapping.epoch < before->epoch || mapping.scope != before->scope)
    return invalid_mapping("has an older epoch or another scope than the broker's");
  if (std::ranges::mismatch(before->logical, mapping.logical).in1 != before->logical.end())
    return remapping_refused();
  return {};
}

attribute_changes attributes_of(const static_mapping& mapping) {
  auto data = mapping_header(mapping);
  data["logical"] = mapping.logical;
  return {{static_mapping_attribute, data.dump()}, {inferred_scope_attribute, std::nullopt}};
}

std::optional<static_mapping> static_mapping_of(const topic_config& topic) {
  const auto text = topic.attributes.find(static_mapping_attribute);
  if (text == topic.attributes.end()) return std::nullopt;
  const auto data = parse(text->second, static_mapping_attribute);
  if (!data) return std::nullopt;
  auto result = mapping_header_in(*data);
  for (const auto& id : list_at(*data, "logical"))
    if (id.is_number_integer()) result.logical.push_back(id.get<std::int64_t>());
  return result;
}

/// With a logical offset, tools would list each queue twice: by the route, and by this mapping.
std::string mapped_topic_body(const topic_config& topic) {
  const auto mapping = static_mapping_of(topic);
  if (!mapping) return topic_body(topic);
  auto detail = mapping_header(*mapping);
  detail["topic"] = topic.topic.value;
  detail["dirty"] = false;
  detail["currIdMap"] = nlohmann::json::object();
  detail["hostedQueues"] = nlohmann::json::object();
  for (std::size_t queue = 0; queue < mapping->logical.size(); ++queue)
    detail["hostedQueues"][std::to_string(mapping->logical[queue])].push_back(
      {{"bname", mapping->broker},
       {"queueId", queue},
       {"gen", 0},
       {"logicOffset", -1},
       {"startOffset", 0},
       {"endOffset", -1},
       {"timeOfStart", -1},
       {"timeOfEnd", -1}});
  auto data = nlohmann::json::parse(topic_body(topic));
  data["mappingDetail"] = std::move(detail);
  return data.dump();
}

} // namespace cafmq::remoting
