#include <algorithm>

#include "actors/client/producer/send_batcher.hpp"
#include "actors/rules/queue_layout.hpp"

namespace cafmq {

// How message groups move when the queues of their topic change. All open sends of a message group
// are in one lane, so that none overtakes another.

void send_batcher::change_layout(topic_state& topic) {
  const auto layout = topic.view->route.empty() ? topic.layout : fingerprint_of(topic.view->route);
  if (std::exchange(topic.layout, layout) == layout) return;
  const auto pin = [&](lane& to, const std::vector<outgoing>& sends) {
    for (const auto& send : sends) {
      if (!has_message_group(send)) continue;
      topic.pinned[send.choice->key] = &to;
      if (!std::exchange(to.is_outdated, true)) outdated_.push_back(&to);
    }
  };
  for (const auto& [number, request] : flights_)
    if (request.to->topic == &topic) pin(*request.to, request.content.sends);
  for (auto& [queue, one] : topic.lanes) {
    for (const auto& waiting : one.again)
      pin(one, waiting.sends);
    for (const auto& waiting : one.sends.batches())
      pin(one, waiting.sends);
    if (!one.is_outdated) one.layout = layout;
  }
}

/// Whether its broker may have stored some of its open sends.
bool send_batcher::has_unknown_sends(const lane& of) const {
  const auto is_in_flight = [&](const auto& one) {
    return one.second.to == &of && one.second.content.open > 0;
  };
  return std::ranges::any_of(flights_, is_in_flight)
         || std::ranges::any_of(of.again,
                                [](const parcel& one) { return one.lost_at.has_value(); });
}

void send_batcher::place_groups_again(lane& of) {
  auto& topic = *of.topic;
  std::vector<held_send> moved;
  const auto hold = [&](outgoing send, std::span<const std::uint8_t> records) {
    moved.push_back({std::move(send), {records.begin(), records.end()}});
  };
  for (auto& one : of.again)
    one.take_if(has_message_group, hold);
  std::erase_if(of.again, [](const parcel& one) { return one.open == 0; });
  of.sends.take_unless(std::not_fn(has_message_group), hold);
  std::erase_if(topic.pinned, [&](const auto& one) { return one.second == &of; });
  of.is_outdated = false;
  of.layout = topic.layout;
  for (auto& one : moved)
    place(topic, std::move(one.send), one.records);
  list(of);
}

/// The refusal uses up no attempt. Either the route or the broker is about to change.
void send_batcher::await_layout(flight landed, const caf::error& why, time_point now) {
  auto& from = *landed.to;
  doubt(from.queue.topic, hurried_refresh_interval, now);
  from.busy = why;
  from.rests = true;
  if (landed.content.open > 0) repeat_first(from, std::move(landed.content));
}

} // namespace cafmq
