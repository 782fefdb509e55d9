#include "runtime/admin/group_facts.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "actors/rules/group_rules.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/codec/retry_origin.hpp"
#include "messages/delay.hpp"
#include "messages/lite.hpp"
#include "messages/names.hpp"
#include "runtime/admin/failure_history.hpp"
#include "runtime/admin/message_cursor.hpp"
#include "runtime/admin/scheduled_requests.hpp"

namespace cafmq::administration {

namespace {

std::string topic_behind_wait(const received_message& message) {
  auto own = destination_of(message).value;
  return own.empty() ? std::string{message.queue_topic()} : own;
}

group_settings stored_settings_of(const cluster_questions& cluster, const broker_info& broker,
                                  const group_name& group) {
  return cluster.ask_broker<group_config>(broker, get_group_config{group})
    .settings.value_or(group_settings{});
}

stored_place stored_place_of(const received_message& message) {
  return {{{{std::string{message.queue_topic()}}, {message.queue_id()}}, {message.queue_offset()}},
          message.store_timestamp(),
          property_block_of(message)};
}

pass_history passes_in(const group_settings& settings, const received_message& message) {
  return passes_of(settings.observed, stored_place_of(message).position, message.store_timestamp());
}

get_message_progress progress_request(const group_name& group, const received_message& message) {
  get_message_progress request{group, stored_place_of(message).position};
  for (const std::string_view name : {property::sharding_key, lite_topic_property})
    if (const auto value = message.property(name); !value.empty())
      append_property(request.properties, name, value);
  return request;
}

/// Only an operator's copy has waited without a failure.
copy_facts facts_of_copy(copy_facts::place where, const received_message& copy) {
  return {where, copy.store_timestamp(), copy.commit_log_offset(), copy.reconsume_times(),
          copy.reconsume_times() == 0
            && (where == copy_facts::place::scheduled || !copy.property(property::delay).empty())};
}

bool is_copy_of(const received_message& message, const received_message& other) {
  return other.msg_id() == message.msg_id()
         && application_topic_of(other) == application_topic_of(message);
}

/// The records of this response that have the id and the application's topic of `message`.
std::vector<received_message> copies_in(const found_messages& found, const broker_info& broker,
                                        const received_message& message) {
  const auto name = std::make_shared<const std::string>(broker.name.value);
  std::vector<received_message> copies;
  std::uint32_t at = 0;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (received_message one{found.records, at, name}; is_copy_of(message, one))
      copies.push_back(std::move(one));
    at += static_cast<std::uint32_t>(record.size);
  });
  return copies;
}

/// Searches one master for the copies of a message.
class copy_search {
public:
  copy_search(const cluster_questions& cluster, const broker_info& broker, const group_name& group,
              const received_message& message, std::vector<copy_facts>& found)
      : cluster_(cluster), broker_(broker), group_(group), message_(message), found_(found) {}

  /// In the order in which a message moves, so that one that moves meanwhile is not missed. From
  /// the retry topic it can be scheduled again. A copy that has left the schedule between two looks
  /// may have reached the retry topic after the look there, which is then repeated.
  void run() {
    if (try_scheduled()) {
      for (int looks = 1; add_retries() && looks < retry_looks_max; ++looks)
        if (!add_scheduled()) break;
    } else {
      add_retries();
      infer_scheduled();
    }
    add_dead_letters();
  }

private:
  /// The newest ones decide.
  static constexpr std::int32_t copies_max = 16;
  static constexpr int retry_looks_max = 4;

  std::span<const copy_facts> own_copies() const {
    return std::span{found_}.subspan(static_cast<std::size_t>(first_));
  }

  void forget(copy_facts::place where) {
    const auto is_there = [&](const copy_facts& one) { return one.where == where; };
    found_.erase(std::remove_if(found_.begin() + first_, found_.end(), is_there), found_.end());
  }

