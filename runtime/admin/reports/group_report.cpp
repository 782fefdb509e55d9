#include "runtime/admin/reports/group_report.hpp"

#include <algorithm>
#include <utility>

#include "actors/rules/advised_command.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/duration_text.hpp"
#include "runtime/admin/reports/lane_views.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

/// Messages that wait for longer than this are late, even if the group is at work.
constexpr std::int64_t late_after_ms = 60'000;
constexpr std::size_t chart_width = 60;

/// "1 queue is", "2 queues are".
std::string counted(std::int64_t count, const std::string& noun, const char* one,
                    const char* many) {
  return grouped(count) + " " + noun + (count == 1 ? one : many);
}

std::int64_t age_of(wall_time_ms since, wall_time_ms now) {
  return std::max<std::int64_t>(now - since, 0);
}

/// How long a message waits; nothing waits without a lag.
std::string waiting_text(std::int64_t lag, wall_time_ms since, wall_time_ms now) {
  if (lag == 0) return "-";
  return since == 0 ? "?" : duration_text(age_of(since, now));
}

const char* kind_of(const group_summary& group) {
  if (!group.consumers) return "producers";
  return group.model == message_model::broadcasting ? "broadcasting" : "consumers";
}

bool has_lag(const group_summary& group) {
  return group.consumers && group.model == message_model::clustering;
}

/// "1,200", "~1,200" for an estimate, and "1,200+?" or "?" if a part is unknown.
std::string marked_lag(std::int64_t lag, lag_accuracy accuracy) {
  if (accuracy == lag_accuracy::unknown) return lag == 0 ? "?" : grouped(lag) + "+?";
  return (accuracy == lag_accuracy::estimated ? "~" : "") + grouped(lag);
}

std::string state_text(const group_summary& group, wall_time_ms now, const lag_details& details) {
  std::string text;
  for (const auto& trouble : troubles_of(group, now, {}, details))
    text += (text.empty() ? "" : ", ") + trouble.words;
  if (!text.empty()) return text;
  // Not "unused": it may still have retries that are not due yet, or dead letters.
  return group.members == 0 ? "idle" : "ok";
}

/// Spring Cloud Stream makes up such a name, which ends with a UUID, for each start of a consumer
/// that has no group.
bool is_anonymous_group(const group_name& group) {
  constexpr std::size_t uuid_digits = 32;
  const std::string_view name = group.value;
  const auto ending = name.substr(name.find_last_not_of("0123456789abcdefABCDEF-") + 1);
  return name.starts_with("anonymous") && ending.size() >= uuid_digits;
}

std::string alternative_to_consumer(const lane_status* lane) {
  if (lane == nullptr) return ", or delete the group with cafmq group delete";
  if (lane->state == lane_state::handing_over) return " of group " + lane->parent.value;
  return lane->state == lane_state::open ? ", or close the lane with cafmq group lane close" : "";
}

std::string heading(const consumer_group& group, wall_time_ms now) {
  const auto& summary = group.summary;
  std::string text = "group " + summary.group.value + ", " + kind_of(summary);
  const auto subscriptions = printable_line(subscriptions_text(summary));
  if (!subscriptions.empty()) text += ", subscribed to " + subscriptions;
  if (has_lag(summary))
    text += ", lag " + marked_lag(summary.lag, group.details.accuracy);
  else if (summary.consumers)
    text += ", lag unknown: each member stores its own offsets";
  if (summary.waiting_since != 0)
    text +=
      ", the oldest message has waited for " + duration_text(age_of(summary.waiting_since, now));
  if (group.is_paused) text += ", paused";
  if (group.rate_limit > 0) text += ", limited to " + grouped(group.rate_limit) + " messages/s";
  text += "\n";
  for (const auto& trouble : troubles_of(summary, now, group.lanes, group.details))
    text += "! " + trouble.sentence + "\n";
  auto notes = notes_on(summary.group, group.details);
  for (const auto& [topic, brokers] : group.awaited_topics)
    if (std::ranges::count(summary.topics, topic, &topic_lag::topic) == 0)
      notes.push_back("it has subscribed to topic " + topic.value
                      + " before that existed, and holds its messages; to end that, run: "
                      + advised_command("group remove-topic", {summary.group.value, topic.value}));
  for (const auto& note : notes)
    text.append("note: ").append(note).append("\n");
  return text;
}

