#include "actors/controller/balance_schedule.hpp"

#include <algorithm>
#include <utility>

namespace cafmq {

void balance_schedule::observe(cluster_view cluster, time_point now) {
  auto expected = std::exchange(cluster_, std::move(cluster));
  for (const auto& [broker, recent] : moves_)
    if (const auto found = cluster_.find(broker);
        found != cluster_.end() && found->second.master == recent.move.successor)
      expected[broker].master = recent.move.successor;
  if (cluster_ != expected) postpone(now + stable_period);
  review_moves(now);
}

void balance_schedule::review_moves(time_point now) {
  std::erase_if(moves_, [&](const auto& one) {
    const auto& [move, at] = one.second;
    const auto found = cluster_.find(move.broker);
    if (found == cluster_.end() || now >= at + trial_period) return true;
    if (now < at + move_interval || found->second.master == move.successor) return false;
    // A machine that loses several masters at once has failed once.
    if (auto& wait = backoffs_[move.machine]; now >= wait.until) {
      wait.length = std::clamp<std::chrono::seconds>(4 * wait.length, stable_period, backoff_max);
      wait.until = now + wait.length;
    }
    return true;
  });
  std::erase_if(backoffs_, [&](const auto& one) { return now >= one.second.until + backoff_max; });
}

bool balance_schedule::is_moving(const broker_name& broker, time_point now) const {
  const auto found = moves_.find(broker);
  return found != moves_.end() && now < found->second.at + move_interval
         && cluster_.at(broker).master != found->second.move.successor;
}

std::set<std::string> balance_schedule::excluded_machines(time_point now) const {
  std::set<std::string> result;
  for (const auto& [machine, wait] : backoffs_)
    if (now < wait.until) result.insert(machine);
  return result;
}

void balance_schedule::note_move(const master_move& move, time_point now) {
  moves_.insert_or_assign(move.broker, recent_move{move, now});
  postpone(now + move_interval);
}

void balance_schedule::note_promotion(const broker_name& broker, time_point now) {
  moves_.erase(broker);
  postpone(now + maintenance_pause);
}

void balance_schedule::postpone(time_point until) { due_ = std::max(due_, until); }

} // namespace cafmq