  /// Without a topic, too many records are an error.
  std::vector<received_message> stored_in(const topic_name& topic) const {
    const std::int32_t count_max = topic.value.empty() ? 64 : copies_max;
    const auto found = cluster_.try_broker<found_messages>(
      broker_, cafmq::query_messages{topic, message_.msg_id(), count_max});
    if (!found && code_of(found.error()) == errc::topic_not_exist) return {};
    if (!found) refuse(broker_, found.error());
    return copies_in(*found, broker_, message_);
  }

  /// Replaces those of the last look. Returns whether one of them has left the schedule.
  bool add_scheduled() {
    std::set<std::int64_t> left;
    for (const auto& one : own_copies())
      if (one.where == copy_facts::place::scheduled) left.insert(one.position);
    forget(copy_facts::place::scheduled);
    message_cursor cursor{cluster_,
                          {.topic = retry_topic_of(group_),
                           .key = message_.msg_id(),
                           .due = time_range{},
                           .broker = broker_.name.value}};
    const auto end = cursor.read({.count = copies_max}, [&](const listed_message& one) {
      if (!is_copy_of(message_, one.message)) return;
      found_.emplace_back(facts_of_copy(copy_facts::place::scheduled, one.message)).due = one.due;
      left.erase(found_.back().position);
    });
    refuse_gaps(end.gaps);
    return !left.empty();
  }

  bool try_scheduled() {
    try {
      add_scheduled();
      return true;
    } catch (const refused& end) {
      if (end.why.code != errc::no_permission) throw;
      return false;
    }
  }

  /// That list needs a permission on all topics. A retry that has not arrived is still scheduled.
  void infer_scheduled() {
    std::int64_t arrived = -1;
    for (const auto& one : own_copies())
      arrived = std::max(arrived, one.position);
    for (const auto& one : stored_in({}))
      if (destination_of(one) == retry_topic_of(group_) && one.commit_log_offset() > arrived)
        found_.push_back(facts_of_copy(copy_facts::place::scheduled, one));
  }

  bool add_retries() {
    forget(copy_facts::place::retry_topic);
    const auto copies = stored_in(retry_topic_of(group_));
    if (copies.empty()) return false;
    const auto settings = stored_settings_of(cluster_, broker_, group_);
    for (const auto& one : copies) {
      auto& added = found_.emplace_back(facts_of_copy(copy_facts::place::retry_topic, one));
      added.progress =
        cluster_.ask_broker<message_progress>(broker_, progress_request(group_, one));
      added.passes = passes_in(settings, one);
    }
    return true;
  }

  void add_dead_letters() {
    const auto known = cluster_.ask_broker<dead_letter_queues>(broker_, get_dead_letters{group_});
    if (known.queues.empty()) return; // reading them needs more permissions
    for (const auto& one : stored_in(dead_letter_topic_of(group_))) {
      auto& added = found_.emplace_back(facts_of_copy(copy_facts::place::dead_letters, one));
      if (const auto queue =
            std::ranges::find(known.queues, queue_id{one.queue_id()}, &dead_letter_queue::queue);
          queue != known.queues.end())
        added.decision = state_in(*queue, {one.queue_offset()});
    }
  }

  const cluster_questions& cluster_;
  const broker_info& broker_;
  const group_name& group_;
  const received_message& message_;
  std::vector<copy_facts>& found_;
  std::ptrdiff_t first_ = std::ssize(found_); ///< of this master's
};

void add_copies(const cluster_questions& cluster, const std::vector<broker_info>& masters,
                const received_message& message, group_facts& facts) {
  facts.copies = copies_of(cluster, masters, facts.group, message);
  if (facts.copies.empty() && facts.progress && facts.progress->stage != delivery_stage::finished)
    return;
  auto newest = message.store_timestamp();
  for (const auto& one : facts.copies)
    newest = std::max(newest, one.stored);
  facts.may_lack_copies = failures_lost_until(cluster, masters, facts.group) >= newest;
}