std::string member_table(const consumer_group& group) {
  if (group.members.empty()) // brokers only count producers
    return group.summary.members == 0 ? "no members\n"
                                      : counted(group.summary.members, "member", "\n", "s\n");
  const bool differ = group.summary.subscription_sets > 1;
  text_table table{{"member", "heard", "queues", differ ? "subscribes to" : ""}};
  for (const auto& [client, member] : group.members)
    table.add({client.value, duration_text(member.silent_ms) + " ago",
               std::to_string(member.queues.size()), differ ? member.subscriptions : ""});
  return table.render();
}

std::string queue_table(const consumer_group& group, wall_time_ms now) {
  text_table table{
    {"topic", "broker", "queue", "owner", "committed", "max", "lag", "lag time", "state"}};
  std::int64_t excluded = 0;
  for (const auto& [queue, known] : group.queues) {
    excluded += known.excluded;
    const auto lag = known.lag() - known.excluded;
    const bool is_estimate = lag > 0 && group.details.accuracy == lag_accuracy::estimated;
    const bool is_stuck = known.unmoved_ms >= late_after_ms;
    table.add({queue.topic.value, queue.broker.value, std::to_string(queue.id.value),
               known.owner.value.empty() ? "-" : known.owner.value,
               known.committed == no_offset ? "-" : grouped(known.committed.value),
               grouped(known.max.value), (is_estimate ? "~" : "") + grouped(lag),
               waiting_text(lag, known.waiting_since, now),
               is_stuck ? "stuck for " + duration_text(known.unmoved_ms) : "ok"});
  }
  if (table.empty()) return "";
  auto text = "\n" + table.render();
  if (excluded > 0)
    text += "the lag leaves out " + counted(excluded, "message", "", "s")
            + " behind the offsets: finished, or not for this group\n";
  return text;
}

} // namespace

std::vector<group_trouble> troubles_of(const group_summary& group, wall_time_ms now,
                                       const std::vector<lane_status>& lanes,
                                       const lag_details& details) {
  std::vector<group_trouble> found;
  if (details.accuracy == lag_accuracy::unknown && has_lag(group))
    found.push_back({"lag unknown",
                     "its lag is unknown, because a broker has not reported it in time; try "
                     "again, and check the brokers with cafmq cluster show"});
  if (group.subscription_sets > 1)
    found.push_back(
      {"subscriptions differ",
       "members subscribe to different messages, so a queue waits at each message that only "
       "another member selects, also for up to a minute after that member or its broker has "
       "failed; finish the deploy, or give each subscription its own group",
       group.lag == 0});
  if (group.silent_members > 0)
    found.push_back(
      {counted(group.silent_members, "member", " silent", "s silent"),
       counted(group.silent_members, "member", " does", "s do")
         + " not respond; check whether the process is frozen or its network is down"});
  const bool is_late =
    group.waiting_since != 0 && age_of(group.waiting_since, now) >= late_after_ms;
  if (details.is_paused)
    found.push_back({"paused",
                     "it is paused, so its members get no messages; resume it with: "
                       + advised_command("group set", {group.group.value}, "--consuming on"),
                     group.stuck_queues == 0 && !is_late});
  const auto own = std::ranges::find(lanes, group.group, &lane_status::group);
  if (own != lanes.end() && !own->problem.empty())
    found.push_back({"lane", printable_line(own->problem), group.lag == 0});
  else if (group.members == 0 && group.lag > 0 && is_anonymous_group(group.group))
    found.push_back({"no members",
                     "it is the anonymous group of a process that has exited, and can keep "
                     "messages from being deleted; remove it with cafmq group delete",
                     true});
  else if (group.members == 0 && group.lag > 0)
    found.push_back(
      {"no members", "messages are waiting, and the group has no members; start a consumer"
                       + alternative_to_consumer(own == lanes.end() ? nullptr : &*own)});
  else if (group.stuck_queues > 0 && !details.is_paused)
    found.push_back({counted(group.stuck_queues, "queue", " stuck", "s stuck"),
                     counted(group.stuck_queues, "queue", " is", "s are")
                       + " stuck: messages are waiting, and none was finished for a minute; check "
                         "the consumers' logs"});
  else if (is_late && !details.is_paused)
    found.push_back({"late", "the group is consuming, but messages wait for more than a minute; "
                             "add members, or make them faster"});
  return found;
}

