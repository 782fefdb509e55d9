#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// A broker's part of a group's rate limit: what the others leave, and at least an equal share.
double rate_share(std::int64_t limit, std::vector<std::int64_t> demands);

/// A token bucket, and the requests that wait for it. Topics take turns, and so do the sources of a
/// topic. A source keeps its place when its request times out and is repeated.
///
/// The bucket holds the tokens of one second. A consumer that stays away between its batches can
/// save up for a whole batch, so it is not slowed down while it is below the limit.
class rate_limiter {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using ticket = std::uint64_t;

  struct request {
    topic_name topic;
    std::string source; ///< the queue of a pull, or the client of a pop
    std::int32_t count_max = 1;
    time_point deadline{};
  };
  struct admission {
    ticket id = 0;
    std::int32_t count = 0; ///< 0: its time is over
  };

  /// Pre: it is above 0. Call it before all others.
  void set_rate(double per_second, time_point now);

  void add(ticket id, request wanted, time_point now);
  /// Takes out a request that may read now, or that has waited long enough. Call `settle` for each
  /// one that may read.
  std::optional<admission> next(time_point now);
  /// Returns the tokens that a read has not used.
  void settle(std::int32_t admitted, std::int32_t delivered, time_point now);
  /// When `next` has to be called again, unless `settle` comes first. Nothing: nobody waits.
  std::optional<time_point> next_event(time_point now) const;
  std::vector<ticket> take_all();
  std::size_t size() const { return requests_.size(); }

  /// A request begins (1) or ends (-1) to wait for messages. Its consumer saves nothing meanwhile.
  void count_long_polls(std::int32_t change, time_point now);
  /// Forgets the turns of sources that were not served lately. Call it every few seconds.
  void forget_old(time_point now);

private:
  /// Who was served longest ago comes first. Never is 0.
  struct turn {
    std::uint64_t number = 0;
    time_point used{};
  };
  struct topic_line {
    turn last;
    std::map<std::string, turn> sources;
    std::set<std::pair<std::uint64_t, ticket>> waiting;
  };
  struct entry {
    request wanted;
    std::uint64_t turn = 0;
  };

  void refill(time_point now);
  /// Pre: somebody waits.
  ticket first() const;
  /// The tokens for which a request waits.
  double least_for(const request& wanted) const;
  request take(ticket id);

  double rate_ = 0, tokens_ = 0;
  std::int32_t largest_batch_ = 0;
  std::int32_t reading_ = 0, long_polls_ = 0;
  time_point filled_{}, last_admission_{};
  std::uint64_t turns_ = 0;
  std::map<ticket, entry> requests_;
  std::map<topic_name, topic_line> topics_;
  std::set<std::pair<time_point, ticket>> deadlines_;
};

} // namespace cafmq
