#pragma once

#include <cstdint>
#include <functional>

#include "runtime/testing/scenario/play.hpp"

namespace cafmq::scenario {

/// A random cluster with random clients and faults; one seed, one story.
story invent(std::uint64_t seed);

/// Which generator a seed uses.
enum class family : std::uint8_t {
  by_seed,       ///< short below `mixed_seeds_from`; from there on three of seven are long-running
  short_running, ///< `invent`: seconds, with faults at exact moments
  long_running,  ///< `invent_long`: weeks, with retention and operator steps
  strict,        ///< `losses` without the settings and steps that ask for one
  losses,        ///< both kinds and `liveness`, on three replicas; one at a time is faulty
  grpc,          ///< `invent_grpc`: gRPC clients and remoting pops, with message groups
  lanes,         ///< `invent_lanes`: the same with lanes, and also with push consumers
  liveness,      ///< `invent_liveness`: strict ones in which a fault stays, and service must go on
  planned,       ///< `invent_planned`: switchovers and rollouts, which no client may notice
  crossings,     ///< `invent_crossing`: strict ones with any features of the read path together
  sites,         ///< `invent_sites`: a standby site is promoted as planned, and nothing is lost
  site_losses,   ///< the same with forced moves, and with settings and steps that ask for a loss
  truncations,   ///< `invent_truncation`: a failover undoes a change, and its master returns
  durability,    ///< `invent_durability`: all machines lose power, or one returns damaged
  repeats,       ///< `invent_repeats`: responses are lost, and outboxes send their keys again
};
inline constexpr std::uint64_t mixed_seeds_from = 1'000'000'000'000'000;
story invent(std::uint64_t seed, family of);

/// Makes a story that fails smaller for as long as `fails` says that it still does: fewer steps,
/// clients, brokers, topics and messages, and less time. Calls it `tries_max` times at most.
story shrink(story failing, const std::function<bool(const story&)>& fails, int tries_max = 500);

} // namespace cafmq::scenario
