#include "actors/gateway/proxy_routing.hpp"

#include <algorithm>
#include <cassert>
#include <optional>

#include "actors/rules/key_placement.hpp"
#include "actors/rules/queue_layout.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/errors.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::gateway {

namespace {

/// Numbers the writable queues of the brokers that `counts`, and takes `pick(their number)`.
template <class Counts, class Pick>
std::optional<message_queue> pick_queue(const topic_route& route, Counts counts, Pick pick) {
  const auto queues_at = [&](const queue_route& part) -> std::int64_t {
    const bool is_writable = (part.perm & permission::write) != 0 && counts(part.broker);
    return is_writable ? std::max(part.write_queues, 0) : 0;
  };
  std::int64_t all = 0;
  for (const auto& part : route.queues)
    all += queues_at(part);
  if (all == 0) return std::nullopt;
  auto part = route.queues.begin();
  std::int64_t index = pick(all);
  for (; index >= queues_at(*part); ++part)
    index -= queues_at(*part);
  return message_queue{route.topic, part->broker, {static_cast<std::int32_t>(index)}};
}

bool any_broker(const broker_name&) { return true; }

caf::expected<message_queue> or_unwritable(std::optional<message_queue> queue,
                                           const topic_route& route) {
  if (queue) return std::move(*queue);
  return make_error(errc::no_permission,
                    "topic " + route.topic.value + " has no queue that permits sending");
}

} // namespace

const broker_route* find_broker(const topic_route& route, const broker_name& broker) {
  const auto found = std::ranges::find(route.brokers, broker, &broker_route::broker);
  return found == route.brokers.end() ? nullptr : &*found;
}

std::string_view address_of(const broker_route& broker, replica_use use) {
  const auto& all = broker.addresses;
  auto found = all.find(use == replica_use::reader ? broker.acting : 0);
  if (found == all.end() && use == replica_use::reader) found = all.begin();
  return found == all.end() ? std::string_view{} : found->second;
}

caf::expected<message_queue> queue_in_turn(const topic_route& route, std::uint32_t turn) {
  const auto has_master = [&](const broker_name& name) {
    const auto* broker = find_broker(route, name);
    return broker != nullptr && broker->addresses.contains(0);
  };
  const auto next = [=](std::int64_t queues) { return turn % queues; };
  if (auto queue = pick_queue(route, has_master, next)) return std::move(*queue);
  return or_unwritable(pick_queue(route, any_broker, next), route);
}

caf::expected<queue_by_id>
queue_for_retries(const topic_route& route, std::int32_t hash, std::uint32_t turn,
                  const std::function<master_state(const broker_route&)>& state_of) {
  const auto in_turn = [&]() -> caf::expected<queue_by_id> {
    auto queue = queue_in_turn(route, turn);
    if (!queue) return queue.error();
    return queue_by_id{std::move(*queue)};
  };
  if (route.brokers.size() < 2) return in_turn();
  auto serving = route.queues;
  bool has_returned = false;
  std::erase_if(serving, [&](const queue_route& part) {
    const auto* broker = find_broker(route, part.broker);
    if ((part.perm & permission::write) == 0 || broker == nullptr || !broker->addresses.contains(0))
      return true;
    const auto state = state_of(*broker);
    has_returned |= state == master_state::returned;
    return state == master_state::avoided;
  });
  const auto share_in = [&](const std::vector<queue_route>& parts) {
    const auto queue = queue_of_key(route.topic, parts, hash);
    return queue ? std::ranges::find(serving, queue->broker, &queue_route::broker) : serving.end();
  };
  // The ids of the other brokers stay where they are.
  auto share = share_in(queues_for_keys(route));
  if (share == serving.end()) share = share_in(serving);
  if (share == serving.end() || share->write_queues <= 0) return in_turn();
  const queue_id id{
    static_cast<std::int32_t>(turn % static_cast<std::uint32_t>(share->write_queues))};
  // The broker that was avoided has not seen the choice change.
  return queue_by_id{{route.topic, share->broker, id},
                     fingerprint_of(serving) ^ (has_returned ? 1 : 0)};
}

caf::expected<message_queue> queue_of_group(const topic_route& route, std::string_view group) {
  return queue_of_key(route.topic, queues_for_keys(route), java_hash(group));
}

broker_name broker_in_turn(const topic_route& route, std::uint32_t turn) {
  assert(!route.brokers.empty());
  return route.brokers[turn % route.brokers.size()].broker;
}

topic_route through_proxy(topic_route route, const std::string& address) {
  const auto takes_sends = [&](const queue_route& part) {
    const auto* broker = find_broker(route, part.broker);
    return (part.perm & permission::write) != 0 && broker != nullptr
           && broker->addresses.contains(0);
  };
  if (std::ranges::any_of(route.queues, takes_sends))
    for (auto& part : route.queues)
      if (!takes_sends(part) && find_broker(route, part.broker) != nullptr)
        part.perm &= ~permission::write;
  for (auto& broker : route.brokers) {
    broker.addresses = {{0, address}};
    broker.acting = 0;
  }
  return route;
}

bool has_unknown_outcome(const caf::error& why) {
  return why.category() != error_category || code_of(why) == errc::outcome_unknown
         || code_of(why) == errc::request_timeout;
}

void mark_repeated(translated_send& send) {
  auto* batch = std::get_if<local_send>(&send.letter);
  if (batch == nullptr) return;
  batch->repeated = true;
  send.is_plain = false; // the broker looks for a batch by its first message
}

} // namespace cafmq::gateway
