#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// A run as it can be drawn: a lane for each process and group, with few enough numbers for any
/// length of run. Counts are gathered in slices of time, finer ones while the story plays than
/// while it heals.
struct run_lanes {
  /// `count` slices of one width.
  struct slices {
    story_time begin{0};
    story_time width{1};
    std::int64_t count = 0;
  };
  enum class kind : std::uint8_t {
    name_server,
    broker,
    sender,
    member,
    group,
    controller,
    program
  };
  enum class life : std::uint8_t { absent, starting, running, frozen, stopped, dead };
  struct change {
    story_time at{0};
    life now = life::running;
  };
  struct lane {
    std::string name;
    kind is = kind::broker;
    std::string about{};         ///< `sends to orders`
    std::vector<change> lives{}; ///< by time, from 0 on; none for groups
    /// A number for each slice: messages sent by a sender, acknowledged by a broker or to a sender,
    /// consumed by a member; of a group the most that waited for it.
    std::vector<std::int64_t> sent{}, acknowledged{}, consumed{}, lag{};
    std::vector<std::pair<story_time, story_time>> master{}; ///< when a replica was the master
  };
  /// A fault that lasts, of a link or a disk.
  struct lasting_fault {
    std::string of;   ///< `shop - broker-a`
    std::string what; ///< `cut`
    std::vector<std::string> who{};
    story_time begin{0}, end{0};
  };
  struct totals {
    std::int64_t sent = 0, acknowledged = 0, refused = 0, in_doubt = 0, consumed = 0, lag_max = 0;
  };

  story_time ended{0}; ///< the story; healing follows
  story_time end{0};   ///< of the last slice
  std::array<slices, 2> time{};
  std::vector<lane> lanes{};
  std::vector<lasting_fault> faults{};
  /// Of a broker name: from the last sign of its old master until the new one leads.
  std::vector<lasting_fault> elections{};
  totals sum{};
};

/// `numbers_max`: how many numbers all lanes together have, about. Most are 0.
run_lanes lanes_of(const story& what, const chronicle& run, std::int64_t numbers_max = 300'000);

} // namespace cafmq::scenario
