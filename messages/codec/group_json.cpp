#include "messages/codec/group_json.hpp"

#include <charconv>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <utility>

#include "messages/codec/shallow_json.hpp"

namespace cafmq {

namespace {

/// Reads members as fastjson does: numbers and booleans may be text, and null is absent.
class group_json_reader {
public:
  using json = nlohmann::json;

  const std::string& problem() const { return problem_; }

  void fail(const std::string& key, const char* wanted) {
    if (problem_.empty()) problem_ = key + " must be " + wanted;
  }

  /// Null if `from` has no such member of this type.
  json take(json& from, const char* key, json::value_t type) {
    auto value = take_any(from, key);
    if (value.is_null() || value.type() == type) return value;
    fail(key, type == json::value_t::array ? "a list" : "an object");
    return {};
  }

  template <class T>
  void take(json& from, const char* key, T& into) {
    if (const auto value = take_any(from, key); !value.is_null()) read(value, key, into);
  }

  template <class T>
  void read(const json& value, const char* key, T& into) {
    if (value.is_structured()) return fail(key, "a single value");
    const auto text = value.is_string() ? value.get<std::string>() : value.dump();
    if constexpr (std::is_same_v<T, std::string>) {
      into = text;
    } else if constexpr (std::is_same_v<T, bool>) {
      if (text != "true" && text != "false") return fail(key, "true or false");
      into = text == "true";
    } else {
      T number = 0;
      const auto* const end = text.data() + text.size();
      const auto [stop, failure] = std::from_chars(text.data(), end, number);
      if (failure != std::errc{} || stop != end) return fail(key, "an integer");
      into = number;
    }
  }

  settled_dead_letters dead_letters_in(json data) {
    settled_dead_letters result;
    take(data, "storedUntil", result.stored_until);
    for (const auto& one : take(data, "ranges", json::value_t::array)) {
      if (!one.is_array() || one.size() != 4) {
        fail("a range of settledDeadLetters", "a list of four values");
        break;
      }
      auto& range = result.ranges.emplace_back();
      read(one[0], "the queue of a range", range.queue.value);
      read(one[1], "the start of a range", range.from.value);
      read(one[2], "the end of a range", range.end.value);
      read(one[3], "the last value of a range", range.is_discarded);
    }
    return result;
  }

  past_reset reset_in(json data) {
    past_reset result;
    take(data, "topic", result.topic.value);
    take(data, "queue", result.queue.value);
    take(data, "to", result.to.value);
    take(data, "at", result.at);
    for (const auto& one : take(data, "finished", json::value_t::array)) {
      if (!one.is_array() || one.size() != 3) {
        fail("a finished range of a reset", "a list of three values");
        break;
      }
      auto& range = result.finished.emplace_back();
      read(one[0], "the start of a range", range.from.value);
      read(one[1], "the end of a range", range.end.value);
      read(one[2], "the last value of a range", range.is_certain);
    }
    return result;
  }

  retry_policy policy_in(json data) {
    retry_policy result;
    std::string type = "CUSTOMIZED";
    take(data, "type", type);
    result.is_exponential = type == "EXPONENTIAL";
    if (!result.is_exponential && type != "CUSTOMIZED")
      fail("the type of groupRetryPolicy", "CUSTOMIZED or EXPONENTIAL");
    if (auto given = take(data, "exponentialRetryPolicy", json::value_t::object);
        !given.is_null()) {
      auto& delays = result.exponential.emplace();
      take(given, "initial", delays.initial_ms);
      take(given, "max", delays.max_ms);
      take(given, "multiplier", delays.multiplier);
    }
    auto given = take(data, "customizedRetryPolicy", json::value_t::object);
    for (const auto& one : take(given, "next", json::value_t::array))
      read(one, "each delay in next", result.customized_ms.emplace_back());
    return result;
  }

  subscription subscription_in(json data) {
    subscription result;
    std::string type;
    take(data, "topic", result.topic.value);
    take(data, "expression", result.expression);
    take(data, "version", result.version);
    take(data, "expressionType", type);
    if (type == "SQL92") result.type = expression_type::sql92;
    return result;
  }

  group_start start_in(json data) {
    group_start result;
    take(data, "at", result.at);
    for (auto one : take(data, "topics", json::value_t::array)) {
      auto& start = result.topics.emplace_back();
      std::uint8_t from = 0;
      take(one, "topic", start.topic.value);
      take(one, "broadcasting", start.is_broadcasting);
      take(one, "topicCreated", start.topic_created);
      take(one, "from", from);
      take(one, "at", start.at);
      if (from <= static_cast<std::uint8_t>(consume_from::last_offset))
        start.from = static_cast<consume_from>(from);
    }
    return result;
  }

private:
  static json take_any(json& from, const char* key) {
    const auto found = from.find(key);
    if (found == from.end()) return {};
    auto value = std::move(*found);
    from.erase(found);
    return value;
  }

