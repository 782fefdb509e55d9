#include "messages/codec/lane_json.hpp"

#include <nlohmann/json.hpp>

namespace cafmq {

namespace {

nlohmann::json json_of_lanes(const lane_rules& rules) {
  auto result = nlohmann::json::object();
  for (const auto& [lane, rule] : rules)
    result[lane.value] = {{"filter", rule.filter}, {"percent", rule.percent}};
  return result;
}

nlohmann::json json_of_lanes(const std::set<group_name>& lanes) {
  auto result = nlohmann::json::array();
  for (const auto& lane : lanes)
    result.push_back(lane.value);
  return result;
}

std::int64_t lane_number_in(const nlohmann::json& value) {
  return value.is_number_integer() ? value.get<std::int64_t>() : 0;
}

lane_rules lane_rules_in(const nlohmann::json& all) {
  lane_rules result;
  for (const auto& one : all.items())
    result[{one.key()}] = {one.value().at("filter").get<std::string>(),
                           static_cast<std::int32_t>(lane_number_in(one.value().at("percent")))};
  return result;
}

std::set<group_name> lane_names_in(const nlohmann::json& all) {
  std::set<group_name> result;
  for (const auto& one : all)
    result.insert(group_name{one.get<std::string>()});
  return result;
}

} // namespace

std::string encode_lane_history(const lane_history& history) {
  if (history == lane_history{.since = history.since}) return {};
  auto topics = nlohmann::json::object();
  for (const auto& [topic, one] : history.topics) {
    auto& entry = topics[topic.value];
    entry["topicCreated"] = one.topic_created;
    for (const auto& period : one.periods)
      entry["periods"].push_back({{"rules", json_of_lanes(period.rules)},
                                  {"offsets", period.offsets},
                                  {"finished", json_of_lanes(period.finished)}});
  }
  const nlohmann::json all{{"rules", json_of_lanes(history.rules)},
                           {"since", history.since},
                           {"absent", json_of_lanes(history.absent)},
                           {"topics", topics}};
  return all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

lane_history decode_lane_history(std::string_view text) try {
  if (text.empty()) return {};
  const auto all = nlohmann::json::parse(text);
  lane_history result{lane_rules_in(all.at("rules")), lane_number_in(all.at("since")),
                      lane_names_in(all.at("absent"))};
  for (const auto& one : all.at("topics").items())
    for (const auto& period : one.value().at("periods")) {
      auto& topic = result.topics[{one.key()}];
      topic.topic_created = lane_number_in(one.value().at("topicCreated"));
      topic.periods.push_back(
        {lane_rules_in(period.at("rules")), {}, lane_names_in(period.at("finished"))});
      for (const auto& offset : period.at("offsets"))
        topic.periods.back().offsets.push_back(lane_number_in(offset));
    }
  return result;
} catch (const nlohmann::json::exception&) {
  return {};
}

} // namespace cafmq