std::vector<std::string> notes_on(const group_name& group, const lag_details& details) {
  const auto dropped = [&](const std::string& topic) {
    return "no member subscribes to topic " + topic
           + " any more, so its messages do not count as lag; "
           + (details.is_paused ? "resume the group, and " : "") + "delete these offsets with: "
           + advised_command("group remove-topic", {group.value, topic});
  };
  const auto unordered = [](const std::string& topic) {
    return "it reads FIFO topic " + topic + " without order; use an orderly listener, or pop";
  };
  std::vector<std::string> notes;
  for (const auto& one : details.topics) {
    if (one.is_dropped) notes.push_back(dropped(one.topic.value));
    if (one.is_read_unordered) notes.push_back(unordered(one.topic.value));
  }
  return notes;
}

const char* accuracy_name(lag_accuracy accuracy) {
  if (accuracy == lag_accuracy::exact) return "exact";
  return accuracy == lag_accuracy::estimated ? "estimated" : "unknown";
}

void sort_by_trouble(std::vector<group_summary>& groups, wall_time_ms now,
                     const lag_details_table& details) {
  const auto rank = [&](const group_summary& group) {
    int urgency = group.consumers ? 2 : 3;
    if (!troubles_of(group, now, {}, details_of(details, group)).empty())
      urgency = group.members == 0 ? 1 : 0;
    return std::pair{urgency, group.group.value};
  };
  std::ranges::stable_sort(groups, {}, rank);
}

std::string subscriptions_text(const group_summary& group) {
  std::string text;
  for (const auto& [topic, expression, version, type] : group.subscriptions)
    text +=
      (text.empty() ? "" : ", ") + topic.value + (expression == "*" ? "" : " (" + expression + ")");
  return text;
}

std::string group_table(const std::vector<group_summary>& groups, wall_time_ms now,
                        const lag_details_table& details) {
  text_table table{{"group", "state", "lag", "lag time", "members", "kind", "subscriptions"}};
  for (const auto& group : groups) {
    const auto& own = details_of(details, group);
    table.add({group.group.value, state_text(group, now, own),
               has_lag(group) ? marked_lag(group.lag, own.accuracy) : "-",
               waiting_text(group.lag, group.waiting_since, now), std::to_string(group.members),
               kind_of(group), subscriptions_text(group)});
  }
  return table.render();
}

std::string group_report(const consumer_group& group, wall_time_ms now) {
  return heading(group, now) + "\n" + lane_table(group.lanes, group.summary.group)
         + member_table(group) + queue_table(group, now);
}

void group_rates::add(const consumer_group& group, rate_history::time_point now) {
  for (const auto& [queue, known] : group.queues) {
    const place here{known.first_waiting(), known.max};
    auto [before, is_new] = places_.try_emplace(queue, here);
    consumed_ += std::max<std::int64_t>(here.consumed - before->second.consumed, 0);
    stored_ += std::max<std::int64_t>(here.end - before->second.end, 0);
    before->second = here;
  }
  consuming_.add(consumed_, now);
  storing_.add(stored_, now);
  lags_.push_back(group.summary.lag);
  if (lags_.size() > chart_width) lags_.erase(lags_.begin());
}

std::string group_rates::render() const {
  text_table table{{"", "now", ""}};
  table.add(
    {"messages in", grouped(storing_.latest()) + "/s", sparkline(storing_.rates(), chart_width)});
  table.add(
    {"consumed", grouped(consuming_.latest()) + "/s", sparkline(consuming_.rates(), chart_width)});
  table.add({"lag", lags_.empty() ? "-" : grouped(lags_.back()), sparkline(lags_, chart_width)});
  return table.render();
}

} // namespace cafmq
