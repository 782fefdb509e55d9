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

nlohmann::json json_of_lanes(const lane_subscriptions& all) {
  auto result = nlohmann::json::object();
  for (const auto& [lane, one] : all) {
    auto& entry =
      result[lane.value] = {{"excluded", one.is_excluded}, {"filters", nlohmann::json::array()}};
    for (const auto& filter : one.filters)
      entry["filters"].push_back({{"codes", filter.codes}, {"properties", filter.properties}});
  }
  return result;
}

lane_subscriptions lane_subscriptions_in(const nlohmann::json& all) {
  lane_subscriptions result;
  for (const auto& one : all.items()) {
    auto& entry = result[{one.key()}];
    entry.is_excluded = one.value().at("excluded").get<bool>();
    for (const auto& filter : one.value().at("filters")) {
      entry.filters.push_back({{}, filter.at("properties").get<std::string>()});
      for (const auto& code : filter.at("codes"))
        entry.filters.back().codes.push_back(static_cast<std::int32_t>(lane_number_in(code)));
    }
  }
  return result;
}

nlohmann::json json_of_periods(const std::map<topic_name, topic_periods>& topics) {
  auto result = nlohmann::json::object();
  for (const auto& [topic, one] : topics) {
    auto& entry = result[topic.value];
    entry["topicCreated"] = one.topic_created;
    if (one.is_truncated) entry["truncated"] = true;
    if (one.is_unread) entry["unread"] = true;
    for (const auto& period : one.periods) {
      nlohmann::json row{{"rules", json_of_lanes(period.rules)},
                         {"offsets", period.offsets},
                         {"finished", json_of_lanes(period.finished)}};
      if (!period.subscriptions.empty()) row["subscriptions"] = json_of_lanes(period.subscriptions);
      if (period.keeps_queues) row["keepsQueues"] = true;
      for (const auto& [lane, offsets] : period.handed_over)
        row["handedOver"][lane.value] = offsets;
      for (const auto& [lane, queues] : period.replayed)
        row["replayed"][lane.value] = queues;
      entry["periods"].push_back(std::move(row));
    }
  }
  return result;
}

nlohmann::json optional_lane_entry(const nlohmann::json& all, const char* key) {
  return all.value(key, nlohmann::json::object());
}

template <class Numbers>
void read_lane_numbers(const nlohmann::json& all, std::map<group_name, Numbers>& to) {
  for (const auto& lane : all.items())
    for (const auto& number : lane.value()) {
      auto& numbers = to[{lane.key()}];
      numbers.insert(numbers.end(),
                     static_cast<typename Numbers::value_type>(lane_number_in(number)));
    }
}

std::map<topic_name, topic_periods> lane_periods_in(const nlohmann::json& all) {
  std::map<topic_name, topic_periods> result;
  for (const auto& one : all.items())
    for (const auto& period : one.value().at("periods")) {
      auto& topic = result[{one.key()}];
      topic.topic_created = lane_number_in(one.value().at("topicCreated"));
      topic.is_truncated = one.value().value("truncated", false);
      topic.is_unread = one.value().value("unread", false);
      topic.periods.push_back({lane_rules_in(period.at("rules")),
                               {},
                               lane_names_in(period.at("finished")),
                               lane_subscriptions_in(optional_lane_entry(period, "subscriptions")),
                               period.value("keepsQueues", false)});
      auto& added = topic.periods.back();
      for (const auto& offset : period.at("offsets"))
        added.offsets.push_back(lane_number_in(offset));
      read_lane_numbers(optional_lane_entry(period, "handedOver"), added.handed_over);
      read_lane_numbers(optional_lane_entry(period, "replayed"), added.replayed);
    }
  return result;
}

template <class Visit>
void for_each_lane_filter(nlohmann::json& all, Visit visit) {
  for (const auto* key : {"topics", "retired"})
    if (all.contains(key))
      for (auto& topic : all.at(key))
        for (auto& period : topic.at("periods"))
          for (auto& rule : period.at("rules"))
            visit(rule.at("filter"));
}

/// Each change logs the whole history, so periods name their filters by an index. Up to format 6
/// they may have the texts instead.
void share_lane_filters(nlohmann::json& all) {
  std::vector<std::string> texts;
  for_each_lane_filter(all, [&](nlohmann::json& filter) {
    const auto index = std::ranges::find(texts, filter.get<std::string>()) - texts.begin();
    if (index == std::ssize(texts)) texts.push_back(filter.get<std::string>());
    filter = index;
  });
  all["filters"] = texts;
}

} // namespace

std::string encode_lane_history(const lane_history& history) {
  if (history == lane_history{.since = history.since}) return {};
  nlohmann::json all{{"rules", json_of_lanes(history.rules)},
                     {"since", history.since},
                     {"absent", json_of_lanes(history.absent)},
                     {"topics", json_of_periods(history.topics)}};
  for (const auto& [topic, lanes] : history.subscriptions)
    all["subscriptions"][topic.value] = json_of_lanes(lanes);
  if (!history.retired.empty()) all["retired"] = json_of_periods(history.retired);
  for (const auto& [rules, since] : history.earlier)
    all["earlier"].push_back({{"rules", json_of_lanes(rules)}, {"since", since}});
  share_lane_filters(all);
  return all.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

lane_history decode_lane_history(std::string_view text) try {
  if (text.empty()) return {};
  auto all = nlohmann::json::parse(text);
  if (all.contains("filters"))
    for_each_lane_filter(all, [&](nlohmann::json& filter) {
      filter = all.at("filters").at(static_cast<std::size_t>(lane_number_in(filter)));
    });
  lane_history result{lane_rules_in(all.at("rules")), lane_number_in(all.at("since")),
                      lane_names_in(all.at("absent")), lane_periods_in(all.at("topics"))};
  const auto subscriptions = optional_lane_entry(all, "subscriptions");
  for (const auto& one : subscriptions.items())
    result.subscriptions[{one.key()}] = lane_subscriptions_in(one.value());
  result.retired = lane_periods_in(optional_lane_entry(all, "retired"));
  for (const auto& one : optional_lane_entry(all, "earlier"))
    result.earlier.push_back({lane_rules_in(one.at("rules")), lane_number_in(one.at("since"))});
  return result;
} catch (const nlohmann::json::exception&) {
  return {};
}

} // namespace cafmq
