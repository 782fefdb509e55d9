#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "actors/broker/shared/peer_sync.hpp"
#include "messages/ids.hpp"

namespace cafmq {

/// Where this broker was when a round of comparisons began.
struct sync_mark {
  wall_time_ms time = 0;
  log_position log_end{};
};

/// Tracks, for one term as the master, up to when it has what each other broker knows.
class sync_marks {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// How long nothing expires at a new master while another broker does not respond.
  static constexpr std::chrono::minutes patience{10};

  sync_marks() = default;
  /// `begin`: a moment at which it was not the master yet.
  sync_marks(sync_mark begin, time_point now) : listed_at_(begin), pending_until_(now + patience) {}

  /// The other broker names of the cluster, each with how long it is missing; 0 if it is not.
  void set_names(const std::map<broker_name, std::chrono::milliseconds>& names, sync_mark round);
  /// It has no name servers, so no other broker can appear.
  void set_alone();
  /// This broker has applied what these had in that round.
  void complete(const std::set<broker_name>& responded, sync_mark round);

  peer_sync status(time_point now) const;
  /// A sentence if a silent broker or name server keeps consumed messages from expiring, else
  /// empty.
  std::string problem(wall_time_ms time, std::chrono::milliseconds consumed_time,
                      time_point now) const;

private:
  struct other_broker {
    sync_mark known;
    wall_time_ms known_at_least = 0; ///< also if it was missing before this term
    bool has_responded = false;
    bool is_silent = false;
  };

  std::map<broker_name, other_broker> others_;
  sync_mark listed_at_; ///< the last round in which a name server listed the cluster
  bool has_names_ = false;
  bool is_alone_ = false;
  bool has_compared_ = false; ///< with all, once
  time_point pending_until_{};
};

} // namespace cafmq
