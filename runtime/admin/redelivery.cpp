#include "runtime/admin/redelivery.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include "actors/rules/name_rules.hpp"
#include "messages/codec/record.hpp"
#include "messages/consuming.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"
#include "messages/send_receipt.hpp"
#include "runtime/admin/group_facts.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/admin/topic_questions.hpp"

namespace cafmq::administration {

namespace {

/// In a compacted topic, an old value must not replace the newer one that the group gets.
class superseded_check {
public:
  explicit superseded_check(const cluster_questions& cluster) : cluster_(cluster) {}

  bool operator()(const received_message& message) {
    const auto topic = application_topic_of(message);
    if (is_dead_letter_topic(topic) || message.keys().empty()) return false;
    if (!is_compacted_.contains(topic))
      is_compacted_[topic] = is_compacted_anywhere(cluster_, topic);
    if (!is_compacted_[topic]) return false;
    // Without any, the key was deleted, and its tombstone has expired.
    const auto newest = newest_of_key(cluster_, topic, std::string{message.keys()});
    return !newest
           || newest->message.property(property::unique_key)
                != message.property(property::unique_key);
  }

private:
  const cluster_questions& cluster_;
  std::map<topic_name, bool> is_compacted_;
};

void append_offset(std::vector<settled_range>& ranges, queue_id queue, queue_offset offset,
                   bool is_discarded) {
  if (!ranges.empty() && ranges.back().end == offset && ranges.back().is_discarded == is_discarded)
    ranges.back().end = offset + 1;
  else
    ranges.push_back({queue, offset, offset + 1, is_discarded});
}

void add_chosen(chosen_messages& to, const received_message& message, bool is_discarded) {
  const message_queue queue{
    {std::string{message.queue_topic()}}, {message.broker()}, {message.queue_id()}};
  append_offset(to.ranges[queue], queue.id, {message.queue_offset()}, is_discarded);
}

/// Ids come in any order, and can repeat.
void sort_chosen(chosen_messages& chosen) {
  for (auto& [queue, ranges] : chosen.ranges) {
    dead_letter_queue sorted{queue.id, {{0}, {INT64_MAX}}};
    add_ranges(sorted, ranges, {});
    ranges = std::move(sorted.settled);
  }
}

void add_new_gaps(std::vector<list_gap>& to, const std::vector<list_gap>& more) {
  for (const auto& gap : more)
    if (std::ranges::count(to, gap.problem, &list_gap::problem) == 0) to.push_back(gap);
}

bool visit_with_id(const cluster_questions& cluster, const topic_name& topic, const std::string& id,
                   std::vector<list_gap>& gaps, const message_cursor::visitor& visit) {
  const auto spellings = spellings_of_id(id);
  for (const auto& one : spellings) {
    if (one.empty()) return false;
    const auto has_id = [&](const received_message& message) { return message.msg_id() == one; };
    const auto end =
      message_cursor{cluster, {.topic = topic, .key = one, .accepts = has_id}}.read({}, visit);
    add_new_gaps(gaps, end.gaps);
    if (end.count > 0) return true;
  }
  listed_message found;
  try {
    found.message = view_message(cluster, id, topic);
  } catch (const refused& end) {
    if (end.why.code == errc::message_not_found) return false;
    throw;
  }
  if (found.message.queue_topic() != topic.value) return false;
  visit(found);
  return true;
}

void check_choice(const message_choice& choice) {
  if (!choice.ids.empty() && (choice.has_conditions() || choice.count_max != INT64_MAX))
    refuse(errc::invalid_parameter, "name either ids, or conditions and a count");
}

/// Those in the retry topic may be finished by pops. It is a superset. nullopt: the user may not
/// list them.
std::optional<std::set<std::string>> ids_of_retries(const cluster_questions& cluster,
                                                    const group_name& group,
                                                    const std::vector<broker_info>& masters) {
  std::set<std::string> ids;
  const auto note = [&](const received_message& one) {
    ids.insert(one.msg_id());
    return false;
  };
  const auto topic = retry_topic_of(group);
  const auto ignore = [](const listed_message&) {};
  try {
    message_cursor{cluster, {.topic = topic, .due = time_range{}, .accepts = note}}.read({},
                                                                                         ignore);
    message_query unread{.topic = topic, .accepts = note};
    for (const auto& broker : masters)
      for (const auto& one :
           cluster.ask_broker<committed_offsets>(broker, fetch_offsets{group, {{topic, {0}}}})
             .positions)
        unread.first_offsets[{topic, broker.name, one.queue.id}] = one.offset.value;
    message_cursor{cluster, std::move(unread)}.read({}, ignore);
  } catch (const refused& end) {
    if (end.why.code == errc::no_permission) return std::nullopt;
    if (end.why.code != errc::topic_not_exist) throw;
  }
  return ids;
}

/// Asks only about the messages that the group's offset has not passed.
class pop_retry_check {
public:
  pop_retry_check(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                  const group_name& group)
      : cluster_(cluster), masters_(masters), group_(group) {}

