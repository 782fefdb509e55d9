#include "actors/controller/handover_rule.hpp"

#include <algorithm>

#include "config/planted_bug.hpp"

namespace cafmq {

namespace {

bool can_store(replica_fault fault) {
  return fault != replica_fault::disk_refuses && fault != replica_fault::stalled_disk;
}

/// Slaves dial their master, so it counts who reaches `id`, not whom `id` reaches.
bool has_quorum(std::int64_t id, const std::map<std::int64_t, replica_condition>& running) {
  const auto slaves = std::ranges::count_if(running, [&](const auto& other) {
    return other.first != id && can_store(other.second.fault)
           && std::ranges::count(other.second.reachable, id) > 0;
  });
  return 1 + slaves >= running.at(id).replicas_min;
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
  // Slaves that reach it are catching up, or would not follow another master either. A master
  // that does not hear the controllers probes nobody.
  if (fault == replica_fault::no_quorum && !running.at(master).reachable.empty()
      && has_quorum(master, running))
    return {};
  if (planted(bug::keep_faulty_master)) return {};
  std::vector<std::int64_t> result;
  for (const auto& [id, one] : running)
    if (severity_of(one.fault) < severity_of(fault) && has_quorum(id, running)
        && (fault != replica_fault::unreachable || is_outreached(running.at(master), one)))
      result.push_back(id);
  return result;
}

} // namespace cafmq
