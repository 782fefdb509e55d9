#include "actors/controller/handover_rule.hpp"

#include <algorithm>

#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

bool can_store(replica_fault fault) {
  return fault != replica_fault::disk_refuses && fault != replica_fault::stalled_disk;
}

bool reaches_quorum(std::int64_t id, const std::map<std::int64_t, replica_condition>& running) {
  const auto& own = running.at(id);
  const auto slaves = std::ranges::count_if(running, [&](const auto& other) {
    return other.first != id && can_store(other.second.fault)
           && std::ranges::count(own.reachable, other.first) > 0;
  });
  return 1 + slaves >= own.replicas_min;
}

} // namespace

int severity_of(replica_fault fault) {
  switch (fault) {
    case replica_fault::none: return 0;
    case replica_fault::slow_disk: return 1;
    case replica_fault::unreachable: return 2;
    default: return 3;
  }
}

bool is_outreached(const replica_condition& one, const replica_condition& other) {
  return other.name_servers > one.name_servers && other.name_servers >= 2 * one.name_servers;
}

std::vector<std::int64_t> better_masters(std::int64_t master,
                                         const std::map<std::int64_t, replica_condition>& running) {
  const auto fault = running.at(master).fault;
  // Slaves that it reaches are catching up, or would not follow another master either. A master
  // that does not hear the controllers probes nobody.
  if (fault == replica_fault::no_quorum && !running.at(master).reachable.empty()
      && reaches_quorum(master, running))
    return {};
  if (planted(bug::keep_faulty_master)) return {};
  std::vector<std::int64_t> result;
  for (const auto& [id, one] : running)
    if (severity_of(one.fault) < severity_of(fault) && reaches_quorum(id, running)
        && (fault != replica_fault::unreachable || is_outreached(running.at(master), one)))
      result.push_back(id);
  return result;
}

} // namespace cafmq
