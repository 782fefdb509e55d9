#include "actors/broker/lanes/lane_progress.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace cafmq {

namespace {

/// They are stored with each change of the history, so only a few are kept.
void keep_retired(lane_history& history, const topic_config& topic, lane_period period) {
  constexpr std::size_t periods_max = 8, offsets_max = 4'096;
  if (period.rules.empty() && !history.retired.contains(topic.topic)) return;
  auto& known = history.retired[topic.topic];
  if (known.topic_created != topic.created) known = {topic.created};
  period.finished.clear();
  period.replayed.clear();
  if (!known.periods.empty() && selects_alike(known.periods.back(), period)
      && known.periods.back().handed_over.empty() && period.handed_over.empty())
    return;
  const auto count_max = std::clamp<std::size_t>(
    offsets_max / std::max<std::size_t>(period.offsets.size(), 1), 1, periods_max);
  known.periods.push_back(std::move(period));
  for (; known.periods.size() > count_max; known.is_truncated = true)
    known.periods.erase(known.periods.begin());
}

} // namespace

const group_queue* queue_in(const group_description& group, const local_queue& queue) {
  const auto found = std::ranges::lower_bound(group.queues, queue, {}, &group_queue::queue);
  return found == group.queues.end() || found->queue != queue ? nullptr : &*found;
}

bool has_finished_before(const group_description& group, const topic_name& topic,
                         const std::vector<std::int64_t>& ends) {
  for (local_queue queue{topic, {0}}; const auto end : ends) {
    const auto* known = queue_in(group, queue);
    if (end > (known == nullptr ? 0 : known->first_waiting().value)) return false;
    ++queue.id.value;
  }
  return true;
}

void set_rules(lane_history& history, lane_rules rules, wall_time_ms now) {
  constexpr std::size_t earlier_max = 16, filter_bytes_max = 16'384;
  auto& earlier = history.earlier;
  if (earlier.empty() || earlier.back().rules != history.rules)
    earlier.push_back({history.rules, history.since});
  history.rules = std::move(rules);
  history.since = now;
  // The parent gets the messages of an inactive lane anyway.
  std::size_t bytes = 0;
  auto kept = earlier.end();
  for (; kept != earlier.begin(); --kept) {
    auto& one = std::prev(kept)->rules;
    std::erase_if(one, [&](const auto& lane) { return !history.rules.contains(lane.first); });
    for (const auto& [lane, rule] : one)
      bytes += rule.filter.size();
    if (one.empty() || bytes > filter_bytes_max
        || std::cmp_equal(earlier.end() - kept, earlier_max))
      break;
  }
  earlier.erase(earlier.begin(), kept);
}

std::vector<wall_time_ms> rule_times(const lane_history& history) {
  std::vector<wall_time_ms> result;
  result.reserve(history.earlier.size() + 1);
  for (const auto& one : history.earlier)
    result.push_back(one.since);
  result.push_back(history.since);
  return result;
}

void begin_first_periods(lane_history& history, const topic_config& topic,
                         const std::vector<std::vector<std::int64_t>>& starts, bool is_ordered) {
  const auto in_force = history.rules;
  auto offsets = starts.front();
  for (std::size_t i = 0; i < starts.size(); ++i) {
    history.rules = i < history.earlier.size() ? history.earlier[i].rules : in_force;
    // A clock may have gone back.
    std::ranges::transform(offsets, starts[i], offsets.begin(), std::ranges::max);
    begin_period(history, topic, offsets, is_ordered);
  }
}

void begin_period(lane_history& history, const topic_config& topic,
                  std::vector<std::int64_t> offsets, bool is_ordered) {
  auto& [created, periods, is_truncated, is_unread] = history.topics[topic.topic];
  if (std::exchange(created, topic.created) != topic.created) periods.clear();
  is_unread |= periods.empty();
  if (!periods.empty() && periods.back().offsets == offsets)
    periods.pop_back(); // it has no messages
  periods.push_back(period_for(history, topic.topic, is_ordered));
  periods.back().offsets = std::move(offsets);
}

