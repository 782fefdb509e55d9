#pragma once

#include <cassert>
#include <cstddef>
#include <map>

namespace cafmq::gateway {

/// The Java client sends a key query once for each broker of the topic's route, names none of them,
/// and joins the results. A proxy therefore passes equal queries to those brokers in turn.
class key_query_turns {
public:
  /// The index of the broker for the query with this hash. Pre: `brokers > 0`.
  std::size_t next(std::size_t query, std::size_t brokers) {
    assert(brokers > 0);
    if (turns_.size() >= queries_max && !turns_.contains(query)) turns_.erase(turns_.begin());
    const auto turn = turns_[query]++ % brokers;
    if (turn + 1 == brokers) turns_.erase(query);
    return turn;
  }

private:
  static constexpr std::size_t queries_max = 256;

  std::map<std::size_t, std::size_t> turns_; ///< of queries that have not reached all brokers
};

} // namespace cafmq::gateway
