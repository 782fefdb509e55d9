#include "actors/broker/store/sealed/expiry_scope.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/broker/store/tier/tier_location.hpp"

namespace cafmq {

namespace {

wall_time_ms oldest_queue_end(const tier_catalog& catalog) {
  wall_time_ms oldest = INT64_MAX;
  for (const auto& one : catalog.queues)
    if (one.first < one.end) oldest = std::min(oldest, one.last_time);
  return oldest;
}

} // namespace

std::vector<std::shared_ptr<stored_queue>>
expiry_scope::begin_round(const store_contents& contents, log_position log_begin,
                          const consumer_positions& consumers, const clock_jumps& clock,
                          wall_time_ms now) {
  const auto former = std::exchange(last_, std::nullopt);
  const bool was_finished = std::exchange(is_finished_, false);
  auto aging = consumers.compacted();
  for (const auto& [topic, retention] : consumers.retentions())
    aging.insert(topic);
  for (const auto& file : contents.sealed.retained.files())
    for (const auto& section : file->sections())
      aging.insert(section.queue.topic);
  const auto retention = consumers.retention({}, contents.config);
  const auto catalog = contents.sealed.tier.catalog();
  const auto idle_since =
    former && former->catalog == catalog ? former->tier_idle_since : oldest_queue_end(*catalog);
  if (idle_since <= now - retention.count()) // clock jumps and restores only delay an expiry
    for (const auto& one : catalog->queues)
      if (one.first < one.end && clock.has_expired(one.last_time, now, retention.count()))
        aging.insert(one.queue.topic);
  last_ = inputs{log_begin, retention,  contents.queues.additions(),  std::move(aging),
                 catalog,   idle_since, lacks_tier_location(contents)};
  if (!was_finished || last_ != former) return contents.queues.all();
  std::vector<std::shared_ptr<stored_queue>> result;
  for (const auto& topic : last_->aging)
    std::ranges::move(contents.queues.of_topic(topic.value), std::back_inserter(result));
  return result;
}

} // namespace cafmq
