#include "actors/rules/group_rules.hpp"

#include <algorithm>
#include <charconv>

#include "actors/rules/group_start.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/errors.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/group_flow.hpp"
#include "messages/lag.hpp"
#include "messages/local_group_update.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

constexpr const char* priority_factor_attribute = "priority.factor";
constexpr std::int32_t all_percent = 100;

/// Each is stored in a file that holds all groups.
constexpr std::size_t group_list_entries_max = 1'000;
constexpr std::int32_t retry_queues_max = 1'024;

constexpr std::int32_t rate_limit_max = 1'000'000'000;
constexpr std::size_t lane_filter_bytes_max = 4'096;
constexpr std::size_t group_attribute_bytes_max = 1'024; ///< of the others
constexpr std::size_t declared_bytes_max = std::size_t{256} * 1024;
constexpr std::size_t request_modes_max = 4'096;

std::optional<std::int32_t> number_up_to(std::int32_t max, std::string_view text) {
  std::int32_t value = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, failure] = std::from_chars(text.data(), end, value);
  if (failure != std::errc{} || stop != end || value < 0 || value > max) return std::nullopt;
  return value;
}

std::string_view attribute_of(const group_settings& settings, const char* name) {
  const auto found = settings.attributes.find(name);
  return found == settings.attributes.end() ? std::string_view{} : found->second;
}

/// Empty: nothing.
std::string problem_in_settings(const group_settings& settings) {
  const auto& [is_exponential, exponential, customized] = settings.retries;
  if (settings.retry_queues > retry_queues_max)
    return "retryQueueNums must not be above " + std::to_string(retry_queues_max);
  if (settings.usual_replica < 0 || settings.slow_replica < 0)
    return "brokerId and whichBrokerWhenConsumeSlowly must not be negative";
  if (std::ranges::any_of(customized, [](std::int64_t delay) { return delay < 0; })
      || (exponential && std::min(exponential->initial_ms, exponential->max_ms) < 0))
    return "the delays of groupRetryPolicy must not be negative";
  if (exponential && exponential->multiplier < 1)
    return "the multiplier of groupRetryPolicy must be at least 1";
  const auto& declared = settings.declared_subscriptions;
  if (std::max(customized.size(), declared ? declared->size() : 0) > group_list_entries_max)
    return "a list must not have more than " + std::to_string(group_list_entries_max) + " entries";
  std::size_t declared_bytes = 0;
  for (const auto& one : declared.value_or(std::vector<subscription>{}))
    declared_bytes += one.topic.value.size() + one.expression.size();
  if (declared_bytes > declared_bytes_max)
    return "its subscriptions have " + std::to_string(declared_bytes) + " bytes; the limit is "
           + std::to_string(declared_bytes_max);
  return {};
}

/// Whether it is valid UTF-8.
bool fits_into_json(const std::string& text) {
  const lane_history stored{{{group_name{}, lane_rule{text}}}};
  return decode_lane_history(encode_lane_history(stored)) == stored;
}

std::string problem_in_lane_filter(const std::string& text) {
  if (text.size() > lane_filter_bytes_max)
    return "lane.filter must not be longer than " + std::to_string(lane_filter_bytes_max)
           + " bytes";
  if (!fits_into_json(text)) return "lane.filter must be UTF-8";
  const auto parsed = property_filter::parse(text);
  return parsed ? "" : sentence(parsed.error());
}

std::string problem_in_attribute(const std::string& name, const std::string& value) {
  const auto check_number = [&](std::int32_t max) {
    return number_up_to(max, value) ? ""
                                    : name + " must be a number from 0 to " + std::to_string(max);
  };
  if (const auto size = name.size() + value.size();
      size > group_attribute_bytes_max && name != lane_filter_attribute)
    return "an attribute has " + std::to_string(size) + " bytes; the limit is "
           + std::to_string(group_attribute_bytes_max);
  if (name == priority_factor_attribute || name == lane_percent_attribute)
    return check_number(all_percent);
  if (name == rate_limit_attribute) return check_number(rate_limit_max);
  if (name == lane_absence_attribute) return check_number(INT32_MAX);
  if (name == lane_filter_attribute) return problem_in_lane_filter(value);
  if (name == lane_closed_attribute) return value == "true" ? "" : "lane.closed must be true";
  if (name == filtered_progress_attribute)
    return value == "true" || value == "false" ? "" : "progress.filtered must be true or false";
  if (name == lane_parent_attribute)
    return check_name(group_name{value}) ? "" : "lane.parent must be the name of a group";
  if (name == lite_parent_attribute)
    return check_name(topic_name{value}) ? "" : "lite.bind.topic must be the name of a topic";
  if (name == lite_model_attribute)
    return value == lite_model_shared || value == lite_model_exclusive
             ? ""
             : "lite.sub.model must be Shared or Exclusive";
  return "the attribute " + name
         + " is not supported; only priority.factor, lite.bind.topic, lite.sub.model, rate.limit, "
           "progress.filtered and those of lanes are";
}

std::string problem_in_attributes(const attribute_changes& changes) {
  for (const auto& [name, value] : changes)
    if (auto problem = value ? problem_in_attribute(name, *value) : std::string{}; !problem.empty())
      return problem;
  // Authorization sees only the request, and a lane takes its messages from the parent.
  const auto is_of_lane = [](const auto& one) { return one.first.starts_with("lane."); };
  if (std::ranges::any_of(changes, is_of_lane) && !changes.contains(lane_parent_attribute))
    return "a change of a lane must name its parent in lane.parent";
  return {};
}

} // namespace

