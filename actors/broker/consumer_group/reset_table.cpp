#include "actors/broker/consumer_group/reset_table.hpp"

#include <algorithm>
#include <utility>

namespace cafmq {

reset_table::ticket reset_table::request(const std::vector<queue_position>& targets,
                                         const std::set<local_queue>& forward_only) {
  auto& open = requests_[++last_ticket_];
  for (const auto& one : targets) {
    pending_.insert_or_assign(one.queue, one.offset);
    open.insert(one.queue);
    if (forward_only.contains(one.queue))
      forward_only_.insert(one.queue);
    else
      forward_only_.erase(one.queue);
  }
  return last_ticket_;
}

void reset_table::raise_generation(const local_queue& queue) {
  queues_.insert_or_assign(queue, reset_queue{++last_generation_});
  for (auto& [number, open] : requests_)
    open.erase(queue);
  pending_.erase(queue);
  forward_only_.erase(queue);
}

std::vector<reset_table::ticket> reset_table::take_finished() {
  std::vector<ticket> finished;
  std::erase_if(requests_, [&](const auto& one) {
    if (one.second.empty()) finished.push_back(one.first);
    return one.second.empty();
  });
  return finished;
}

void reset_table::forget(const topic_name& topic) {
  const auto is_in_topic = [&](const auto& one) { return one.first.topic == topic; };
  std::erase_if(pending_, is_in_topic);
  std::erase_if(queues_, is_in_topic);
  std::erase_if(forward_only_, [&](const local_queue& queue) { return queue.topic == topic; });
  for (auto& [number, open] : requests_)
    std::erase_if(open, [&](const local_queue& queue) { return queue.topic == topic; });
}

void reset_table::track(const client_id& client) {
  if (clients_.contains(client)) return;
  if (clients_.size() >= clients_max) clients_.erase(clients_.begin());
  clients_.try_emplace(client);
}

reset_table::generation reset_table::joined_in(const client_id& client) const {
  const auto known = clients_.find(client);
  return known == clients_.end() ? 0 : known->second.joined;
}

std::vector<local_queue> reset_table::join(const client_id& client) {
  if (queues_.empty()) return {};
  track(client);
  const auto before = std::exchange(clients_.at(client).joined, last_generation_);
  std::vector<local_queue> missed;
  for (const auto& [queue, reset] : queues_)
    if (reset.current > before) missed.push_back(queue);
  return missed;
}

std::vector<local_queue> reset_table::unclaimed_by(const client_id& client) const {
  std::vector<local_queue> result;
  for (const auto& [queue, reset] : queues_)
    if (!reset.owners.contains(client)) result.push_back(queue);
  return result;
}

void reset_table::acquire(const client_id& client, const local_queue& queue) {
  const auto reset = queues_.find(queue);
  if (reset == queues_.end()) return;
  reset->second.was_owned = true;
  auto& owners = reset->second.owners;
  if (owners.size() >= clients_max) owners.erase(owners.begin());
  owners.insert(client);
}

bool reset_table::is_stale(const client_id& client, const local_queue& queue) const {
  const auto reset = queues_.find(queue);
  return reset != queues_.end() && clients_.contains(client)
         && joined_in(client) < reset->second.current && !reset->second.owners.contains(client);
}

bool reset_table::may_have_missed(const client_id& client, const local_queue& queue) const {
  const auto reset = queues_.find(queue);
  return reset != queues_.end() && !reset->second.was_owned
         && joined_in(client) < reset->second.current;
}

bool reset_table::hear(const client_id& client) {
  const auto known = clients_.find(client);
  return known != clients_.end()
         && std::exchange(known->second.heard, last_generation_) != last_generation_;
}

std::vector<queue_reset> reset_table::to_save(const std::vector<queue_owner>& owners) const {
  auto known_to_all = last_generation_;
  for (const auto& one : owners) {
    const auto known = clients_.find(one.client);
    known_to_all = known == clients_.end() ? 0 : std::min(known_to_all, known->second.heard);
  }
  std::vector<queue_reset> result;
  result.reserve(queues_.size());
  for (const auto& [queue, reset] : queues_)
    result.push_back({queue, reset.was_owned && reset.current <= known_to_all});
  return result;
}

void reset_table::restore(const std::vector<queue_owner>& owners,
                          const std::vector<queue_reset>& resets) {
  for (const auto& [queue, is_known] : resets) {
    if (!is_known) continue;
    raise_generation(queue);
    queues_.at(queue).was_owned = true;
  }
  for (const auto& one : owners) {
    track(one.client);
    clients_.at(one.client) = {last_generation_, last_generation_};
    acquire(one.client, one.queue);
  }
  for (const auto& [queue, is_known] : resets)
    if (!is_known) raise_generation(queue);
}

bool reset_table::expire(const std::function<queue_bounds(const local_queue&)>& bounds) {
  const auto before = queues_.size();
  for (auto one = queues_.begin(); one != queues_.end();) {
    const auto now = bounds(one->first);
    auto& end = one->second.end;
    if (!end) end = now.max;
    one = now.min > *end ? queues_.erase(one) : std::next(one);
  }
  return queues_.size() < before;
}

void reset_table::note_provisional(const provisional_commit& commit) {
  const auto reset = queues_.find(commit.replaced.queue);
  if (reset == queues_.end()) return;
  auto& last = reset->second.provisional;
  if (last && last->sender == commit.sender && last->offset == commit.replaced.offset)
    last->offset = commit.offset;
  else
    last = commit;
}

std::vector<reset_table::provisional_commit> reset_table::take_provisional(connection sender) {
  std::vector<provisional_commit> result;
  for (auto& [queue, reset] : queues_) {
    auto& last = reset.provisional;
    if (!last || last->sender != sender) continue;
    result.push_back(*last);
    last.reset();
  }
  return result;
}

} // namespace cafmq