/// Those of `groups` for which a copy of the message was stored. A master that cannot be asked adds
/// none.
std::set<group_name> owners_of_copies(const cluster_questions& cluster,
                                      const std::vector<broker_info>& masters,
                                      const std::set<group_name>& groups,
                                      const received_message& message) {
  std::set<group_name> owners;
  if (groups.empty()) return owners;
  const auto query_of = [&](const topic_name& topic, std::int32_t count_max) {
    cafmq::query_messages query{topic, message.msg_id(), count_max};
    query.skips_tier = true; // the trace of a recent message must not wait for a bucket
    return query;
  };
  constexpr std::int32_t records_max = 64;
  for (const auto& broker : masters) {
    std::vector<caf::expected<found_messages>> responses;
    responses.push_back(cluster.try_broker<found_messages>(broker, query_of({}, records_max)));
    if (!responses.front()) {
      const auto code = code_of(responses.front().error());
      if (code == errc::request_timeout || code == errc::broker_not_exist) continue;
      std::vector<cafmq::query_messages> each; // it has too many for one response
      for (const auto topic : {schedule_topic, timer_topic})
        each.push_back(query_of({std::string{topic}}, records_max));
      for (const auto& group : groups) {
        each.push_back(query_of(retry_topic_of(group), 2));
        each.push_back(query_of(dead_letter_topic_of(group), 2));
      }
      responses = cluster.ask_many<found_messages>(broker, each);
    }
    for (const auto& response : responses) {
      if (!response) continue;
      for (const auto& one : copies_in(*response, broker, message))
        if (const auto owner = owner_of_copy(one); groups.contains(owner)) owners.insert(owner);
    }
  }
  return owners;
}

struct message_readers {
  const cluster_questions& cluster;
  const std::vector<broker_info>& masters;
  const broker_info& broker; ///< that has the message
  const received_message& message;

  /// The progress was read before, so a copy that a failure has made since is found.
  void complete(const group_summary& group, group_facts& facts) const {
    const auto settings_of = [&](const group_name& one) {
      return stored_settings_of(cluster, broker, one);
    };
    add_copies(cluster, masters, message, facts);
    const auto was_handed_over = [&](const group_name& parent) {
      return std::ranges::any_of(
        parent == group.group ? facts.copies : copies_of(cluster, masters, parent, message),
        [](const copy_facts& one) {
          return one.where == copy_facts::place::retry_topic && !one.is_resent;
        });
    };
    const auto own = settings_of(group.group);
    facts.is_lane = lane_in(own).has_value();
    facts.passes = passes_in(own, message);
    facts.excluded = exclusion_of(group, stored_place_of(message), settings_of, was_handed_over);
  }

  /// For a group that does not read the topic. Returns whether it has copies of its own: a closed
  /// lane has handed its retries over.
  bool complete_by_copies(group_facts& facts) const {
    add_copies(cluster, masters, message, facts);
    if (!lane_in(stored_settings_of(cluster, broker, facts.group))) return !facts.copies.empty();
    return std::ranges::any_of(facts.copies, &copy_facts::is_resent);
  }

  /// There can be thousands of groups. One without offsets may be a broadcasting one.
  std::map<group_name, group_facts> find(const std::vector<group_summary>& groups) const {
    const auto is_its_topic = [&](const auto& one) {
      return one.topic.value == message.queue_topic();
    };
    std::vector<const group_summary*> asked;
    std::vector<get_message_progress> requests;
    for (const auto& one : groups)
      if (std::ranges::any_of(one.subscriptions, is_its_topic)
          || std::ranges::any_of(one.topics, is_its_topic)
          || (one.topics.empty() && one.members == 0)) {
        asked.push_back(&one);
        requests.push_back(progress_request(one.group, message));
      }
    const auto responses = cluster.ask_many<message_progress>(broker, requests);
    std::map<group_name, group_facts> found;
    for (std::size_t i = 0; i < asked.size(); ++i) {
      const auto& group = *asked[i];
      const auto& progress = responses[i];
      const bool subscribes = std::ranges::any_of(group.subscriptions, is_its_topic);
      if (progress && (subscribes || progress->has_offset || progress->broadcast.members > 0))
        found[group.group] = {group.group, *progress};
      else if (!progress && code_of(progress.error()) != errc::group_not_exist
               && (subscribes || !group.topics.empty()))
        found[group.group] = {.group = group.group, .problem = sentence(progress.error())};
    }
    return found;
  }
};

