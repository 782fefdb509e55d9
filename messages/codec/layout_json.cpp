#include "messages/codec/layout_json.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace cafmq {

std::string encode_layout_record(const layout_record& record) {
  auto shares = nlohmann::json::object(), barriers = nlohmann::json::array();
  for (const auto& [broker, one] : record.layout)
    shares[broker.value] = {{"revision", one.revision},
                            {"queues", one.queues},
                            {"retired", one.is_retired},
                            {"removed", one.is_removed}};
  for (const auto& one : record.barriers)
    barriers.push_back(
      {{"version", one.version}, {"offsets", one.offsets}, {"holders", one.holders}});
  nlohmann::json all{
    {"broker", record.broker},    {"topicCreated", record.topic_created},   {"shares", shares},
    {"agreed", record.is_agreed}, {"hash", record.has_former_hash ? 1 : 2}, {"barriers", barriers}};
  if (record.keys_until > 0) all["keysUntil"] = record.keys_until;
  if (record.site_generation > 0) all["siteGeneration"] = record.site_generation;
  return all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

layout_record decode_layout_record(std::string_view text) try {
  constexpr std::int64_t revision_max = INT32_MAX, queues_max = 65'536;
  const auto number = [](const nlohmann::json& value, std::int64_t max = INT64_MAX) {
    return value.is_number_integer() ? std::clamp<std::int64_t>(value.get<std::int64_t>(), 0, max)
                                     : 0;
  };
  const auto all = nlohmann::json::parse(text);
  layout_record result{all.at("broker").get<std::string>(), number(all.at("topicCreated"))};
  result.is_agreed = all.at("agreed").get<bool>();
  result.has_former_hash = !all.contains("hash") || number(all.at("hash")) < 2;
  if (all.contains("keysUntil")) result.keys_until = number(all.at("keysUntil"));
  if (all.contains("siteGeneration")) result.site_generation = number(all.at("siteGeneration"));
  for (const auto& one : all.at("shares").items())
    result.layout[{one.key()}] = {
      number(one.value().at("revision"), revision_max),
      static_cast<std::int32_t>(number(one.value().at("queues"), queues_max)),
      one.value().at("retired").get<bool>(), one.value().value("removed", false)};
  for (const auto& one : all.at("barriers")) {
    result.barriers.push_back(
      {number(one.at("version")), {}, one.at("holders").get<std::set<std::string>>()});
    for (const auto& offset : one.at("offsets"))
      result.barriers.back().offsets.push_back(number(offset));
  }
  return result;
} catch (const nlohmann::json::exception&) {
  return {};
}

} // namespace cafmq
