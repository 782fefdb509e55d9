#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "messages/replica_state.hpp"

namespace cafmq {

/// Lower is better. All faults that stop sends are equal.
int severity_of(replica_fault fault);

/// Whether `other` is reached by more name servers, and by at least twice as many. Clients then
/// fail at `one`, because too few name servers may be left to tell the others that they are cut
/// off.
bool is_outreached(const replica_condition& one, const replica_condition& other);

/// D31: the replicas that would do the job better than `master`, by what the `running` ones have
/// reported. A handover strictly improves something, so equally faulty replicas never take turns.
/// Whether they have all acknowledged records is not considered here.
std::vector<std::int64_t> better_masters(std::int64_t master,
                                         const std::map<std::int64_t, replica_condition>& running);

} // namespace cafmq