template <class Action>
void note_problem(group_facts& facts, Action action) {
  try {
    if (facts.problem.empty()) action();
  } catch (const refused& end) {
    facts.problem = end.why.sentence;
  }
}

} // namespace

topic_name application_topic_of(const received_message& message) {
  const auto topic = topic_behind_wait(message);
  const auto origin = message.property(property::retry_topic);
  return {has_trusted_origin(topic) && !origin.empty() ? std::string{origin} : topic};
}

std::string property_block_of(const received_message& message) {
  std::string block;
  for (const auto& [name, value] : message.properties())
    append_property(block, name, value);
  return block;
}

group_name owner_of_copy(const received_message& message) {
  const auto topic = topic_behind_wait(message);
  for (const auto prefix : {retry_topic_prefix, dead_letter_topic_prefix})
    if (topic.starts_with(prefix)) return {topic.substr(prefix.size())};
  return {};
}

std::vector<copy_facts> copies_of(const cluster_questions& cluster,
                                  const std::vector<broker_info>& masters, const group_name& group,
                                  const received_message& message) {
  std::vector<copy_facts> found;
  for (const auto& broker : masters)
    copy_search{cluster, broker, group, message, found}.run();
  return found;
}

std::vector<bool> have_pop_retries(const cluster_questions& cluster, const broker_info& broker,
                                   const group_name& group,
                                   const std::vector<received_message>& messages) {
  std::vector<get_message_progress> requests;
  requests.reserve(messages.size());
  for (const auto& one : messages)
    requests.push_back(progress_request(group, one));
  std::vector<bool> result;
  for (const auto& progress : cluster.ask_master_many<message_progress>(broker, requests)) {
    if (!progress && code_of(progress.error()) != errc::group_not_exist)
      refuse(broker, progress.error());
    result.push_back(progress
                     && (progress->stage == delivery_stage::returned
                         || (progress->stage == delivery_stage::held && progress->deliveries > 1)));
  }
  return result;
}

std::vector<group_facts> group_facts_of(const cluster_questions& cluster,
                                        const std::vector<broker_info>& masters,
                                        const received_message& message) {
  if (const auto owner = owner_of_copy(message); !owner.value.empty()) {
    group_facts facts{owner};
    note_problem(facts, [&] { add_copies(cluster, masters, message, facts); });
    return {std::move(facts)};
  }
  const auto broker = cluster.masters({.broker = message.broker()}).front();
  const message_readers readers{cluster, masters, broker, message};
  auto groups = cluster.ask_broker<group_list>(broker, list_groups{true}).groups;
  std::erase_if(groups, [](const group_summary& one) { return !one.consumers; });
  auto found = readers.find(groups);
  std::set<group_name> closed_lanes; // they keep no offsets
  for (auto& entry : found)
    note_problem(entry.second, [&] {
      const auto settings = stored_settings_of(cluster, broker, entry.first);
      if (const auto lane = closed_lane_of(entry.first, settings, stored_place_of(message)))
        closed_lanes.insert(*lane);
    });
  for (const auto& lane : closed_lanes)
    found[lane] = {lane, message_progress{delivery_stage::finished}};
  std::set<group_name> others; // they can have a redelivery, or a retry of a former topic
  for (const auto& group : groups)
    if (!found.contains(group.group)) others.insert(group.group);
  const auto owners = owners_of_copies(cluster, masters, others, message);
  std::vector<group_facts> all;
  for (const auto& group : groups)
    if (auto entry = found.extract(group.group)) {
      auto& facts = all.emplace_back(std::move(entry.mapped()));
      note_problem(facts, [&] { readers.complete(group, facts); });
    } else if (owners.contains(group.group)) {
      group_facts facts{group.group};
      bool is_shown = true;
      note_problem(facts, [&] { is_shown = readers.complete_by_copies(facts); });
      if (is_shown) all.push_back(std::move(facts));
    }
  return all;
}

} // namespace cafmq::administration
