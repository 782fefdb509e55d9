#pragma once

#include <caf/expected.hpp>
#include <cassert>
#include <chrono>
#include <map>
#include <string>
#include <utility>

#include "actors/security/shared_rules.hpp"

namespace cafmq::gateway {

/// The users that the sessions of one thread of a proxy have fetched, by the address of the broker.
/// The sessions share one copy, and one lease for each broker.
class leased_rules {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What any broker has sent last.
  const shared_rules& last() const { return last_; }

  /// Null: the broker must be asked.
  const shared_rules* find(const std::string& broker, time_point now) const {
    const auto found = leases_.find(broker);
    return found != leases_.end() && now < found->second.until ? &found->second.rules : nullptr;
  }

  /// True once for a lease that is half over: the caller asks for the next, and nobody waits.
  /// Pre: `find` has found one.
  bool claim_renewal(const std::string& broker, time_point now) {
    assert(leases_.contains(broker));
    auto& one = leases_.at(broker);
    return now + rules_lease / 2 >= one.until && !std::exchange(one.is_renewing, true);
  }

  /// Reads the response to a request that was sent at `asked`.
  shared_rules take(const std::string& broker, const access_rules& answer,
                    const shared_rules& known, time_point asked) {
    const bool is_last = last_.rules && answer.digest == last_.digest;
    auto found = rules_in(answer, is_last ? last_ : known);
    last_ = found;
    std::erase_if(leases_, [&](const auto& one) { return one.second.until < asked; });
    leases_[broker] = {found, asked + rules_lease};
    return found;
  }

private:
  struct lease {
    shared_rules rules;
    time_point until;
    bool is_renewing = false;
  };

  shared_rules last_;
  std::map<std::string, lease> leases_;
};

} // namespace cafmq::gateway
