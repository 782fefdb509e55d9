#pragma once

#include <string_view>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// A time in which a process could not be heard, though it lived: it was frozen, or its links did
/// not work.
struct outage {
  std::string process; ///< empty: all
  story_time from;
  story_time to;
  bool is_freeze = false;
  story_time latency{0};     ///< of a delayed link: its bytes arrive so much later, also after `to`
  bool is_to_client = false; ///< the other end of the link is a client
  bool is_link = false;
};

/// Whether a process is a user's program: neither a node or a site, nor one of the clients.
bool is_program(const story& of, const std::string& process);

/// All outages of a run, by their beginning. What lasts until the story ends is healed then.
std::vector<outage> outages_of(const story& of, const chronicle& run);

/// The times in which a broker could not write: it was frozen, or its disk was full.
std::vector<outage> stalls_of(const story& of, const chronicle& run);

/// The times in which a process did not run, or could not be heard, by their beginning.
std::vector<outage> absences_of(const story& of, const chronicle& run);

/// Whether a process did not run, or could not be heard, for so long without a break.
bool was_away(std::string_view process, story_time for_so_long, const story& of,
              const chronicle& run);

} // namespace cafmq::scenario
