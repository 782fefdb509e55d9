#include "messages/remoting/name_server_bodies.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <sstream>
#include <tuple>

#include "messages/admin/cluster_info.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/crc32.hpp"
#include "messages/codec/lenient_json.hpp"
#include "messages/remoting/client_bodies.hpp"
#include "messages/remoting/frame.hpp"
#include "messages/remoting/json_values.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::remoting {

namespace {

using json = nlohmann::json;

std::int32_t registration_crc(std::string_view body) {
  return masked_crc32({reinterpret_cast<const std::uint8_t*>(body.data()), body.size()});
}

const json& member_object(const json& object, const char* name) {
  static const json none = json::object();
  const auto found = object.find(name);
  return found == object.end() || !found->is_object() ? none : *found;
}

kv_entries text_members(const json& object) {
  kv_entries result;
  for (const auto& [key, value] : object.items())
    if (value.is_string()) result[key] = value.get<std::string>();
  return result;
}

std::vector<topic_config> topics_in_table(const json& wrapper) {
  std::vector<topic_config> result;
  for (const auto& [name, data] : member_object(wrapper, "topicConfigTable").items()) {
    const auto number = [&from = data](const char* key) {
      return static_cast<std::int32_t>(remoting::number_at(from, key));
    };
    result.push_back({{name},
                      number("readQueueNums"),
                      number("writeQueueNums"),
                      number("perm"),
                      number("topicSysFlag"),
                      text_at(data, "order") == "true",
                      text_members(member_object(data, "attributes"))});
  }
  return result;
}

void take_data_version(const json& version, register_broker& to) {
  to.version = {remoting::number_at(version, "counter"), remoting::number_at(version, "timestamp")};
  to.epoch = remoting::number_at(version, "stateVersion");
}

std::optional<std::size_t> take_count(std::string_view& rest) {
  constexpr std::size_t bytes = sizeof(std::uint32_t);
  if (rest.size() < bytes) return std::nullopt;
  const auto count =
    load_big_endian<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(rest.data()));
  rest.remove_prefix(bytes);
  return count;
}

std::optional<std::string_view> take_sized(std::string_view& rest) {
  const auto size = take_count(rest);
  if (!size || *size > rest.size()) return std::nullopt;
  const auto result = rest.substr(0, *size);
  rest.remove_prefix(*size);
  return result;
}

// Unpacked, with 4 bytes for each size and count (RocketMQ: RegisterBrokerBody.java):
//
//   size, the data version in JSON | count of topics | each: size, "name read write perm ..."
bool read_compressed_topics(std::string_view body, register_broker& to) {
  const auto unpacked = decompress(body, compression_flags(compression::zlib), 4 * frame_bytes_max);
  if (!unpacked) return false;
  std::string_view rest = *unpacked;
  const auto version = parse(take_sized(rest).value_or(""), "a data version");
  const auto count = take_count(rest);
  if (!version || !count) return false;
  take_data_version(*version, to);
  for (std::size_t i = 0; i < *count; ++i) {
    std::istringstream words{std::string{take_sized(rest).value_or("")}};
    auto& topic = to.topics.emplace_back();
    if (!(words >> topic.topic.value >> topic.read_queues >> topic.write_queues >> topic.perm))
      return false;
  }
  return true;
}

} // namespace

caf::expected<registration_header> read_registration_header(const command& request) {
  request_fields fields{request};
  registration_header result;
  auto& member = result.broker.member;
  member.cluster.value = fields.text("clusterName");
  member.broker.value = fields.text("brokerName");
  member.broker_id = fields.number("brokerId");
  member.address = fields.text("brokerAddr");
  member.store_id = apache_store_id;
  result.broker.ha_address = fields.text_or("haServerAddr", {});
  result.broker.member.zone = fields.text_or(zone_name_field, {});
  constexpr std::chrono::milliseconds timeout_max = std::chrono::hours{24};
  result.broker.timeout =
    std::min(timeout_max, std::chrono::milliseconds{fields.number_or("heartbeatTimeoutMillis", 0)});
  result.is_compressed = fields.is_true("compressed");
  result.body_crc = fields.number_or("bodyCrc32", 0);
  if (fields.problem()) return fields.problem();
  if (!is_valid_utf8(member.cluster.value + " " + member.broker.value + " " + member.address + " "
                     + result.broker.member.zone))
    return make_error(errc::system_error, "the names in a registration must be UTF-8");
  return result;
}

caf::expected<register_apache_broker> read_registration(const registration_header& header,
                                                        std::string_view body) {
  auto result = header.broker;
  if (header.body_crc != 0 && header.body_crc != registration_crc(body))
    return make_error(errc::system_error, "the body of a registration does not match its CRC");
  if (body.empty()) return result;
  if (header.is_compressed) {
    if (read_compressed_topics(body, result.member)
        && std::ranges::all_of(result.member.topics,
                               [](const auto& one) { return is_valid_utf8(one.topic.value); }))
      return result;
    return make_error(errc::system_error, "the compressed body of a registration is invalid");
  }
  const auto data = parse(quote_json_keys(body), "a registration");
  if (!data) return data.error();
  const auto& wrapper = member_object(*data, "topicConfigSerializeWrapper");
  take_data_version(member_object(wrapper, "dataVersion"), result.member);
  result.member.topics = topics_in_table(wrapper);
  return result;
}