void retire_periods(lane_history& history, const topic_config& topic, const group_name& parent,
                    const group_descriptions& groups, bool awaits_retries) {
  auto& periods = history.topics.at(topic.topic).periods;
  const auto has_finished = [&](const group_name& group, std::size_t period) {
    auto ends = periods[period + 1].offsets;
    ends.resize(std::min(ends.size(), static_cast<std::size_t>(topic.read_queues)));
    return !groups.contains(group) || has_finished_before(groups.at(group), topic.topic, ends);
  };
  for (std::size_t i = 0; i + 1 < periods.size(); ++i)
    for (const auto& [lane, rule] : periods[i].rules)
      if (has_finished(lane, i)) periods[i].finished.insert(lane);
  while (periods.size() > 1 && periods.front().finished.size() == periods.front().rules.size()
         && has_finished(parent, 0) && !awaits_retries) {
    keep_retired(history, topic, std::move(periods.front()));
    periods.erase(periods.begin());
  }
  if (periods.size() > 1 || !periods.front().rules.empty() || !history.rules.empty()) return;
  keep_retired(history, topic, std::move(periods.front()));
  history.topics.erase(topic.topic);
}

void note_handovers(lane_history& history, const topic_config& topic,
                    const group_descriptions& groups) {
  for (auto& period : history.topics.at(topic.topic).periods)
    for (const auto& [lane, group] : groups) {
      if (!period.waits_for(lane) || history.rules.contains(lane)
          || period.handed_over.contains(lane))
        continue;
      for (queue_id id; id.value < topic.read_queues; ++id.value) {
        const auto* known = queue_in(group, {topic.topic, id});
        period.handed_over[lane].push_back(known == nullptr ? 0 : known->first_waiting().value);
      }
    }
}

std::set<group_name> replay_lanes(lane_history& history,
                                  const std::vector<queue_position>& resets) {
  std::set<group_name> result;
  for (const auto& reset : resets) {
    const auto known = history.topics.find(reset.queue.topic);
    if (known == history.topics.end()) continue;
    auto& periods = known->second.periods;
    const auto id = reset.queue.id;
    for (std::size_t i = 0; i + 1 < periods.size(); ++i)
      for (const auto& [lane, rule] : periods[i].rules)
        if (std::max(reset.offset, periods[i].offset_in(id)) < periods[i + 1].offset_in(id)
            && (periods[i].finished.contains(lane) || !history.rules.contains(lane))
            && periods[i].replayed[lane].insert(id.value).second)
          result.insert(lane);
  }
  return result;
}

void revise_periods(lane_history& history, const topic_name& topic, bool is_ordered,
                    const period_usage& usage) {
  const auto wanted = period_for(history, topic, is_ordered);
  for (auto& period : history.topics.at(topic).periods) {
    if (history.topics.at(topic).is_unread) set_order(period, is_ordered);
    for (const auto& [lane, subscription] : wanted.subscriptions)
      for (const auto& filter : subscription.filters)
        if (period.waits_for(lane) && !admits(period, lane, filter)
            && (!usage.has_parent_read || covers(filter, usage.parent_filter)))
          period.subscriptions[lane].filters.push_back(filter);
  }
}

bool has_unwanted_messages(const lane_history& history, const group_name& lane) {
  for (const auto& [topic, lanes] : history.subscriptions) {
    const auto wanted = lanes.find(lane);
    if (wanted == lanes.end() || !history.topics.contains(topic)) continue;
    for (const auto& period : history.topics.at(topic).periods) {
      const auto is_admitted = [&](const auto& filter) { return admits(period, lane, filter); };
      if (period.waits_for(lane)
          && (wanted->second.is_excluded
              || !std::ranges::all_of(wanted->second.filters, is_admitted)))
        return true;
    }
  }
  return false;
}

void subscription_watch::note_read(const message_filter& filter, time_point now) {
  ignored_since_.reset();
  is_unread_ = false;
  std::erase_if(filters_, [&](const auto& one) { return now - one.second > filter_memory; });
  const auto known =
    std::ranges::find_if(filters_, [&](const auto& one) { return one.first == filter; });
  if (known != filters_.end())
    known->second = now;
  else if (filters_.size() <= filters_max)
    filters_.emplace_back(filter, now);
}

void subscription_watch::note_consumers(bool is_ignored, time_point now) {
  if (!is_ignored) return ignored_since_.reset();
  if (!ignored_since_) ignored_since_ = now;
  if (now - *ignored_since_ < unread_limit) return;
  is_unread_ = true;
  filters_.clear();
}

std::optional<lane_subscription> subscription_watch::wanted() const {
  if (is_unread_ || filters_.size() > filters_max) return lane_subscription{.is_excluded = true};
  if (filters_.empty()) return std::nullopt;
  lane_subscription result;
  for (const auto& [filter, used] : filters_)
    if (filter != message_filter{}) result.filters.push_back(filter);
  std::ranges::sort(result.filters, {},
                    [](const message_filter& one) { return std::tie(one.codes, one.properties); });
  return result;
}

} // namespace cafmq
