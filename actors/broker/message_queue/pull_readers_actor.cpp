#include "actors/broker/message_queue/pull_readers_actor.hpp"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"

namespace cafmq {

namespace {

pull_reader_handle::behavior_type pull_reader_actor(pull_reader_handle::pointer self,
                                                    const pull_reader_parts& parts) {
  make_safe(self);
  return {
    [=](local_pull& pull) -> caf::result<pulled_messages> {
      auto found = parts.read(pull);
      if (!found) return self->delegate(parts.cold_reader, std::move(pull));
      if (const auto& counters = parts.counters)
        counters->count_pulled(pull, *found, counters->topics.find(pull.topic).get(),
                               self->clock().now());
      return std::move(*found);
    },
  };
}

} // namespace

pull_readers::pull_readers(caf::actor_system& system, const std::vector<reader_place>& places,
                           const pull_reader_parts& parts)
    : places_(places) {
  readers_.reserve(places.size());
  for (const auto& place : places)
    readers_.push_back(spawn_in(place.reader, system, pull_reader_actor, parts));
}

pull_reader_handle pull_readers::reader_for(const caf::strong_actor_ptr& client) const {
  if (!client || readers_.empty()) return {};
  const auto own = std::ranges::find(places_, home_of(*client->get()), &reader_place::sessions);
  if (own == places_.end()) return readers_[client->id() % readers_.size()];
  return readers_[static_cast<std::size_t>(own - places_.begin())];
}

} // namespace cafmq
