#include "runtime/metrics/metrics_text.hpp"

#include <algorithm>
#include <cctype>
#include <limits>
#include <map>
#include <prometheus/text_serializer.h>
#include <span>
#include <utility>

#include "actors/rules/name_rules.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/rules/store_findings.hpp"
#include "config/version.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/names.hpp"
#include "runtime/admin/reports/checkup.hpp"

namespace cafmq::web {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricType;
using labels = std::vector<ClientMetric::Label>;

constexpr double ms_a_second = 1'000;
constexpr double us_a_second = 1e6;

/// Families in the order in which they are first named.
class family_list {
public:
  explicit family_list(labels shared) : shared_(std::move(shared)) {}

  void count(const char* name, const char* help, double value, labels own = {}) {
    add(name, help, MetricType::Counter, std::move(own)).counter.value = value;
  }
  void gauge(const char* name, const char* help, double value, labels own = {}) {
    add(name, help, MetricType::Gauge, std::move(own)).gauge.value = value;
  }

  /// `counts` has one more than `limits`. Limits and sum are divided by `unit`.
  struct classes {
    std::span<const std::int64_t> limits;
    std::span<const std::int64_t> counts;
    std::int64_t sum = 0;
    double unit = 1;
  };
  void histogram(const char* name, const char* help, const classes& what, labels own = {}) {
    auto& shown = add(name, help, MetricType::Histogram, std::move(own)).histogram;
    shown.sample_sum = static_cast<double>(what.sum) / what.unit;
    for (std::size_t i = 0; i < what.counts.size(); ++i) {
      shown.sample_count += static_cast<std::uint64_t>(what.counts[i]);
      shown.bucket.push_back(
        {shown.sample_count, i < what.limits.size()
                               ? static_cast<double>(what.limits[i]) / what.unit
                               : std::numeric_limits<double>::infinity()});
    }
  }

  std::string text() const { return prometheus::TextSerializer{}.Serialize(families_); }

private:
  ClientMetric& add(const char* name, const char* help, MetricType type, labels own) {
    const auto [known, is_new] = places_.try_emplace(name, families_.size());
    if (is_new) families_.push_back({name, help, type, {}});
    auto& metric = families_[known->second].metric.emplace_back();
    metric.label = shared_;
    std::ranges::move(own, std::back_inserter(metric.label));
    return metric;
  }

  labels shared_;
  std::vector<prometheus::MetricFamily> families_;
  std::map<std::string_view, std::size_t> places_; ///< in `families_`
};

std::string flag(bool value) { return value ? "true" : "false"; }

/// In milliseconds; 0 when the time is not known.
double age_of(wall_time_ms since, wall_time_ms now) {
  return since == 0 ? 0 : static_cast<double>(std::max<wall_time_ms>(now - since, 0));
}

labels group_labels(const std::string& group) {
  return {{"consumer_group", group}, {"is_system", flag(is_tools_group({group}))}};
}

/// RocketMQ tells its own disk from tiered storage by these.
labels store_labels() { return {{"storage_type", "local"}, {"storage_medium", "disk"}}; }

/// The labels of topics and groups on a broker.
struct name_labels {
  cluster_name cluster;
  broker_name broker;

