#include "actors/broker/consumer_group/carried_positions.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "actors/rules/start_position.hpp"
#include "config/planted_bug.hpp"

namespace cafmq {

carried_positions::carried_positions(queue_facts facts, const std::vector<queue_owner>& saved)
    : facts_(std::move(facts)), restarted_(saved) {}

bool carried_positions::doubts_positions() const {
  constexpr std::size_t resumed_max = 10'000; // clients of an earlier master come first
  return facts_.lossy_takeover && resumed_.size() < resumed_max
         && !planted(bug::trust_carried_offsets);
}

std::optional<std::vector<queue_position>>
carried_positions::join(const join_consumer_group& joined, const offset_table& offsets) {
  if (!doubts_positions() || !resumed_.insert(joined.client).second || !joined.is_push_client
      || joined.model != message_model::clustering)
    return std::nullopt;
  auto positions = offsets.positions();
  // The group's first commit may be lost, too. It began at the start, as it would now.
  for (const auto& one : joined.subscriptions)
    for (local_queue queue{one.topic, {}}; queue.id.value < facts_.read_queues(one.topic);
         ++queue.id.value)
      if (offsets.find(queue).offset == no_offset
          && (joined.from == consume_from::first_offset
              || is_young_queue(facts_.first_local(queue))))
        positions.push_back({queue, facts_.bounds(queue).min});
  return positions;
}

queue_offset carried_positions::check_claim(const claim_queue& wanted, queue_offset stored) const {
  if (!wanted.is_carried || !facts_.was_deleted(wanted.queue.topic)) return no_offset;
  stored = std::max(stored, queue_offset{0});
  return stored < wanted.from ? stored : no_offset;
}

queue_offset carried_positions::check_broadcast_claim(const claim_queue& wanted) {
  const auto& [queue, client] = std::tie(wanted.queue, wanted.client);
  if (facts_.was_deleted(queue.topic)) {
    if (wanted.is_start) restarted_.add(queue, client);
    if (wanted.is_carried && !restarted_.contains(queue, client)) return {0};
  }
  if (!doubts_positions()) return no_offset;
  const auto kept = facts_.past.settle(queue, wanted.from, facts_.past.epoch() - 1);
  if (wanted.is_carried && kept < wanted.from && !resumed_readers_.contains(queue, client))
    return kept;
  resumed_readers_.add(queue, client);
  return no_offset;
}

bool carried_positions::may_be_of_former_topic(const client_id& client,
                                               const queue_position& committed) const {
  return !client.value.empty() && committed.offset.value > 0 && committed.history.topic_created == 0
         && facts_.was_deleted(committed.queue.topic);
}

bool carried_positions::may_be_of_former_log(const client_id& client) const {
  return doubts_positions() && !resumed_.contains(client)
         && (!client.value.empty()
             || facts_.clock() - facts_.lossy_takeover.value_or(0) <= anonymous_commit_window);
}

} // namespace cafmq
