#pragma once

#include <caf/actor.hpp>
#include <caf/message_view.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "messages/connector.hpp"
#include "messages/errors.hpp"
#include "runtime/testing/simulation/deterministic_system.hpp"

namespace cafmq::simulation {

/// What one process says to another takes its time, and may wait for a cable. Both directions of a
/// pair have a state of their own.
struct link_state {
  std::chrono::microseconds latency{100};
  bool is_cut = false;  ///< what is said waits until the link is healed
  int lost_percent = 0; ///< of packets; TCP sends them again after `repetition_delay`
  bool forgets = false; ///< harsher than TCP: what is said is lost, and nobody is told
};

inline constexpr std::chrono::milliseconds repetition_delay{200};

/// The connections between the processes of a simulated cluster. An actor of another process is
/// known by a stand-in, through which requests, answers and notices travel, in the order in which
/// they were said. It dies with the actor behind it, and with the connection.
///
/// A connection ends with one of its processes, and when one side has heard nothing of the other
/// for `silence_max` (CAF's heartbeats see to that in a real node).
class simulated_network {
public:
  simulated_network(deterministic_system& system, random_source random);
  ~simulated_network();
  simulated_network(const simulated_network&) = delete;

  link_state usual; ///< of links that nobody has changed
  std::chrono::milliseconds silence_max{120'000};
  std::chrono::milliseconds connect_limit{3'000};
  /// Called with everything that leaves a process for another one, before it does.
  std::function<void(process_number from, process_number to, const caf::message&)> watch;
  /// Letters for which this is true are lost, and nobody is told; null: none.
  std::function<bool(process_number from, process_number to, const caf::message&)> loses;

  /// What listens at an address; the last one counts.
  void publish(const std::string& address, process_number process, const caf::actor& who);
  /// The connector of a process. Spawn it inside of that process.
  connector_handle spawn_connector(process_number process);

  void change(process_number from, process_number to, const std::function<void(link_state&)>& how);
  /// Whether either direction between two processes is cut.
  bool is_cut(process_number x, process_number y) const;
  /// Ends the connection between two processes. Both learn it at once, also over a cut link.
  void reset(process_number x, process_number y);
  /// How the others learn of the end of a process.
  enum class farewell {
    closed, ///< its system closes its connections
    silent, ///< its machine is gone: they hear nothing, until it runs again or `silence_max`
  };
  void end_process(process_number process, farewell how);
  /// A process that was frozen, or whose machine was gone, runs (again).
  void wake_process(process_number process);
  void freeze_process(process_number process);

private:
  class inside;
  class stand_in;
  std::shared_ptr<inside> inside_;
};

} // namespace cafmq::simulation
