#pragma once

#include <caf/error.hpp>
#include <chrono>
#include <cstddef>
#include <map>
#include <vector>

#include "messages/ids.hpp"

namespace cafmq {

/// One call for messages: whom to ask next. First each broker whether it has some, one after
/// another, so that nobody gives more than is wanted; then all of them, to wait for the next one.
class receive_course {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct source {
    broker_name broker;
    topic_name topic;

    bool operator==(const source&) const = default;
  };
  struct question {
    source to;
    std::chrono::milliseconds suspend{0};
  };

  /// It ends with nothing at `until`.
  explicit receive_course(time_point until) : until_(until) {}

  /// Waits for the open requests of an earlier call. A second request to such a source would get
  /// the messages behind those of the first, and so change their order.
  void adopt(std::vector<source> open, time_point now);

  /// What to ask now. `sources`: all that are there, the next in turn first.
  std::vector<question> next(const std::vector<source>& sources, time_point now);
  /// A question brought nothing.
  void came_empty(const source& from);
  /// The same, from a topic that the program has not subscribed to. The errors of the others stand.
  void withdraw(const source& from) { std::erase(open_, from); }
  /// It brought an error: the broker rests for a moment.
  void failed(const source& from, caf::error why, time_point now);
  /// Another connection serves this broker name now, so the responses of the former one are void.
  void reconnected(const broker_name& broker);

  /// Questions that nobody has answered yet.
  const std::vector<source>& open() const { return open_; }
  /// Its time is over, and everybody was asked.
  bool is_over(time_point now) const;
  /// Why there is nothing, when no broker has said that it has none.
  caf::error problem() const;

private:
  time_point until_;
  bool is_first_round_ = true; ///< each is asked without waiting
  std::vector<source> asked_;  ///< in this round
  std::vector<source> open_;
  time_point patient_until_{}; ///< with those that were asked
  time_point rests_until_{};
  bool has_heard_ = false; ///< that some broker has none
  std::map<broker_name, caf::error> problems_;
};

} // namespace cafmq
