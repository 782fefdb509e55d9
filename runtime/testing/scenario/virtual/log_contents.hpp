#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

/// Position, store time and message.
using record_key = std::tuple<std::int64_t, wall_time_ms, std::string>;

/// The records on the simulated disks of one or several replicas. Equal records are one.
struct log_contents {
  std::map<record_key, audit_entry> records{};
  std::set<std::int64_t> retained{}; ///< positions of those that outlived their segment
  std::int64_t begin = 0;            ///< of the log that retention has shortened most
  std::int64_t end = 0;              ///< of the longest log
  std::int64_t last_position = -1;   ///< of the last valid record, also behind a gap
};

enum class reading : std::uint8_t {
  everything,
  up_to_a_gap, ///< recovery may truncate a log at its first invalid bytes
};

/// All processes with the broker name of `process`; none if it is not a broker.
std::vector<std::string> replicas_of(const story& of, const std::string& process);

log_contents contents_of(simulation::simulated_cluster& cluster, const story& of,
                         const std::vector<std::string>& replicas,
                         reading how = reading::everything);

/// The records in the folder `truncated`.
log_contents set_aside_on(store_directory& disk, const std::string& broker);

/// Unrelated logs have their own positions, so what one has expired says nothing of the other.
bool are_related(simulation::simulated_cluster& cluster, const std::vector<std::string>& replicas);

/// Records that another replica has already expired are not missed.
std::vector<record_key> missing_records(const log_contents& before, const log_contents& after);

} // namespace cafmq::scenario
