#include "runtime/admin/dead_letter_questions.hpp"

#include <algorithm>

#include "messages/names.hpp"
#include "runtime/admin/redelivery.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

void add_totals(const dead_letter_queue& queue, dead_letter_count& to) {
  const auto totals = totals_of(queue);
  to.waiting += totals.waiting;
  to.discarded += totals.discarded;
  to.all += totals.waiting + totals.resent + totals.discarded;
}

message_queue queue_of_dead_letter(const received_message& message) {
  return {{std::string{message.queue_topic()}}, {message.broker()}, {message.queue_id()}};
}

} // namespace

dead_letter_state dead_letter_index::state_of(const received_message& message) const {
  const auto found = queues.find(queue_of_dead_letter(message));
  return found == queues.end() ? dead_letter_state::waiting
                               : state_in(found->second, {message.queue_offset()});
}

dead_letter_count dead_letter_index::count() const {
  dead_letter_count result{group};
  for (const auto& [name, queue] : queues)
    add_totals(queue, result);
  return result;
}

/// Later ones are left out, so that the list agrees with `count`.
message_query dead_letter_index::query(bool with_settled) const {
  message_query result{dead_letter_topic_of(group)};
  if (!with_settled)
    for (const auto& [name, queue] : queues)
      result.first_offsets.emplace(name, first_waiting(queue).value);
  result.accepts = [this, with_settled](const received_message& message) {
    const auto found = queues.find(queue_of_dead_letter(message));
    return found != queues.end() && message.queue_offset() < found->second.bounds.max.value
           && (with_settled || state_of(message) == dead_letter_state::waiting);
  };
  return result;
}

page_end dead_letter_index::read(const cluster_questions& cluster, message_query wanted,
                                 const page_limits& limits, const message_cursor::visitor& visit,
                                 const std::string& position) const {
  page_end end;
  if (!queues.empty())
    end = message_cursor{cluster, std::move(wanted), position}.read(limits, visit);
  add_gaps(end.gaps);
  return end;
}

void dead_letter_index::add_gaps(std::vector<list_gap>& gaps) const {
  for (const auto& one : unreachable)
    if (std::ranges::count(gaps, one.broker, &list_gap::broker) == 0)
      gaps.push_back({list_gap::cause::unreachable, one.broker, one.problem});
}

dead_letter_index index_dead_letters(const cluster_questions& cluster, const group_name& group) {
  dead_letter_index index{group};
  index.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    auto known = cluster.ask_broker<dead_letter_queues>(broker, get_dead_letters{group});
    index.log_ends[broker.name] = known.log_end;
    for (auto& one : known.queues) {
      const message_queue name{dead_letter_topic_of(group), broker.name, one.queue};
      index.queues.emplace(name, std::move(one));
    }
  });
  return index;
}

const char* name_of_state(dead_letter_state state) {
  if (state == dead_letter_state::waiting) return "WAITING";
  return state == dead_letter_state::resent ? "RESENT" : "DISCARDED";
}

dead_letter_overview dead_letter_counts(const cluster_questions& cluster) {
  dead_letter_overview all;
  std::vector<get_dead_letters> requests; // there can be thousands, so they go together
  const std::string any_group = "*";
  for (const auto& one : topic_summaries(cluster, dead_letter_topic_of({any_group}).value, true)) {
    requests.push_back({{one.topic.value.substr(dead_letter_topic_prefix.size())}});
    all.groups.push_back({requests.back().group});
  }
  all.unreachable = cluster.ask_each_master([&](const broker_info& broker) {
    const auto responses = cluster.ask_many<dead_letter_queues>(broker, requests);
    for (const auto& one : responses)
      if (!one) refuse(broker, one.error());
    for (std::size_t i = 0; i < responses.size(); ++i)
      for (const auto& queue : responses[i]->queues)
        add_totals(queue, all.groups[i]);
  });
  return all;
}

std::vector<received_message> dead_letters(const cluster_questions& cluster,
                                           const group_name& group, std::int64_t count_max,
                                           bool with_resent, std::size_t bytes_max) {
  std::vector<received_message> found;
  if (count_max <= 0) return found;
  const auto index = index_dead_letters(cluster, group);
  const page_limits limits{
    .count = count_max,
    .bytes = static_cast<std::int64_t>(std::min<std::size_t>(bytes_max, INT64_MAX))};
  refuse_gaps(index
                .read(cluster, index.query(with_resent), limits,
                      [&](const listed_message& one) { found.push_back(one.message); })
                .gaps);
  return found;
}

std::int64_t resend_dead_letters(const cluster_questions& cluster, const group_name& group,
                                 std::int64_t count_max) {
  if (count_max <= 0) return 0;
  const auto index = index_dead_letters(cluster, group);
  const auto chosen = choose_dead_letters(cluster, index, {.count_max = count_max}, false);
  redelivery_counts counts;
  for (const auto& [queue, ranges] : chosen.ranges)
    redeliver(cluster, group, chosen, queue, counts);
  refuse_gaps(chosen.gaps);
  return counts.sent;
}

} // namespace cafmq::administration
