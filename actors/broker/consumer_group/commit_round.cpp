#include "actors/broker/consumer_group/commit_round.hpp"

namespace cafmq {

std::vector<group_member> commit_round::begin(const std::vector<group_member>& members,
                                              time_point now) {
  if (now < next_) return {};
  next_ = now + valid_for;
  std::vector<group_member> asked;
  for (const auto& who : members) {
    if (!owed_.try_emplace(who, now).second) continue;
    awaited_.insert(who);
    asked.push_back(who);
  }
  return asked;
}

void commit_round::settle(const group_member& who) {
  awaited_.erase(who);
  owed_.erase(who);
}

bool commit_round::is_frozen(const group_member& who, time_point now) const {
  auto owed = owed_.find(who);
  return owed != owed_.end() && now - owed->second >= frozen_after;
}

} // namespace cafmq