  labels of(const topic_name& topic) const {
    const bool is_system = is_system_topic(topic, cluster, broker) && !is_retry_topic(topic)
                           && !is_dead_letter_topic(topic);
    return {{"topic", topic.value}, {"is_system", flag(is_system)}};
  }
  labels of(const topic_name& topic, message_type type) const;
  labels of(const topic_name& topic, const group_name& group) const;
};

labels name_labels::of(const topic_name& topic, message_type type) const {
  std::string name{name_of(type)};
  std::ranges::transform(name, name.begin(),
                         [](unsigned char letter) { return std::tolower(letter); });
  auto result = of(topic);
  result.push_back({"message_type", std::move(name)});
  return result;
}

labels name_labels::of(const topic_name& topic, const group_name& group) const {
  auto result = of(topic);
  result.push_back({"consumer_group", group.value});
  result.push_back({"is_retry", flag(is_retry_topic(topic))});
  return result;
}

void add_traffic(family_list& to, const broker_traffic& traffic, const name_labels& names) {
  for (const auto& [topic, group, messages, bytes, type, sizes] : traffic.topics) {
    const auto count = static_cast<double>(messages), size = static_cast<double>(bytes);
    if (group.value.empty()) {
      to.count("rocketmq_messages_in_total", "Messages that were stored", count,
               names.of(topic, type));
      to.count("rocketmq_throughput_in_total", "Bytes of messages that were stored", size,
               names.of(topic, type));
      to.histogram("rocketmq_message_size", "Bytes of each message that was stored",
                   {message_size_limits, sizes, bytes}, names.of(topic, type));
      if (type == message_type::transaction && is_open_to_clients(topic))
        to.count("rocketmq_commit_messages_total", "Transactions that were committed", count,
                 names.of(topic));
    } else {
      to.count("rocketmq_messages_out_total", "Messages that were delivered to consumers", count,
               names.of(topic, group));
      to.count("rocketmq_throughput_out_total",
               "Bytes of messages that were delivered to consumers", size, names.of(topic, group));
    }
  }
  for (const auto& [topic, count] : traffic.rolled_back)
    to.count("rocketmq_rollback_messages_total", "Transactions that were rolled back",
             static_cast<double>(count), names.of(topic));
  for (const auto& [kind, counts] :
       {std::pair{"retry", &traffic.retries}, std::pair{"key", &traffic.repeated_keys}})
    for (const auto& [topic, count] : *counts) {
      auto with_kind = names.of(topic);
      with_kind.push_back({"kind", kind});
      to.count("cafmq_repeated_messages_total",
               "Messages that were not stored again, because they were a retry or had a known key",
               static_cast<double>(count), std::move(with_kind));
    }
}

void add_usage(family_list& to, const std::map<topic_name, topic_usage>& topics,
               const name_labels& names) {
  for (const auto& [topic, usage] : topics) {
    if (usage.bytes >= 0)
      to.gauge("cafmq_topic_size_bytes",
               "Readable and pending messages of a topic on this replica's disk",
               static_cast<double>(usage.bytes), names.of(topic));
    if (usage.limit_bytes == 0) continue;
    auto with_policy = names.of(topic);
    with_policy.push_back({"policy", usage.expires_oldest ? "expire" : "refuse"});
    to.gauge("cafmq_topic_size_limit_bytes", "The size limit of a topic that has one",
             static_cast<double>(usage.limit_bytes), std::move(with_policy));
    if (usage.unconsumed_bytes >= 0)
      to.gauge("cafmq_topic_unconsumed_bytes",
               "Messages of a topic with a size limit that some group has not consumed",
               static_cast<double>(usage.unconsumed_bytes), names.of(topic));
  }
}

/// Each group begins with 0: Prometheus sees no increase in a counter that begins with 1.
void add_dead_letters(family_list& to, const broker_figures& broker) {
  std::map<std::string, std::int64_t> given_up; // by group
  for (const auto& group : broker.groups)
    if (group.consumers) given_up[group.group.value] = 0;
  for (const auto& one : broker.traffic.topics)
    if (one.group.value.empty() && is_dead_letter_topic(one.topic))
      given_up[one.topic.value.substr(dead_letter_topic_prefix.size())] += one.messages;
  for (const auto& [group, count] : given_up)
    to.count("rocketmq_send_to_dlq_messages_total",
             "Messages that were moved to a dead-letter topic", static_cast<double>(count),
             group_labels(group));
}

void add_lag(family_list& to, const topic_lag& lag, const labels& whose, wall_time_ms now) {
  to.gauge("rocketmq_consumer_lag_messages", "Messages that a group has not consumed yet",
           static_cast<double>(lag.messages), whose);
  if (lag.messages == 0 || lag.waiting_since != 0) // an unknown age is not 0
    to.gauge("rocketmq_consumer_lag_latency_milliseconds",
             "Age of the oldest message that a group has not consumed yet",
             age_of(lag.waiting_since, now), whose);
  to.gauge("rocketmq_consumer_inflight_messages",
           "Messages that were delivered to consumers, and are not committed yet",
           static_cast<double>(lag.messages - lag.ready), whose);
  to.gauge("rocketmq_consumer_ready_messages", "Messages that were not delivered to a consumer yet",
           static_cast<double>(lag.ready), whose);
  if (lag.ready == 0 || lag.ready_since != 0)
    to.gauge("rocketmq_consumer_queueing_latency_milliseconds",
             "Age of the oldest message that was not delivered to a consumer yet",
             age_of(lag.ready_since, now), whose);
}

void add_lanes(family_list& to, const std::vector<lane_status>& groups) {
  for (const auto& one : groups) {
    const labels name{{"consumer_group", one.group.value}, {"parent_group", one.parent.value}};
    to.count("cafmq_lane_messages_total", "Messages that a lane or its parent has received",
             static_cast<double>(one.delivered.total), name);
    to.count("cafmq_lane_failures_total",
             "Retries, redeliveries and dead letters of a lane or its parent",
             static_cast<double>(one.failed.total), name);
    to.gauge("cafmq_lane_lag_messages", "Unfinished messages of a lane or its parent",
             static_cast<double>(one.lag), name);
    if (one.state != lane_state::parent)
      to.gauge("cafmq_lane_percent", "Share of the keys that a lane gets; 0 unless it is open",
               one.state == lane_state::open ? one.percent : 0, name);
  }
}

void add_groups(family_list& to, const broker_figures& broker, const name_labels& names,
                wall_time_ms now) {
  double producers = 0;
  for (const auto& group : broker.groups) {
    if (!group.consumers) {
      producers += group.members;
      continue;
    }
    const labels name{{"consumer_group", group.group.value}};
    if (group.model == message_model::clustering) {
      const auto accuracy = details_of(broker.details, group).accuracy;
      to.gauge("cafmq_consumer_lag_accuracy", "0: the lag is exact, 1: estimated, 2: unknown",
               static_cast<int>(accuracy), name);
      if (accuracy == lag_accuracy::unknown) continue;
    }
    to.gauge("rocketmq_consumer_connections", "Members of a consumer group", group.members,
             group_labels(group.group.value));
    to.gauge("cafmq_consumer_stuck_queues",
             "Queues with waiting messages of which none was finished for a minute",
             group.stuck_queues, name);
    to.gauge("cafmq_consumer_subscription_sets",
             "Above 1: members of the group subscribe to different messages, so some can wait",
             group.subscription_sets, name);
    for (const auto& lag : group.topics)
      add_lag(to, lag, names.of(lag.topic, group.group), now);
  }
  to.gauge("cafmq_consumer_lag_age_seconds", "Age of the oldest lag in this scrape",
           static_cast<double>(broker.lag_age.count()) / ms_a_second);
  to.gauge("rocketmq_producer_connections", "Members of producer groups", producers);
}

void add_replication(family_list& to, const replication_status& how) {
  to.gauge("cafmq_broker_is_master", "1: this replica is the master",
           how.duty == broker_duty::leading || how.duty == broker_duty::pausing);
  if (how.behind_bytes > 0 || !how.master.empty())
    to.gauge("cafmq_replication_behind_bytes",
             "Bytes of its master's log that a slave has not replicated yet",
             static_cast<double>(how.behind_bytes));
  for (const auto& copy : how.copies) {
    const labels slave{{"slave", std::to_string(copy.member)}, {"address", copy.address}};
    to.gauge("cafmq_slave_behind_bytes", "Replication lag of a slave, as its master sees it",
             static_cast<double>(copy.behind_bytes), slave);
    to.gauge("cafmq_slave_in_sync", "1: the slave has every acknowledged message", copy.is_in_sync,
             slave);
  }
}

void add_learners(family_list& to, const std::vector<site_replica>& learners) {
  for (const auto& one : learners) {
    const labels learner{{"learner", std::to_string(one.member)}, {"address", one.address}};
    const auto lag = lag_ms_of(one);
    to.gauge("cafmq_learner_lag_seconds",
             "Time by which a learner is behind the confirmed log; +Inf: it has no copy",
             lag < 0 ? std::numeric_limits<double>::infinity()
                     : static_cast<double>(lag) / ms_a_second,
             learner);
    if (one.lag_bytes >= 0)
      to.gauge("cafmq_learner_lag_bytes", "Bytes of its master's log that a learner lacks",
               static_cast<double>(one.lag_bytes), learner);
  }
}

void add_status(family_list& to, const broker_status& status, wall_time_ms now) {
  to.gauge("rocketmq_topic_number", "Topics", status.topics);
  to.gauge("rocketmq_consumer_group_number", "Groups", status.groups);
  to.gauge("rocketmq_half_messages", "Open transactions", static_cast<double>(status.transactions));
  to.gauge("rocketmq_timing_messages", "Messages that are waiting for their delivery time",
           static_cast<double>(status.scheduled), store_labels());
  to.gauge("cafmq_uptime_seconds", "Time since the broker started",
           static_cast<double>(now - status.started_at) / ms_a_second);
}

/// Every kind begins with 0, so that Prometheus sees the first increase.
void add_alerts(family_list& to, const store_status& store) {
  constexpr std::array names{"overdue_timers",        "overdue_delays", "unread_retries",
                             "expiring_dead_letters", "truncated",      "expired_unread",
                             "expired_dead_letters",  "damaged",        "undeliverable"};
  const auto stalled = [&](bool is_stalled, labels own) {
    to.gauge("cafmq_stalled", "1: messages wait too long or are about to expire", is_stalled,
             std::move(own));
  };
  static_assert(names.size() == store_alert::undeliverable + 1);
  for (std::size_t kind = 0; kind < names.size(); ++kind) {
    const auto found =
      std::ranges::find(store.alerts, static_cast<store_alert::type>(kind), &store_alert::kind);
    const bool is_there = found != store.alerts.end();
    if (kind < store_alert::expired_unread)
      stalled(is_there, {{"kind", names[kind]}});
    else
      to.count("cafmq_dropped_messages_total", "Messages that were deleted without being consumed",
               is_there ? static_cast<double>(found->messages) : 0, {{"reason", names[kind]}});
  }
  for (const auto& one : store.alerts)
    if (one.kind == store_alert::old_unread || one.kind == store_alert::full_topic)
      stalled(true, {{"kind", one.kind == store_alert::old_unread ? "old_unread" : "full_topic"},
                     {"topic", one.topic.value},
                     {"group", one.group.value}});
  to.gauge("cafmq_retained_bytes",
           "Pending and unread messages that were copied out of expired segments",
           static_cast<double>(store.retained_bytes));
}

void add_tier(family_list& to, const tier_status& tier, wall_time_ms now) {
  const auto gauge = [&](const char* name, const char* help, std::int64_t value) {
    to.gauge(name, help, static_cast<double>(value));
  };
  const auto count = [&](const char* name, const char* help, std::int64_t value) {
    to.count(name, help, static_cast<double>(value));
  };
  gauge("cafmq_tier_bytes", "Size of the objects in the tier's catalog", tier.bytes);
  gauge("cafmq_tier_objects", "Objects in the tier's catalog", tier.objects);
  gauge("cafmq_tier_pending_bytes", "Full segments that are not uploaded yet", tier.pending_bytes);
  gauge("cafmq_tier_cache_bytes", "Memory of the tier's read cache", tier.cache_bytes);
  to.gauge("cafmq_tier_oldest_age_seconds", "Age of the oldest message in the tier",
           age_of(tier.oldest_time, now) / ms_a_second);
  count("cafmq_tier_writes_total", "Write requests to the tier", tier.writes);
  count("cafmq_tier_written_bytes_total", "Bytes written to the tier", tier.written_bytes);
  count("cafmq_tier_reads_total", "Read requests to the tier", tier.reads);
  count("cafmq_tier_read_bytes_total", "Bytes read from the tier", tier.read_bytes);
  count("cafmq_tier_removals_total", "Objects removed from the tier", tier.removals);
  count("cafmq_tier_failures_total", "Failed requests to the tier", tier.failures);
}

void add_integrity(family_list& to, const integrity_status& status) {
  to.count("cafmq_scanned_bytes_total", "Bytes that the background scan has verified",
           static_cast<double>(status.scanned_bytes));
  to.count("cafmq_scans_total", "Complete passes of the background scan",
           static_cast<double>(status.scans));
  for (const auto& [kind, count] : {std::pair{"log_range", status.repaired_ranges},
                                    {"index_entry", status.repaired_entries},
                                    {"file", status.repaired_files}})
    to.count("cafmq_repairs_total", "Corrupt parts of the store that were repaired",
             static_cast<double>(count), {{"kind", kind}});
}

void add_store(family_list& to, const broker_figures& broker, wall_time_ms now) {
  const auto& store = broker.store;
  add_alerts(to, store);
  add_integrity(to, store.integrity);
  if (store.tier.is_enabled) add_tier(to, store.tier, now);
  if (store.last_backup > 0)
    to.gauge("cafmq_backup_age_seconds", "Age of the last backup of this store",
             age_of(store.last_backup, now) / ms_a_second);
  to.gauge("cafmq_accepts_messages", "0: the store refuses messages", store.accepts_messages);
  to.gauge("cafmq_disk_used_percent", "Used share of the store's disk", store.disk_used_percent);
  to.gauge("cafmq_store_problems", "Corrupt log ranges and other problems that need an operator",
           static_cast<double>(damage_count(store)));
  to.gauge("rocketmq_storage_size_bytes", "Bytes of the log",
           static_cast<double>(store.log_max - store.log_min), store_labels());
  to.gauge("rocketmq_storage_flush_behind_bytes", "Bytes of the log that are not synced yet",
           static_cast<double>(store.log_max - store.log_flushed), store_labels());
  to.gauge("rocketmq_storage_message_reserve_time_milliseconds",
           "Age of the oldest message in the log", age_of(broker.oldest_stored, now),
           store_labels());
}

void add_broker(family_list& to, const broker_figures& broker, wall_time_ms now) {
  add_store(to, broker, now);
  to.count("cafmq_messages_in_total", "All messages that were stored",
           static_cast<double>(broker.messages_in));
  to.count("cafmq_messages_out_total", "All messages that were read",
           static_cast<double>(broker.messages_out));
  const auto& sends = broker.work.sends;
  to.histogram("cafmq_send_seconds",
               "Time from receiving a batch of messages to its acknowledgement, including flush "
               "and replication",
               {duration_counts::limits_us, sends.counts, sends.total_us, us_a_second});
  to.gauge("cafmq_figures_age_seconds",
           "Age of the replication and disk metrics; above 10, the broker is hung",
           static_cast<double>(broker.age.count()) / ms_a_second);
  name_labels names;
  if (broker.status) names = {broker.status->cluster, broker.status->broker};
  add_traffic(to, broker.traffic, names);
  if (broker.usage) add_usage(to, *broker.usage, names);
  add_dead_letters(to, broker);
  add_groups(to, broker, names, now);
  add_lanes(to, broker.lanes);
  add_learners(to, broker.learners);
  if (!broker.status) return;
  add_status(to, *broker.status, now);
  add_replication(to, broker.is_learner ? replication_status{broker_duty::joining, 0, {}, 0, {}, {}}
                                        : broker.status->replication);
}

void add_health(family_list& to, const node_figures& figures, wall_time_ms now) {
  const auto found = examine_node(figures, now);
  for (std::size_t i = 0; i < health_states.size(); ++i) {
    const auto state = static_cast<health_state>(i);
    // A node cannot see these by itself, so their alerts use other metrics.
    if (state == health_state::clock_skew || state == health_state::dead_letters) continue;
    to.gauge("cafmq_unhealthy", "1: this node sees a problem that cafmq doctor reports",
             std::ranges::count(found, state, &symptom::state) > 0,
             {{"state", health_states[i].label}});
  }
  to.gauge("cafmq_clock_seconds", "The node's clock, as Unix time",
           static_cast<double>(now) / ms_a_second);
}

labels node_labels(const node_figures& figures) {
  if (!figures.broker) return {{"node_type", figures.cluster ? "nameserver" : "controller"}};
  if (!figures.broker->status) return {{"node_type", "broker"}};
  const auto& status = *figures.broker->status;
  return {
    {"node_type", "broker"}, {"cluster", status.cluster.value}, {"node_id", status.broker.value}};
}

} // namespace

