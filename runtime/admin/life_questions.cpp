#include "runtime/admin/life_questions.hpp"

#include <algorithm>
#include <optional>

#include "messages/codec/delayed_records.hpp"
#include "messages/codec/properties.hpp"
#include "messages/delay.hpp"
#include "messages/names.hpp"
#include "runtime/admin/group_facts.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/transaction_questions.hpp"

namespace cafmq::administration {

namespace {

/// A topic that does not exist has none.
std::vector<listed_message> first_matches(const cluster_questions& cluster, message_query query,
                                          std::int64_t count_max, std::vector<list_gap>& gaps) {
  std::vector<listed_message> found;
  try {
    const auto end = message_cursor{cluster, std::move(query)}.read(
      {.count = count_max}, [&](const listed_message& one) { found.push_back(one); });
    gaps.insert(gaps.end(), end.gaps.begin(), end.gaps.end());
  } catch (const refused& end) {
    if (end.why.code != errc::topic_not_exist) throw;
  }
  return found;
}

/// Where it has expired in its topic, a retry or a dead letter may be left.
received_message any_record_of(const cluster_questions& cluster, const std::string& id,
                               const topic_name& topic) {
  try {
    return view_message(cluster, id, topic);
  } catch (const refused& end) {
    const auto code = end.why.code;
    if (topic.value.empty() || (code != errc::message_not_found && code != errc::topic_not_exist))
      throw;
    auto found = view_message(cluster, id, {});
    if (application_topic_of(found) != topic) throw;
    return found;
  }
}

/// Goes on with the message in its own topic, if it is there.
bool find_in_own_topic(const cluster_questions& cluster, message_life& life,
                       std::vector<list_gap>& gaps) {
  if (life.message.queue_topic() == life.topic.value) return true;
  const auto id = life.message.msg_id();
  const auto is_same = [&](const received_message& one) {
    return one.msg_id() == id && one.born_timestamp() == life.message.born_timestamp();
  };
  auto found = first_matches(
    cluster,
    {.topic = life.topic, .order = list_order::newest_first, .key = id, .accepts = is_same}, 1,
    gaps);
  if (!found.empty()) life.message = std::move(found.front().message);
  return !found.empty();
}

void add_timer_facts(const cluster_questions& cluster, message_life& life, message_facts& facts,
                     std::vector<list_gap>& gaps) {
  const auto id = life.message.msg_id();
  const auto scheduled =
    first_matches(cluster,
                  {.topic = life.topic,
                   .key = id,
                   .due = time_range{},
                   .accepts = [&](const received_message& one) { return one.msg_id() == id; }},
                  1, gaps);
  facts.is_scheduled = !scheduled.empty();
  if (facts.is_scheduled) {
    life.due = scheduled.front().due;
    life.can_be_recalled = as_scheduled(scheduled.front()).can_be_recalled;
    return;
  }
  life.due = delivery_of_timer(life.message).due;
  const auto name = life.topic.value + "+" + id;
  const auto is_recall = [&](const received_message& one) {
    return destination_of(one).value.empty() && one.keys() == name;
  };
  facts.has_recall =
    !first_matches(
       cluster, {.topic = {std::string{timer_topic}}, .key = name, .accepts = is_recall}, 1, gaps)
       .empty();
}

/// Of a message that is not in its topic.
void add_waiting_facts(const cluster_questions& cluster, message_life& life, message_facts& facts,
                       std::vector<list_gap>& gaps) {
  const auto stored_in = life.message.queue_topic();
  const bool is_half = stored_in == half_topic || stored_in == parked_topic;
  facts.where = is_half ? message_facts::place::transaction : message_facts::place::timer;
  try {
    if (!is_half) return add_timer_facts(cluster, life, facts, gaps);
    const auto outcome = outcome_of_transaction(cluster, life.message.msg_id());
    facts.end = outcome.end;
    if (outcome.end == transaction_end::open || outcome.end == transaction_end::parked)
      life.transaction = outcome.transaction.facts;
  } catch (const refused& end) {
    facts.problem = end.why.sentence;
  }
}

message_facts gather_facts(const cluster_questions& cluster, message_life& life) {
  message_facts facts;
  std::vector<list_gap> gaps;
  const bool is_copy = !owner_of_copy(life.message).value.empty();
  // It may be delivered at any moment, so its topic is searched last.
  if (!is_copy && life.message.queue_topic() != life.topic.value)
    add_waiting_facts(cluster, life, facts, gaps);
  const bool is_waiting = facts.is_scheduled || life.transaction.has_value();
  if (!is_waiting && (find_in_own_topic(cluster, life, gaps) || is_copy)) {
    facts = {.was_transaction = !life.message.property("PGROUP").empty()};
    life.due = 0;
  }
  const auto masters = cluster.find_masters();
  life.unreachable = masters.missing;
  const bool is_outcome_known =
    facts.has_recall || facts.end == transaction_end::rolled_back || is_waiting;
  if (const auto lacking = unreachable_in(gaps); !lacking.empty() && !is_outcome_known)
    facts.problem = lacking.front().problem;
  if (facts.where != message_facts::place::own_topic) return facts;
  try {
    facts.groups = group_facts_of(cluster, masters.there, life.message);
  } catch (const refused& end) {
    life.unreachable.push_back({{life.message.broker()}, end.why.sentence});
  }
  return facts;
}

std::vector<traced_moment> traces_of(const cluster_questions& cluster, const std::string& id) {
  constexpr int traces_max = 1'000;
  std::vector<traced_moment> moments;
  const topic_name topic{std::string{trace_topic}};
  const auto known = cluster.ask_name_server<topic_overview>(describe_topics{}).topics;
  if (std::ranges::none_of(known, [&](const topic_summary& one) { return one.topic == topic; }))
    return moments;
  std::vector<list_gap> gaps; // `message_life::unreachable` names the missing masters
  for (const auto& trace : first_matches(cluster, {.topic = topic, .key = id}, traces_max, gaps))
    for (auto& record : read_traces(trace.message.body()))
      if (record.message == id) moments.push_back({std::move(record), trace.message.born_host()});
  std::ranges::stable_sort(moments, {}, [](const traced_moment& one) { return one.what.at; });
  return moments;
}

} // namespace

message_life life_of(const cluster_questions& cluster, const std::string& id,
                     const topic_name& topic) {
  message_life life{any_record_of(cluster, id, topic), {}, {}};
  life.topic = application_topic_of(life.message);
  auto status = status_of(gather_facts(cluster, life));
  life.state = status.state;
  life.detail = std::move(status.detail);
  life.groups = std::move(status.groups);
  life.trace = traces_of(cluster, life.message.msg_id());
  add_repeats(cluster, life);
  return life;
}

} // namespace cafmq::administration