  /// For each message, whether a pop will deliver it again.
  std::vector<bool> operator()(const std::vector<received_message>& messages) {
    std::map<std::string, std::vector<std::size_t>> unpassed; // by broker
    for (std::size_t i = 0; i < messages.size(); ++i)
      if (!is_passed(messages[i])) unpassed[messages[i].broker()].push_back(i);
    std::vector<bool> result(messages.size());
    for (const auto& [broker, places] : unpassed) {
      std::vector<received_message> own;
      own.reserve(places.size());
      for (const auto at : places)
        own.push_back(messages[at]);
      for (auto at = places.begin();
           const bool has_retry : have_pop_retries(cluster_, master_of({broker}), group_, own))
        result[*at++] = has_retry;
    }
    return result;
  }

private:
  broker_info master_of(const broker_name& broker) const {
    const auto master = std::ranges::find(masters_, broker, &broker_info::name);
    return master != masters_.end() ? *master : cluster_.masters({.broker = broker.value}).front();
  }

  bool is_passed(const received_message& message) {
    const message_queue queue{
      {std::string{message.queue_topic()}}, {message.broker()}, {message.queue_id()}};
    const auto [committed, is_new] = committed_.try_emplace(queue, 0);
    if (is_new)
      if (const auto known = cluster_.try_broker<committed_offsets>(
            master_of(queue.broker), fetch_offsets{group_, {{queue.topic, queue.id}}});
          known && !known->positions.empty())
        committed->second = known->positions.front().offset.value;
    return message.queue_offset() < committed->second;
  }

  const cluster_questions& cluster_;
  const std::vector<broker_info>& masters_;
  const group_name& group_;
  std::map<message_queue, std::int64_t> committed_;
};

/// Counts the messages whose dead letters wait.
class dead_letter_tally {
public:
  dead_letter_tally(const cluster_questions& cluster, const dead_letter_index& index)
      : cluster_(cluster), index_(index), has_any_(index_.count().waiting > 0) {}

  void add(const received_message& message) {
    if (!has_any_ || !count_) return;
    bool waits = false;
    const auto note = [&](const listed_message& one) {
      waits |= one.message.msg_id() == message.msg_id()
               && application_topic_of(one.message) == application_topic_of(message);
    };
    auto query = index_.query(false);
    query.key = message.msg_id();
    try {
      if (!index_.read(cluster_, std::move(query), {}, note).gaps.empty() && !waits)
        count_.reset();
      else if (waits)
        ++*count_;
    } catch (const refused&) {
      count_.reset(); // a redelivery needs no permission for them
    }
  }

  std::optional<std::int64_t> count() const { return count_; }

private:
  const cluster_questions& cluster_;
  const dead_letter_index& index_;
  bool has_any_;
  std::optional<std::int64_t> count_ = 0;
};

/// Sends the messages of one queue, and records the dead letters among them.
class queue_redelivery {
public:
  queue_redelivery(const cluster_questions& cluster, const group_name& group,
                   const message_queue& queue, log_position seen_until, redelivery_counts& counts)
      : cluster_(cluster), group_(group), queue_(queue), seen_until_(seen_until), counts_(counts),
        broker_(cluster.masters({.broker = queue.broker.value}).front()) {}