  std::string problem_;
};

nlohmann::json json_of_subscription(const subscription& one) {
  return {{"expression", one.expression},
          {"expressionType", one.type == expression_type::sql92 ? "SQL92" : "TAG"},
          {"topic", one.topic.value},
          {"version", one.version}};
}

nlohmann::json json_of_policy(const retry_policy& policy) {
  nlohmann::json result{{"type", policy.is_exponential ? "EXPONENTIAL" : "CUSTOMIZED"}};
  if (const auto& delays = policy.exponential)
    result["exponentialRetryPolicy"] = {
      {"initial", delays->initial_ms}, {"max", delays->max_ms}, {"multiplier", delays->multiplier}};
  if (!policy.customized_ms.empty()) result["customizedRetryPolicy"]["next"] = policy.customized_ms;
  return result;
}

} // namespace

std::string take_group_settings(nlohmann::json& entry, group_settings& settings) {
  using type = nlohmann::json::value_t;
  group_json_reader reader;
  reader.take(entry, "consumeEnable", settings.consume_enable);
  reader.take(entry, "consumeBroadcastEnable", settings.consume_broadcast_enable);
  reader.take(entry, "retryQueueNums", settings.retry_queues);
  reader.take(entry, "retryMaxTimes", settings.retry_times_max);
  reader.take(entry, "consumeMessageOrderly", settings.consume_orderly);
  reader.take(entry, "notifyConsumerIdsChangedEnable", settings.notifies_members);
  reader.take(entry, "brokerId", settings.usual_replica);
  reader.take(entry, "whichBrokerWhenConsumeSlowly", settings.slow_replica);
  reader.take(entry, "consumeFromMinEnable", settings.consume_from_min_enable);
  reader.take(entry, "groupSysFlag", settings.sys_flag);
  reader.take(entry, "consumeTimeoutMinute", settings.consume_timeout_minutes);
  reader.take(entry, "clusterRevision", settings.revision);
  reader.take(entry, "laneHistory", settings.lane_history);
  settings.retries = reader.policy_in(reader.take(entry, "groupRetryPolicy", type::object));
  const auto attributes = reader.take(entry, "attributes", type::object);
  for (const auto& one : attributes.items())
    reader.read(one.value(), "an attribute", settings.attributes[one.key()]);
  if (const auto declared = reader.take(entry, "subscriptionDataSet", type::array);
      !declared.is_null()) {
    auto& all = settings.declared_subscriptions.emplace();
    for (const auto& one : declared)
      all.push_back(reader.subscription_in(one));
  }
  reader.take(entry, "hasOrderedConsumers", settings.observed.is_ordered);
  reader.take(entry, "popsFifoTopic", settings.observed.pops_fifo_topic);
  for (const auto& one : reader.take(entry, "lastFilters", type::array))
    settings.observed.filters.push_back(reader.subscription_in(one));
  for (const auto& one : reader.take(entry, "differingSubscriptions", type::array))
    settings.observed.selections.push_back(reader.subscription_in(one));
  for (auto one : reader.take(entry, "skipped", type::array)) {
    auto& range = settings.observed.skipped.emplace_back();
    reader.take(one, "topic", range.topic.value);
    reader.take(one, "queue", range.queue.value);
    reader.take(one, "from", range.from.value);
    reader.take(one, "end", range.end.value);
    reader.take(one, "at", range.at);
  }
  for (const auto& one : reader.take(entry, "resets", type::array))
    settings.observed.resets.push_back(reader.reset_in(one));
  reader.take(entry, "skipsForgottenUntil", settings.observed.skips_forgotten_until);
  reader.take(entry, "resetsForgottenUntil", settings.observed.resets_forgotten_until);
  settings.observed.dead_letters =
    reader.dead_letters_in(reader.take(entry, "settledDeadLetters", type::object));
  reader.take(entry, "failuresDeletedAt", settings.observed.failures_deleted_at);
  settings.observed.start = reader.start_in(reader.take(entry, "start", type::object));
  auto modes = reader.take(entry, "requestModes", type::object);
  for (const auto& one : modes.items()) {
    auto& mode = settings.request_modes[{one.key()}];
    reader.take(one.value(), "pops", mode.pops);
    reader.take(one.value(), "popShareQueueNum", mode.shared_members);
  }
  return reader.problem();
}

void put_group_settings(nlohmann::json& entry, const group_name& group,
                        const group_settings& settings) {
  entry["groupName"] = group.value;
  entry["consumeEnable"] = settings.consume_enable;
  entry["consumeBroadcastEnable"] = settings.consume_broadcast_enable;
  entry["retryQueueNums"] = settings.retry_queues;
  entry["retryMaxTimes"] = settings.retry_times_max;
  entry["consumeMessageOrderly"] = settings.consume_orderly;
  entry["notifyConsumerIdsChangedEnable"] = settings.notifies_members;
  entry["brokerId"] = settings.usual_replica;
  entry["whichBrokerWhenConsumeSlowly"] = settings.slow_replica;
  entry["consumeFromMinEnable"] = settings.consume_from_min_enable;
  entry["groupSysFlag"] = settings.sys_flag;
  entry["consumeTimeoutMinute"] = settings.consume_timeout_minutes;
  entry["groupRetryPolicy"] = json_of_policy(settings.retries);
  entry["attributes"] = settings.attributes;
  if (!settings.declared_subscriptions) return;
  auto& declared = entry["subscriptionDataSet"] = nlohmann::json::array();
  for (const auto& one : *settings.declared_subscriptions)
    declared.push_back(json_of_subscription(one));
}

void put_request_modes(nlohmann::json& entry, const group_settings& settings) {
  if (settings.revision != 0) entry["clusterRevision"] = settings.revision;
  if (!settings.lane_history.empty()) entry["laneHistory"] = settings.lane_history;
  if (settings.observed.is_ordered) entry["hasOrderedConsumers"] = true;
  if (settings.observed.pops_fifo_topic) entry["popsFifoTopic"] = true;
  for (const auto& one : settings.observed.filters)
    entry["lastFilters"].push_back(json_of_subscription(one));
  for (const auto& one : settings.observed.selections)
    entry["differingSubscriptions"].push_back(json_of_subscription(one));
  for (const auto& one : settings.observed.skipped)
    entry["skipped"].push_back({{"topic", one.topic.value},
                                {"queue", one.queue.value},
                                {"from", one.from.value},
                                {"end", one.end.value},
                                {"at", one.at}});
  for (const auto& one : settings.observed.resets) {
    auto& into = entry["resets"].emplace_back(nlohmann::json{{"topic", one.topic.value},
                                                             {"queue", one.queue.value},
                                                             {"to", one.to.value},
                                                             {"at", one.at}});
    for (const auto& range : one.finished)
      into["finished"].push_back(
        nlohmann::json::array({range.from.value, range.end.value, range.is_certain}));
  }
  if (const auto at = settings.observed.skips_forgotten_until; at != 0)
    entry["skipsForgottenUntil"] = at;
  if (const auto at = settings.observed.resets_forgotten_until; at != 0)
    entry["resetsForgottenUntil"] = at;
  if (const auto& settled = settings.observed.dead_letters; settled != settled_dead_letters{}) {
    auto& into = entry["settledDeadLetters"];
    into["storedUntil"] = settled.stored_until;
    for (const auto& one : settled.ranges) // there can be thousands
      into["ranges"].push_back(
        nlohmann::json::array({one.queue.value, one.from.value, one.end.value, one.is_discarded}));
  }
  if (const auto at = settings.observed.failures_deleted_at; at != 0)
    entry["failuresDeletedAt"] = at;
  if (const auto at = settings.observed.start.at; at != 0) entry["start"]["at"] = at;
  for (const auto& one : settings.observed.start.topics)
    entry["start"]["topics"].push_back({{"topic", one.topic.value},
                                        {"broadcasting", one.is_broadcasting},
                                        {"topicCreated", one.topic_created},
                                        {"from", static_cast<int>(one.from)},
                                        {"at", one.at}});
  for (const auto& [topic, mode] : settings.request_modes)
    entry["requestModes"][topic.value] = {{"pops", mode.pops},
                                          {"popShareQueueNum", mode.shared_members}};
}

std::string encode_group_settings(const group_name& group, const group_settings& settings) {
  nlohmann::json entry;
  put_group_settings(entry, group, settings);
  put_request_modes(entry, settings);
  return entry.dump();
}

group_settings decode_group_settings(std::string_view text) {
  group_settings result;
  if (auto entry = parse_shallow_json(text); entry.is_object()) take_group_settings(entry, result);
  return result;
}

} // namespace cafmq