std::string metrics_text(const node_figures& figures, wall_time_ms now) {
  family_list all{node_labels(figures)};
  all.gauge("cafmq_build_info", "Always 1", 1,
            {{"version", version()}, {"commit", build_commit()}});
  if (figures.broker) add_broker(all, *figures.broker, now);
  if (figures.cluster) {
    all.gauge("cafmq_registered_brokers", "Brokers that the name server knows",
              static_cast<double>(figures.cluster->brokers.size()));
    all.gauge("cafmq_missing_brokers", "Brokers that have failed or stopped without a drain",
              static_cast<double>(figures.cluster->missing.size()));
  }
  if (figures.controller) {
    all.gauge("cafmq_controller_leads", "1: this controller is the leader",
              figures.controller->leader == figures.controller->id);
    all.gauge("cafmq_controller_broker_names", "Broker names whose master the controllers elect",
              static_cast<double>(figures.controller->reigns.size()));
  }
  add_health(all, figures, now);
  all.gauge("cafmq_sends_overloaded",
            "1: overload has made this node refuse sends in the last minute",
            figures.is_overloaded);
  const auto& machine = figures.machine;
  all.gauge("process_resident_memory_bytes", "Resident memory",
            static_cast<double>(machine.memory_bytes));
  all.gauge("process_open_fds", "Open files", static_cast<double>(machine.open_files));
  all.gauge("process_max_fds", "Maximum number of open files",
            static_cast<double>(machine.open_files_max));
  return all.text();
}

} // namespace cafmq::web
