#include "actors/broker/cluster_sync/sync_marks.hpp"

#include <algorithm>

namespace cafmq {

void sync_marks::set_names(const std::map<broker_name, std::chrono::milliseconds>& names,
                           sync_mark round) {
  // A name server notices a dead broker late, and the last comparison was earlier still.
  constexpr std::chrono::milliseconds missed_within = std::chrono::minutes{5};
  std::erase_if(others_, [&](const auto& one) { return !names.contains(one.first); });
  for (const auto& [name, missing] : names) {
    auto time = listed_at_.time;
    if (missing.count() > 0) time = std::min(time, round.time - (missing + missed_within).count());
    others_.try_emplace(name, other_broker{listed_at_, time});
  }
  listed_at_ = round;
  has_names_ = true;
  has_compared_ |= others_.empty();
}

void sync_marks::set_alone() {
  set_names({}, listed_at_);
  is_alone_ = true;
}

void sync_marks::complete(const std::set<broker_name>& responded, sync_mark round) {
  for (auto& [name, other] : others_)
    if (responded.contains(name))
      other = {round, round.time, true, false};
    else
      other.is_silent = other.has_responded;
  const auto has_responded = [](const auto& one) { return one.second.has_responded; };
  has_compared_ |= has_names_ && std::ranges::all_of(others_, has_responded);
}

peer_sync sync_marks::status(time_point now) const {
  peer_sync result{!has_compared_ && now < pending_until_};
  if (!has_names_ && result.is_pending)
    return {true, listed_at_.time, listed_at_.time, listed_at_.log_end};
  if (!is_alone_) result.with_all = listed_at_.time; // a broker may have joined since
  for (const auto& [name, other] : others_) {
    result.with_all = std::min(result.with_all, other.known_at_least);
    result.with_current = std::min(result.with_current, other.known.time);
    if (!other.is_silent) result.log_end = std::min(result.log_end, other.known.log_end);
  }
  return result;
}

std::string sync_marks::problem(wall_time_ms time, std::chrono::milliseconds consumed_time,
                                time_point now) const {
  for (const auto& [name, other] : others_)
    if (other.has_responded ? other.is_silent && time - consumed_time.count() > other.known_at_least
                            : now >= pending_until_ && time - other.known.time > 60'000)
      return "broker " + name.value
             + " does not respond and may have groups that this broker lacks, so newer messages "
               "do not expire here; start it, or run cafmq cluster forget "
             + name.value;
  if (!is_alone_ && time - consumed_time.count() > listed_at_.time)
    return "no name server has listed the cluster, whose other brokers may have groups that this "
           "one lacks, so newer messages do not expire here; start a name server";
  return {};
}

} // namespace cafmq
