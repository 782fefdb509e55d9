#include "actors/broker/store/sealed/expiry_scope.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace cafmq {

std::vector<std::shared_ptr<stored_queue>>
expiry_scope::begin_round(const store_contents& contents, const consumer_positions& consumers) {
  const auto former = std::exchange(last_, std::nullopt);
  const bool was_finished = std::exchange(is_finished_, false);
  // In a tier, all topics age.
  if (contents.has_tier() || contents.sealed.tier.catalog()->sequence != 0)
    return contents.queues.all();
  auto aging = consumers.compacted();
  for (const auto& [topic, retention] : consumers.retentions())
    aging.insert(topic);
  for (const auto& file : contents.sealed.retained.files())
    for (const auto& section : file->sections())
      aging.insert(section.queue.topic);
  last_ = inputs{contents.log.begin(), contents.config.file_reserved_time,
                 contents.queues.additions(), std::move(aging)};
  if (!was_finished || last_ != former) return contents.queues.all();
  std::vector<std::shared_ptr<stored_queue>> result;
  for (const auto& topic : last_->aging)
    std::ranges::move(contents.queues.of_topic(topic.value), std::back_inserter(result));
  return result;
}

} // namespace cafmq