  void run(const std::vector<settled_range>& ranges) {
    try {
      for (const auto& range : ranges)
        if (!range.is_discarded) send(range);
    } catch (const refused&) {
      record_sent();
      throw;
    }
    record_sent();
    std::vector<settled_range> discarded;
    std::ranges::copy_if(ranges, std::back_inserter(discarded), &settled_range::is_discarded);
    counts_.discarded += settle(std::move(discarded));
  }

private:
  static constexpr std::int32_t step = 100;

  void send(const settled_range& range) {
    pull_messages pull;
    pull.group.value = tools_group;
    pull.client.value = cluster_.own_id();
    pull.topic = queue_.topic;
    pull.queue = queue_.id;
    for (pull.from = range.from; pull.from < range.end;) {
      pull.count_max =
        static_cast<std::int32_t>(std::min<std::int64_t>(range.end - pull.from, step));
      const auto found = cluster_.ask_broker<pulled_messages>(broker_, pull);
      if (found.next <= pull.from) return;
      pull.from = found.next;
      send_records(found.records, range.end);
    }
  }

  /// Each has a request of its own, since each dead letter has its own `unless_since`.
  void send_records(const byte_block& records, queue_offset end) {
    constexpr std::int32_t shortest_delay = 1;
    std::vector<return_messages> requests;
    std::vector<queue_offset> offsets;
    const auto* next = records.data();
    for_each_record(records.span(), [&](const record_view& record) {
      const auto* const start = std::exchange(next, next + record.size);
      if (record.offset >= end) return;
      // Another resend may have stored its copy, and not yet have recorded that.
      const auto since = is_dead_letter_topic(queue_.topic) ? record.position : seen_until_;
      requests.push_back({group_, byte_block{{start, next}}, 0, shortest_delay, -1, since});
      offsets.push_back(record.offset);
    });
    const auto receipts = cluster_.ask_master_many<send_receipt>(broker_, requests);
    for (std::size_t i = 0; i < receipts.size(); ++i) {
      if (!receipts[i]) continue;
      const auto& listed = receipts[i]->messages;
      const bool is_repeat = !listed.empty() && listed.front().repeat != repeat_kind::none;
      ++(is_repeat ? counts_.repeats : counts_.sent);
      append_offset(sent_, queue_.id, offsets[i], false);
    }
    for (const auto& one : receipts)
      if (!one) refuse(broker_, one.error());
    if (size_of(sent_, false) >= step) record_sent();
  }

  void record_sent() { settle(std::exchange(sent_, {})); }

  std::int64_t settle(std::vector<settled_range> ranges) const {
    if (ranges.empty() || !is_dead_letter_topic(queue_.topic)) return 0;
    return cluster_
      .ask_broker<dead_letters_settled>(broker_, settle_dead_letters{group_, std::move(ranges)})
      .count;
  }

