#include "actors/rules/group_rules.hpp"

#include <algorithm>
#include <charconv>

#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

constexpr const char* priority_factor_attribute = "priority.factor";
constexpr std::int32_t all_percent = 100;

/// Each is stored in a file that holds all groups.
constexpr std::size_t group_list_entries_max = 1'000;
constexpr std::int32_t retry_queues_max = 1'024;

std::optional<std::int32_t> percentage_in(std::string_view text) {
  std::int32_t value = 0;
  const auto* const end = text.data() + text.size();
  const auto [stop, failure] = std::from_chars(text.data(), end, value);
  if (failure != std::errc{} || stop != end || value < 0 || value > all_percent)
    return std::nullopt;
  return value;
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
  return {};
}

std::string problem_in_attribute(const std::string& name, const std::string& value) {
  if (name == priority_factor_attribute)
    return percentage_in(value) ? "" : "priority.factor must be a number from 0 to 100";
  if (name == lite_parent_attribute)
    return check_name(topic_name{value}) ? "" : "lite.bind.topic must be the name of a topic";
  if (name == lite_model_attribute)
    return value == lite_model_shared || value == lite_model_exclusive
             ? ""
             : "lite.sub.model must be Shared or Exclusive";
  return "the attribute " + name
         + " is not supported; only priority.factor, lite.bind.topic and lite.sub.model are";
}

std::string problem_in_attributes(const attribute_changes& changes) {
  for (const auto& [name, value] : changes)
    if (auto problem = value ? problem_in_attribute(name, *value) : std::string{}; !problem.empty())
      return problem;
  return {};
}

} // namespace

caf::expected<group_settings> changed_settings(const group_settings& before,
                                               const update_group& change) {
  auto problem = problem_in_attributes(change.attributes);
  if (problem.empty() && change.settings) problem = problem_in_settings(*change.settings);
  if (!problem.empty())
    return make_error(errc::invalid_parameter,
                      "group " + change.group.value + " was not changed: " + problem);
  auto result = change.settings.value_or(before);
  result.attributes = before.attributes;
  result.revision = change.revision.value_or(before.revision);
  result.request_modes = before.request_modes;
  if (change.retry_times_max >= 0) result.retry_times_max = change.retry_times_max;
  if (change.consume_enable >= 0) result.consume_enable = change.consume_enable > 0;
  if (change.consume_orderly >= 0) result.consume_orderly = change.consume_orderly > 0;
  for (const auto& [name, value] : change.attributes)
    if (value)
      result.attributes[name] = *value;
    else
      result.attributes.erase(name);
  for (const auto& [topic, mode] : change.request_modes)
    result.request_modes[topic] = mode;
  // cafmq changes a group on all brokers. RocketMQ's tools may mean only this one.
  const bool is_for_cluster = !change.settings && change.request_modes.empty();
  if (is_for_cluster && result != before && result.revision < INT64_MAX) ++result.revision;
  return result;
}

update_group replacement_of(const group_name& group, const group_settings& before,
                            const group_settings& wanted) {
  update_group result{.group = group,
                      .settings = wanted,
                      .attributes = {wanted.attributes.begin(), wanted.attributes.end()},
                      .request_modes = wanted.request_modes,
                      .revision = wanted.revision};
  for (const auto& [name, value] : before.attributes)
    result.attributes.try_emplace(name);
  return result;
}

update_group update_of(const configure_group& change) {
  update_group result{change.group, change.retry_times_max, change.consume_enable};
  result.consume_orderly = change.consume_orderly;
  for (const auto& [name, value] : change.attributes)
    result.attributes[name] = value.empty() ? std::nullopt : std::optional{value};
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
  const auto found = settings.attributes.find(priority_factor_attribute);
  if (found == settings.attributes.end()) return all_percent;
  return percentage_in(found->second).value_or(all_percent);
}

} // namespace cafmq
