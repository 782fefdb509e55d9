#pragma once

#include <array>
#include <cstdint>

namespace cafmq {

/// The ways in which a cluster can be unhealthy.
enum class health_state : std::uint8_t {
  no_broker,
  broker_missing,
  unresponsive,
  no_master,
  replica_conflict, ///< a replica needs a decision
  controller_down,  ///< or the controllers have no leader
  sends_refused,    ///< by the store of a master
  closed,           ///< by brokerPermission
  controller_problem,
  draining,
  too_few_replicas,
  disagreement,
  backup_overdue,
  tier_problem,
  store_problem, ///< also any problem of a store whose type is unknown
  messages_stalled,
  messages_dropped,
  disk_filling,
  file_limit,
  clock_skew,
  certificate_expiring,
  group_problem,
  dead_letters,
  name_server_down,
  name_server_cut_off, ///< it cannot reach a master that serves
  standby_behind,      ///< a learner lags, or is missing
  disk_full,           ///< above diskSpaceWarningLevelRatio
  other,               ///< a note, or a finding about one machine or connection
};

/// Whether a part of the cluster does not serve, although nobody has asked for that.
constexpr bool is_outage(health_state state) { return state <= health_state::sends_refused; }

struct health_state_names {
  const char* label; ///< in the metric cafmq_unhealthy
  const char* alert; ///< in config/monitoring/alerts.yml
};

/// By `health_state`.
inline constexpr auto health_states = std::to_array<health_state_names>({
  {"no_broker", "CafmqNoBroker"},
  {"broker_missing", "CafmqBrokerMissing"},
  {"unresponsive", "CafmqBrokerHangs"},
  {"no_master", "CafmqNoMaster"},
  {"replica_conflict", "CafmqReplicaConflict"},
  {"controller_down", "CafmqControllerDown"},
  {"sends_refused", "CafmqRefusesMessages"},
  {"closed", "CafmqBrokerClosed"},
  {"controller_problem", "CafmqControllerProblem"},
  {"draining", "CafmqDraining"},
  {"too_few_replicas", "CafmqTooFewReplicas"},
  {"disagreement", "CafmqBrokersDisagree"},
  {"backup_overdue", "CafmqBackupOverdue"},
  {"tier_problem", "CafmqTierFailing"},
  {"store_problem", "CafmqStoreDamaged"},
  {"messages_stalled", "CafmqMessagesStalled"},
  {"messages_dropped", "CafmqMessagesDropped"},
  {"disk_filling", "CafmqDiskFilling"},
  {"file_limit", "CafmqFilesRunOut"},
  {"clock_skew", "CafmqClockSkew"},
  {"certificate_expiring", "CafmqCertificateExpiring"},
  {"group_problem", "CafmqGroupStuck"},
  {"dead_letters", "CafmqDeadLetters"},
  {"name_server_down", "CafmqNameServerDown"},
  {"name_server_cut_off", "CafmqNameServerCutOff"},
  {"standby_behind", "CafmqStandbyBehind"},
  {"disk_full", "CafmqDiskFull"},
});
static_assert(health_states.size() == static_cast<std::size_t>(health_state::other));

constexpr const char* label_of(health_state state) {
  return state == health_state::other ? "other"
                                      : health_states[static_cast<std::size_t>(state)].label;
}

} // namespace cafmq
