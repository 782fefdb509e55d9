#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "messages/client.hpp"
#include "messages/client_events.hpp"

namespace cafmq {

/// Notices when no broker of a topic can be reached, and when that is over. Topics that share their
/// fate share an event, and a short interruption has none.
class outage_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// How long a topic has to be out of reach before it is worth a word.
  static constexpr std::chrono::milliseconds patience{1'000};
  /// From a topic's return to the event: other topics follow, and consumers learn how much waits.
  static constexpr std::chrono::milliseconds return_time{500};

  outage_watch(client_role role, std::string group) : role_(role), group_(std::move(group)) {}

  /// The queues and links of a topic that is needed.
  void show(const topic_view& view, time_point now);
  /// Messages that wait for a queue of a topic that is just returning. The first word about a queue
  /// counts.
  void add_waiting(const message_queue& at, std::int64_t messages);
  /// Whether `add_waiting` is of use now.
  bool is_returning() const { return returning_; }

  /// What is to be told by now.
  std::vector<client_event> tick(time_point now);
  /// When `tick` is wanted at the latest; `time_point::max()`: never.
  time_point next_tick() const { return next_tick_; }

private:
  enum class state : std::uint8_t {
    missing,   ///< cannot be reached, for less than `patience`
    told,      ///< cannot be reached, and the program knows
    returning, ///< can be reached again, which the program does not know
  };
  struct outage {
    state now = state::missing;
    time_point since{};
    time_point back{};
    std::string reason;
  };

  void begin(const topic_view& view, time_point now);
  void end(const topic_name& topic, time_point now);
  client_event tell_missing();
  client_event tell_returned();
  void plan();

  client_role role_;
  std::string group_;
  std::map<topic_name, outage> outages_;
  bool returning_ = false;
  std::map<message_queue, std::int64_t> waiting_; ///< messages
  time_point next_tick_ = time_point::max();
};

} // namespace cafmq