  const cluster_questions& cluster_;
  const group_name& group_;
  const message_queue& queue_;
  log_position seen_until_;
  redelivery_counts& counts_;
  broker_info broker_;
  std::vector<settled_range> sent_; ///< and not recorded yet
};

} // namespace

bool message_choice::has_conditions() const {
  return !key.empty() || !tags.empty() || !sql.empty() || stored.begin > 0
         || stored.end < INT64_MAX;
}

message_query message_choice::applied_to(message_query query) const {
  query.key = key;
  query.tags = tags;
  query.sql = sql;
  query.stored = stored;
  return query;
}

std::int64_t size_of(const std::vector<settled_range>& ranges, bool is_discarded) {
  std::int64_t count = 0;
  for (const auto& one : ranges)
    if (one.is_discarded == is_discarded) count += one.end - one.from;
  return count;
}

bool visit_dead_letters_with_id(const cluster_questions& cluster, const dead_letter_index& index,
                                const std::string& id, std::vector<list_gap>& gaps,
                                const message_cursor::visitor& visit) {
  const bool is_found =
    !index.queues.empty()
    && visit_with_id(cluster, dead_letter_topic_of(index.group), id, gaps, visit);
  index.add_gaps(gaps);
  return is_found;
}

chosen_messages choose_dead_letters(const cluster_questions& cluster,
                                    const dead_letter_index& index, const message_choice& choice,
                                    bool discards) {
  check_choice(choice);
  chosen_messages chosen;
  superseded_check is_superseded{cluster};
  const auto take = [&](const listed_message& one) {
    if (index.state_of(one.message) == dead_letter_state::waiting)
      add_chosen(chosen, one.message, discards || is_superseded(one.message));
    else
      ++chosen.passed_over;
  };
  for (const auto& id : choice.ids)
    if (!visit_dead_letters_with_id(cluster, index, id, chosen.gaps, take))
      refuse_not_found("group " + index.group.value + " has no dead letter " + id,
                       unreachable_in(chosen.gaps));
  if (discards && choice.ids.empty() && !choice.has_conditions() && choice.count_max == INT64_MAX) {
    for (const auto& [name, queue] : index.queues) { // also corrupt ones, which no list has
      auto from = std::max(queue.passed, queue.bounds.min);
      for (const auto& one : queue.settled) {
        if (from < one.from) chosen.ranges[name].push_back({name.id, from, one.from, true});
        from = std::max(from, one.end);
      }
      if (from < queue.bounds.max)
        chosen.ranges[name].push_back({name.id, from, queue.bounds.max, true});
    }
    index.add_gaps(chosen.gaps);
  } else if (choice.ids.empty()) {
    chosen.gaps =
      index.read(cluster, choice.applied_to(index.query(false)), {.count = choice.count_max}, take)
        .gaps;
  }
  sort_chosen(chosen);
  return chosen;
}

chosen_messages choose_messages(const cluster_questions& cluster, const topic_name& topic,
                                const group_name& group, const message_choice& choice) {
  check_choice(choice);
  chosen_messages chosen;
  superseded_check is_superseded{cluster};
  const auto masters = cluster.find_masters().there;
  const auto index = index_dead_letters(cluster, group); // before the search for redeliveries
  chosen.seen_until = index.log_ends;
  const auto retried = ids_of_retries(cluster, group, masters);
  pop_retry_check find_pop_retries{cluster, masters, group};
  dead_letter_tally dead{cluster, index};
  std::vector<received_message> found; // and not looked at yet
  const auto look_at_found = [&] {
    const auto is_popped_again = find_pop_retries(found);
    for (std::size_t i = 0; const auto& one : std::exchange(found, {})) {
      if (is_popped_again[i++]
          || ((!retried || retried->contains(one.msg_id()))
              && std::ranges::any_of(copies_of(cluster, masters, group, one), is_pending))) {
        ++chosen.passed_over;
        continue;
      }
      const bool is_left_out = is_superseded(one);
      add_chosen(chosen, one, is_left_out);
      if (!is_left_out) dead.add(one);
    }
  };
  const auto take = [&](const listed_message& one) {
    constexpr std::size_t together_max = 32; // each may have 4 MiB
    found.push_back(one.message);
    if (found.size() == together_max) look_at_found();
  };
  for (const auto& id : choice.ids)
    if (!visit_with_id(cluster, topic, id, chosen.gaps, take))
      refuse_not_found("topic " + topic.value + " has no message with the id " + id,
                       unreachable_in(chosen.gaps));
  if (choice.ids.empty())
    chosen.gaps = message_cursor{cluster, choice.applied_to({topic})}
                    .read({.count = choice.count_max}, take)
                    .gaps;
  look_at_found();
  chosen.dead_letters = dead.count();
  sort_chosen(chosen);
  return chosen;
}

void redeliver(const cluster_questions& cluster, const group_name& group,
               const chosen_messages& chosen, const message_queue& queue,
               redelivery_counts& counts) {
  const auto seen = chosen.seen_until.find(queue.broker);
  if (seen == chosen.seen_until.end() && !is_dead_letter_topic(queue.topic))
    refuse(errc::system_busy, "broker " + queue.broker.value
                                + " did not respond when the messages were chosen; try again");
  queue_redelivery{cluster, group, queue,
                   seen == chosen.seen_until.end() ? log_position{} : seen->second, counts}
    .run(chosen.ranges.at(queue));
}

} // namespace cafmq::administration