std::string registration_body(const register_broker& broker) {
  auto table = json::object();
  for (const auto& topic : broker.topics)
    table[topic.topic.value] = {{"order", topic.order},
                                {"perm", topic.perm},
                                {"readQueueNums", topic.read_queues},
                                {"topicFilterType", "SINGLE_TAG"},
                                {"topicName", topic.topic.value},
                                {"topicSysFlag", topic.sys_flag},
                                {"writeQueueNums", topic.write_queues}};
  const json version{{"counter", broker.version.counter},
                     {"stateVersion", broker.epoch},
                     {"timestamp", broker.version.timestamp}};
  return json{{"filterServerList", json::array()},
              {"topicConfigSerializeWrapper",
               {{"dataVersion", version}, {"topicConfigTable", std::move(table)}}}}
    .dump();
}

command_fields registration_fields(const register_broker& broker, std::string_view body) {
  return {{"bodyCrc32", std::to_string(registration_crc(body))},
          {"brokerAddr", broker.address},
          {"brokerId", std::to_string(broker.broker_id)},
          {"brokerName", broker.broker.value},
          {"clusterName", broker.cluster.value},
          {"compressed", "false"},
          {"enableActingMaster", "false"},
          {"haServerAddr", broker.address}};
}

caf::expected<std::vector<topic_config>> read_topic_table(std::string_view body) {
  const auto data = parse(quote_json_keys(body), "a list of topics");
  if (!data) return data.error();
  return topics_in_table(*data);
}

caf::expected<set_topic_queues> read_topic_queues(const command& request) {
  const auto topic = topic_in(request);
  if (!topic) return topic.error();
  if (!is_valid_utf8(topic->value))
    return make_error(errc::system_error, "the name of a topic must be UTF-8");
  auto route = read_any_route(request.body, *topic);
  if (!route) return route.error();
  return set_topic_queues{*topic, std::move(route->queues)};
}

caf::expected<topic_route> read_any_route(std::string_view body, const topic_name& topic) {
  auto route = read_route(quote_json_keys(body), topic);
  if (!route) return route;
  std::ranges::sort(route->queues, {}, &queue_route::broker);
  std::ranges::sort(route->brokers, {}, &broker_route::broker);
  return route;
}

caf::expected<topic_route> read_client_route(std::string_view body, const topic_name& topic) {
  auto route = read_any_route(body, topic);
  if (route && body.find("orderTopicConf") != std::string_view::npos)
    if (const auto data = parse(quote_json_keys(body), "a route"))
      apply_order_config(*route, text_at(*data, "orderTopicConf"));
  return route;
}

caf::expected<cluster_info> read_any_cluster(std::string_view body) {
  auto cluster = read_cluster(quote_json_keys(body));
  if (cluster)
    std::ranges::sort(cluster->brokers, {},
                      [](const broker_route& one) { return std::tie(one.cluster, one.broker); });
  return cluster;
}

std::optional<std::map<broker_name, std::int32_t>> read_order_config(std::string_view text) {
  std::map<broker_name, std::int32_t> result;
  while (!text.empty()) {
    const auto one = text.substr(0, text.find(';'));
    text.remove_prefix(std::min(one.size() + 1, text.size()));
    const auto colon = one.find(':');
    if (colon == 0 || colon == std::string_view::npos) return std::nullopt;
    auto& count = result[{std::string{one.substr(0, colon)}}];
    const auto* last = one.data() + one.size();
    const auto [end, problem] = std::from_chars(one.data() + colon + 1, last, count);
    if (problem != std::errc{} || end != last || count < 0) return std::nullopt;
  }
  return result;
}

void apply_order_config(topic_route& route, std::string_view text) {
  const auto wanted = read_order_config(text);
  if (!wanted || wanted->empty()) return;
  for (auto& queues : route.queues)
    if (const auto count = wanted->find(queues.broker); count != wanted->end())
      queues.write_queues = std::min(queues.write_queues, count->second);
    else
      queues.perm &= ~permission::write;
}

std::string kv_body(const kv_entries& entries) { return json{{"table", entries}}.dump(); }

kv_entries read_kv_body(std::string_view body) {
  const auto data = parse(body, "a namespace");
  return data ? text_members(member_object(*data, "table")) : kv_entries{};
}

std::string kv_file_text(const std::map<std::string, kv_entries>& namespaces) {
  return json{{"configTable", namespaces}}.dump();
}

caf::expected<std::map<std::string, kv_entries>> read_kv_file(std::string_view text) {
  const auto data = parse(text, "the file");
  if (!data) return make_error(errc::store_corrupt, "it is not a JSON object");
  std::map<std::string, kv_entries> result;
  for (const auto& [name, entries] : member_object(*data, "configTable").items())
    result[name] = text_members(entries);
  return result;
}

bool is_valid_utf8(const std::string& text) {
  const auto dump = [&](json::error_handler_t how) { return json(text).dump(-1, ' ', false, how); };
  return dump(json::error_handler_t::ignore) == dump(json::error_handler_t::replace);
}

} // namespace cafmq::remoting