caf::expected<group_settings> changed_settings(const group_settings& before,
                                               const local_group_update& change) {
  auto problem = problem_in_attributes(change.attributes);
  if (problem.empty() && change.settings) problem = problem_in_settings(*change.settings);
  if (problem.empty() && change.backoff)
    problem = problem_in_settings({.retries = *change.backoff});
  if (!problem.empty())
    return make_error(errc::invalid_parameter,
                      "group " + change.group.value + " was not changed: " + problem);
  auto result = change.settings.value_or(before);
  result.attributes = before.attributes;
  result.revision = change.revision.value_or(before.revision);
  result.request_modes = before.request_modes;
  result.lane_history = before.lane_history;
  result.observed = before.observed;
  if (change.retry_times_max >= 0) result.retry_times_max = change.retry_times_max;
  if (change.consume_enable >= 0) result.consume_enable = change.consume_enable > 0;
  if (change.consume_orderly >= 0) result.consume_orderly = change.consume_orderly > 0;
  if (change.backoff) result.retries = *change.backoff;
  for (const auto& [name, value] : change.attributes)
    if (value)
      result.attributes[name] = *value;
    else
      result.attributes.erase(name);
  for (const auto& [topic, mode] : change.request_modes)
    result.request_modes[topic] = mode;
  if (result.request_modes.size() > std::max(request_modes_max, before.request_modes.size()))
    return make_error(errc::invalid_parameter,
                      "group " + change.group.value
                        + " has request modes for too many topics; the limit is "
                        + std::to_string(request_modes_max));
  // cafmq changes a group on all brokers. RocketMQ's tools may mean only this one.
  const bool is_for_cluster = !change.settings && change.request_modes.empty();
  if (is_for_cluster && result != before && result.revision < INT64_MAX) ++result.revision;
  if (change.start) merge_start(result.observed.start, *change.start);
  if (change.lane_history) result.lane_history = *change.lane_history;
  if (change.consume_orderly == 0)
    result.observed.is_ordered = result.observed.pops_fifo_topic = false;
  return result;
}

local_group_update replacement_of(const group_name& group, const group_settings& before,
                                  const group_settings& wanted) {
  local_group_update result{
    {.group = group, .attributes = {wanted.attributes.begin(), wanted.attributes.end()}},
    wanted,
    wanted.request_modes};
  result.revision = wanted.revision;
  for (const auto& [name, value] : before.attributes)
    result.attributes.try_emplace(name);
  return result;
}

std::optional<std::chrono::milliseconds> retry_delay(const retry_policy& policy,
                                                     std::int32_t retries) {
  constexpr std::int32_t exponent_max = 32;
  constexpr std::size_t skipped = 2; // the list is laid out like the delay levels
  retries = std::max(retries, 0);
  if (!policy.is_exponential) {
    const auto& delays = policy.customized_ms;
    if (delays.empty()) return std::nullopt;
    return std::chrono::milliseconds{
      delays[std::min(static_cast<std::size_t>(retries) + skipped, delays.size() - 1)]};
  }
  if (!policy.exponential) return std::nullopt;
  const auto longest = policy.exponential->max_ms;
  const auto factor = std::max<std::int64_t>(policy.exponential->multiplier, 1);
  auto delay = std::clamp<std::int64_t>(policy.exponential->initial_ms, 0, INT64_MAX);
  for (std::int32_t i = 0; i < std::min(retries, exponent_max); ++i)
    delay = delay > longest / factor ? std::max<std::int64_t>(longest, 0) : delay * factor;
  return std::chrono::milliseconds{std::min(delay, longest)};
}

std::int32_t priority_factor(const group_settings& settings) {
  return number_up_to(all_percent, attribute_of(settings, priority_factor_attribute))
    .value_or(all_percent);
}

std::int32_t rate_limit_of(const group_settings& settings) {
  if (settings.attributes.empty()) return 0;
  return number_up_to(rate_limit_max, attribute_of(settings, rate_limit_attribute)).value_or(0);
}

std::optional<lane_definition> lane_in(const group_settings& settings) {
  const auto text = [&](const char* name) { return std::string{attribute_of(settings, name)}; };
  lane_definition result{{text(lane_parent_attribute)}, {text(lane_filter_attribute)}};
  if (result.parent.value.empty()) return std::nullopt;
  result.rule.percent = number_up_to(all_percent, text(lane_percent_attribute))
                          .value_or(result.rule.filter.empty() ? 0 : all_percent);
  result.is_closed = !text(lane_closed_attribute).empty();
  if (const auto absence = number_up_to(INT32_MAX, text(lane_absence_attribute)))
    result.absence = std::chrono::milliseconds{*absence};
  return result;
}

std::vector<subscription> filters_after(std::vector<subscription> filters,
                                        const std::vector<subscription>& joined) {
  constexpr std::size_t filters_max = 64, expression_bytes_max = 1'024;
  for (const auto& one : joined) {
    auto at = std::ranges::lower_bound(filters, one.topic, {}, &subscription::topic);
    if (at != filters.end() && at->topic == one.topic) at = filters.erase(at);
    if (!one.expression.empty() && one.expression != "*" && filters.size() < filters_max
        && one.expression.size() <= expression_bytes_max && check_name(one.topic)
        && fits_into_json(one.expression))
      filters.insert(at, {one.topic, one.expression, 0, one.type});
  }
  return filters;
}

group_settings settings_for_new_lane(group_settings parent) {
  parent.attributes.clear();
  parent.lane_history.clear();
  parent.observed = {};
  parent.consume_enable = true;
  parent.revision = 0;
  return parent;
}

} // namespace cafmq
