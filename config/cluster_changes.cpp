#include "config/cluster_changes.hpp"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>
#include <tuple>

#include "config/settings_overlay.hpp"
#include "messages/codec/shallow_json.hpp"

namespace cafmq {

namespace {

constexpr const char* changes_attribute = "cafmq.clusterChanges";
constexpr std::uint64_t change_time_max = std::uint64_t{1} << 50;

} // namespace

std::string write_cluster_changes(const cluster_changes& changes) {
  using nlohmann::json;
  auto document = json::object();
  for (const auto& [key, one] : changes)
    document[key] = json::array({one.time, one.value ? json(*one.value) : json()});
  return document.dump(-1, ' ', false, json::error_handler_t::replace);
}

cluster_changes read_cluster_changes(std::string_view text) {
  cluster_changes result;
  const auto document = parse_shallow_json(text);
  if (!document.is_object()) return result;
  for (const auto& [key, one] : document.items()) {
    if (!one.is_array() || one.size() < 2 || !one[0].is_number_unsigned()
        || one[0].get<std::uint64_t>() > change_time_max
        || !(one[1].is_string() || one[1].is_null()))
      continue;
    auto& change = result[key];
    change.time = one[0].get<wall_time_ms>();
    if (one[1].is_string()) change.value = one[1].get<std::string>();
  }
  return result;
}

cluster_changes merge_cluster_changes(cluster_changes& known, const cluster_changes& others) {
  cluster_changes later;
  for (const auto& [key, one] : others)
    if (const auto own = known.find(key);
        own == known.end()
        || std::tie(own->second.time, own->second.value) < std::tie(one.time, one.value))
      known[key] = later[key] = one;
  return later;
}

wall_time_ms time_after(const cluster_changes& known, wall_time_ms now) {
  for (const auto& [key, one] : known)
    now = std::max(now, one.time + 1);
  return now;
}

cluster_changes changes_in(const change_settings& wanted, wall_time_ms time) {
  cluster_changes result;
  for (const auto& key : wanted.resets)
    result[cluster_key_of(key)] = {time, std::nullopt};
  for (const auto& one : wanted.assignments)
    if (const auto equals = one.find('='); equals != std::string::npos)
      result[cluster_key_of(one.substr(0, equals))] = {time, one.substr(equals + 1)};
  result.erase("");
  return result;
}

std::string cluster_settings_assignment(const cluster_changes& all) {
  return std::string{cluster_settings_key} + "=" + write_cluster_changes(all);
}

cluster_changes changes_in(const topic_config& topic) {
  const auto found = topic.attributes.find(changes_attribute);
  return found == topic.attributes.end() ? cluster_changes{} : read_cluster_changes(found->second);
}

void record_changes(topic_config& topic, const cluster_changes& changes) {
  auto known = changes_in(topic);
  if (!merge_cluster_changes(known, changes).empty())
    topic.attributes[changes_attribute] = write_cluster_changes(known);
}

void apply_missed_changes(topic_config& topic, const cluster_changes& changes) {
  auto known = changes_in(topic);
  for (const auto& [field, one] : merge_cluster_changes(known, changes)) {
    const auto text = one.value.value_or("");
    const auto number_or = [&](std::int32_t number) {
      std::from_chars(text.data(), text.data() + text.size(), number);
      return number;
    };
    if (field == topic_field::read_queues)
      topic.read_queues = std::max(topic.read_queues, number_or(0));
    else if (field == topic_field::write_queues)
      topic.write_queues = number_or(topic.write_queues);
    else if (field == topic_field::perm)
      topic.perm = number_or(topic.perm);
    else if (field == topic_field::order)
      topic.order = number_or(0) != 0;
    else if (one.value)
      topic.attributes[field] = text;
    else
      topic.attributes.erase(field);
  }
  record_changes(topic, changes);
}

} // namespace cafmq
