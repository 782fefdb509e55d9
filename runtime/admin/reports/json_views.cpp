#include "runtime/admin/reports/json_views.hpp"

#include "messages/duration_text.hpp"
#include "messages/replication_status.hpp"
#include "runtime/admin/reports/group_report.hpp"
#include "runtime/admin/reports/lane_views.hpp"

namespace cafmq {

namespace {

json_line begin_line(const cluster_name& cluster, const broker_name& name, std::int64_t id,
                     const std::string& address) {
  json_line line;
  line.text("cluster", cluster.value)
    .text("brokerName", name.value)
    .number("brokerId", id)
    .text("address", address);
  return line;
}

std::string json_of(const copy_status& copy) {
  return json_line{}
    .number("member", copy.member)
    .text("address", copy.address)
    .number("behindBytes", copy.behind_bytes)
    .number("silentMs", copy.silent_ms)
    .flag("inSync", copy.is_in_sync)
    .str();
}

std::string json_of(const reign& current) {
  std::vector<std::string> in_sync;
  for (const auto member : current.in_sync)
    in_sync.push_back(std::to_string(member));
  return json_line{}
    .text("brokerName", current.broker.value)
    .number("epoch", current.epoch)
    .number("master", current.master)
    .text("address", current.address)
    .raw("inSync", json_array(in_sync))
    .str();
}

std::string json_of(const topic_lag& lag) {
  return json_line{}
    .text("topic", lag.topic.value)
    .number("lag", lag.messages)
    .number("waitingSince", lag.waiting_since)
    .str();
}

/// Each value as JSON, in an array.
template <class T>
std::string json_of(const std::vector<T>& values) {
  std::vector<std::string> items;
  for (const auto& value : values)
    items.push_back(json_of(value));
  return json_array(items);
}

const char* model_text(const group_summary& group) {
  if (!group.consumers) return "";
  return group.model == message_model::clustering ? "clustering" : "broadcasting";
}

json_line summary_line(const group_summary& group, wall_time_ms now, const lag_details& details) {
  std::vector<std::string> troubles;
  for (const auto& trouble : troubles_of(group, now, {}, details))
    troubles.push_back(trouble.words);
  return json_line{}
    .text("group", group.group.value)
    .text("kind", group.consumers ? "consumers" : "producers")
    .number("memberCount", group.members)
    .text("model", model_text(group))
    .text("subscriptions", subscriptions_text(group))
    .texts("troubles", troubles)
    .number("lag", group.lag)
    .number("waitingSince", group.waiting_since)
    .number("silentMembers", group.silent_members)
    .number("stuckQueues", group.stuck_queues)
    .number("subscriptionSets", group.subscription_sets)
    .raw("topics", json_of(group.topics))
    .text("lagAccuracy", accuracy_name(details.accuracy));
}

} // namespace

std::string json_of(const broker_report& report, const std::vector<name_server_view>& servers) {
  const auto& [broker, status] = report;
  auto line = begin_line(broker.cluster, broker.name, broker.id, broker.address);
  std::vector<std::string> shown;
  shown.reserve(servers.size());
  for (const auto& one : servers)
    shown.push_back(json_line{}.text("address", one.address).text("problem", one.problem).str());
  if (!shown.empty()) line.raw("nameServers", json_array(shown));
  if (!status) return line.text("problem", status.message()).str();
  const auto& replication = status->replication;
  auto problems = status->store.problems;
  problems.insert(problems.end(), replication.problems.begin(), replication.problems.end());
  return line.text("version", status->version)
    .number("epoch", status->epoch)
    .text("duty", name_of(replication.duty))
    .number("member", replication.member)
    .text("copiesFrom", replication.master)
    .number("behindBytes", replication.behind_bytes)
    .raw("slaves", json_of(replication.copies))
    .number("startedAt", status->started_at)
    .flag("acceptsMessages", status->store.accepts_messages)
    .text("refusal", status->store.refusal)
    .texts("problems", problems)
    .number("logMin", status->store.log_min.value)
    .number("logMax", status->store.log_max.value)
    .number("logFlushed", status->store.log_flushed.value)
    .number("diskUsedPercent", status->store.disk_used_percent)
    .number("openFiles", status->machine.open_files)
    .number("memoryBytes", status->machine.memory_bytes)
    .number("messagesIn", status->messages_in.total)
    .number("messagesOut", status->messages_out.total)
    .number("delayed", status->scheduled)
    .number("delayedRetries", status->scheduled_retries)
    .number("transactions", status->transactions)
    .number("topics", status->topics)
    .number("queues", status->queues)
    .number("groups", status->groups)
    .str();
}

std::string json_of(const missing_broker& broker) {
  return begin_line(broker.cluster, broker.broker, broker.broker_id, broker.address)
    .text("problem", "missing for " + duration_text(broker.missing_ms))
    .number("missingMs", broker.missing_ms)
    .str();
}

std::string json_of(const stopped_replica& replica) {
  return json_line{}
    .text("brokerName", replica.broker.value)
    .number("member", replica.id)
    .text("address", replica.address)
    .text("problem", state_text(replica))
    .flag("isStopped", replica.is_certain)
    .str();
}

std::string json_of(const controller_report& controller,
                    const std::vector<stopped_replica>& stopped) {
  const auto& [address, status] = controller;
  json_line line;
  line.text("controller", address);
  if (!status) return line.text("problem", status.message()).str();
  std::vector<std::string> absent;
  absent.reserve(stopped.size());
  for (const auto& one : stopped)
    absent.push_back(json_of(one));
  return line.number("id", status->id)
    .flag("leads", status->leader == status->id)
    .number("term", status->term)
    .raw("masters", json_of(status->reigns))
    .raw("absentReplicas", json_array(absent))
    .texts("problems", status->problems)
    .str();
}

json_line replica_line(const broker_info& broker) {
  json_line line;
  line.text("brokerName", broker.name.value)
    .number("brokerId", broker.id)
    .text("address", broker.address);
  return line;
}

json_line queue_line(const message_queue& queue) {
  return json_line{}
    .text("topic", queue.topic.value)
    .text("brokerName", queue.broker.value)
    .number("queueId", queue.id.value);
}

std::string json_of(const group_summary& group, wall_time_ms now, const lag_details& details) {
  return summary_line(group, now, details).str();
}

std::string json_of(const consumer_group& group, wall_time_ms now) {
  std::vector<std::string> members;
  for (const auto& [client, member] : group.members) {
    std::vector<std::string> queues;
    for (const auto& queue : member.queues)
      queues.push_back(queue_line(queue).str());
    members.push_back(json_line{}
                        .text("clientId", client.value)
                        .number("silentMs", member.silent_ms)
                        .text("subscriptions", member.subscriptions)
                        .raw("queues", json_array(queues))
                        .str());
  }
  std::vector<std::string> queues;
  for (const auto& [queue, known] : group.queues)
    queues.push_back(queue_line(queue)
                       .text("owner", known.owner.value)
                       .number("committedOffset", known.committed.value)
                       .number("minOffset", known.min.value)
                       .number("maxOffset", known.max.value)
                       .number("lag", known.lag() - known.excluded)
                       .number("waitingSince", known.waiting_since)
                       .number("unmovedMs", known.unmoved_ms)
                       .str());
  std::vector<std::string> unreachable;
  for (const auto& broker : group.unreachable)
    unreachable.push_back(broker.broker.value);
  std::vector<std::string> lanes;
  lanes.reserve(group.lanes.size());
  for (const auto& one : group.lanes)
    lanes.push_back(json_of(one));
  return summary_line(group.summary, now, group.details)
    .number("lagAtMost", group.details.at_most())
    .number("rateLimit", group.rate_limit)
    .raw("lanes", json_array(lanes))
    .raw("members", json_array(members))
    .raw("queues", json_array(queues))
    .texts("unreachableBrokers", unreachable)
    .str();
}

std::string json_of(const waiting_transaction& one) {
  json_line line;
  line.text("msgId", one.facts.unique_key)
    .text("state", one.is_parked ? "PARKED" : "OPEN")
    .text("producerGroup", one.facts.producer_group.value)
    .text("topic", one.facts.queue.topic.value)
    .text("brokerName", one.broker.value)
    .number("since", one.facts.since)
    .number("checks", one.facts.checks);
  if (!one.is_parked) line.number("nextCheck", one.facts.next_check);
  if (one.message.store_size() > 0) line.text("keys", one.message.keys());
  return line.str();
}

std::string json_of(const dead_letter_count& count) {
  return json_line{}
    .text("group", count.group.value)
    .number("waiting", count.waiting)
    .number("resent", count.resent())
    .number("discarded", count.discarded)
    .str();
}

} // namespace cafmq
