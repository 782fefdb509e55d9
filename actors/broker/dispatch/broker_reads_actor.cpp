#include "actors/broker/dispatch/broker_reads_actor.hpp"

#include <algorithm>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/shared/request_checks.hpp"
#include "actors/broker/shared/step_limit.hpp"
#include "actors/broker/shared/topic_readers.hpp"
#include "actors/rules/lite_rules.hpp"
#include "actors/rules/member_selection.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/request_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"

namespace cafmq::front_door {

struct read_table {
  /// Its leases are revoked when it is destroyed.
  class lease_flag {
  public:
    lease_flag() = default;
    lease_flag(const lease_flag&) = delete;
    lease_flag& operator=(const lease_flag&) = delete;
    ~lease_flag() { *is_revoked_ = true; }
    read_lease::flag get() const { return is_revoked_; }

  private:
    std::shared_ptr<std::atomic<bool>> is_revoked_ = std::make_shared<std::atomic<bool>>(false);
  };
  struct reader {
    group_reader_handle actor;
    std::int64_t demand = 0;
  };

  std::map<std::size_t, lease_flag> topics; ///< by `flag_number`
  std::map<group_name, lease_flag> groups;
  std::map<group_name, reader> readers;
  topic_readers pulled; ///< where pulls may wait, by `reader_key`
  std::uint32_t priority_pops = 0;
};

namespace {

group_name reader_key(const state& broker, const group_name& group) {
  return broker.groups->catalog().find(group) == nullptr ? group_name{} : group;
}

/// Topics share a limited number of flags, so that all can be revoked in one step. A needless
/// revocation only repeats a read.
std::size_t flag_number(const topic_name& topic) {
  return static_cast<std::uint32_t>(java_hash(topic.value)) % entries_per_step;
}

read_lease lease_for(const state& broker, const group_name& group, const topic_config& topic) {
  return {broker.reads->groups[reader_key(broker, group)].get(),
          broker.reads->topics[flag_number(topic.topic)].get()};
}

read_facts facts_of(const state& broker, const group_name& group, const topic_config& topic) {
  const auto duty = duty_of(broker);
  return {broker.config,
          topic,
          broker.groups->catalog().find(group),
          broker.lanes->family_of(group),
          broker.layouts->record_in_force(topic.topic),
          duty == broker_duty::following,
          broker.topics->has_joined_cluster() && broker.parts.counters->may_lack_groups
            && duty == broker_duty::leading};
}

/// The same rules hold for pops and pulls.
caf::expected<const topic_config*> topic_to_read(const state& broker, const local_pull& pull) {
  if (auto refused =
        check_pull_group(broker.config, broker.groups->catalog().find(pull.group), pull);
      refused && !broker.lanes->is_handed_over(pull.group, pull.topic)
      && !planted(bug::ignore_pause))
    return refused;
  if (auto refused = broker.lanes->check_member(pull.group, pull.broadcasting)) return refused;
  const auto* topic = broker.topics->find_open(pull.topic);
  if (auto refused = check_pull_topic(broker.config, topic, pull)) return refused;
  if (pull.topic.value.starts_with(light_prefix))
    if (const auto family = broker.lanes->family_of(pull.group);
        family && family->parent != pull.group)
      return make_error(errc::no_permission,
                        "group " + pull.group.value
                          + " is a lane, and lanes do not work with light queues");
  return topic;
}

caf::expected<const topic_config*> topic_to_pop(const state& broker, const group_name& group,
                                                const topic_name& name, queue_id queue = {}) {
  local_pull first;
  first.group = group;
  first.topic = name;
  first.queue = queue;
  return topic_to_read(broker, first);
}

/// Only this replica knows the selector.
void select_also(read_policy& policy, const std::shared_ptr<const record_selector>& added) {
  policy.replicas = read_policy::replica_choice{};
  policy.selects = both_selectors(added, policy.selects);
}

/// Its lease is set only if `needs_lease`, or if the policy is not plain.
caf::expected<read_grant> grant_for(pointer self, const local_pull& pull, const topic_config& topic,
                                    bool needs_lease) {
  auto facts = facts_of(self->state, pull.group, topic);
  facts.is_ordered_member =
    pull.broadcasting && self->state.groups->broadcasts().may_keep_order(pull.group, pull.client);
  auto queue = queue_actor(self, topic, pull.queue);
  if (!queue) return queue.error();
  self->state.reads->pulled.add(reader_key(self->state, pull.group), topic.topic);
  read_grant grant{policy_for(facts, pull), {}, std::move(*queue)};
  if (const auto unfinished = self->state.parts.counters->finished.selector_for(pull))
    select_also(grant.policy, unfinished);
  if (auto& groups = self->state.groups->consumers(); grant.policy.asks_group) {
    if (const auto* actor = groups.living(pull.group))
      grant.group = *actor;
    else
      groups.with_group(pull.group, [](const auto&) {});
    grant.policy.is_held = !grant.group;
  }
  if (needs_lease || !grant.policy.is_plain())
    grant.lease = lease_for(self->state, pull.group, topic);
  if (facts.family) self->state.lanes->note_grant(*facts.family, pull.group, topic, grant.policy);
  return grant;
}

/// A new broker learns its cluster's topics before their groups' settings. Until then, any group of
/// a topic with a layout may be a FIFO group. Order harms no other, but it would defeat priorities.
bool may_be_fifo_elsewhere(const state& broker, const topic_config& topic,
                           const group_settings& group) {
  if (group.revision != 0 || type_of(topic) == message_type::priority) return false;
  const auto* record = broker.layouts->record_of(topic.topic);
  return record != nullptr && broker.topics->table().adopts_topics()
         && (!record->is_agreed || record->layout.size() > 1);
}

std::int32_t deliveries_max_of(const group_settings& group) {
  return std::min(group.retry_times_max, INT32_MAX - 1) + 1;
}

template <class Reply, class Request>
caf::result<Reply> pass_pop(pointer self, Request& request, const topic_config& topic) {
  request.lease = lease_for(self->state, request.group, topic);
  const auto facts = facts_of(self->state, request.group, topic);
  auto policy = policy_for(facts, request);
  if (facts.family && !request.is_handover) {
    const bool sets_filter =
      request.purpose == pop_purpose::take || request.filter != message_filter{};
    self->state.lanes->note_read(
      *facts.family, {request.group, topic, sets_filter ? &request.filter : nullptr, true});
  }
  if (policy.is_plain()) return self->state.groups->consumers().pass<Reply>(request);
  const auto grant =
    std::make_shared<const read_grant>(read_grant{std::move(policy), request.lease});
  const auto reader = reader_of(self, request.group);
  // A held pop must not create its group, which may be about to arrive from another broker.
  if (grant->policy.is_held) return self->delegate(reader, granted<Request>{request, grant});
  return self->state.groups->consumers().pass<Reply>(
    request, [=](auto& delegator, const consumer_group_handle& group) {
      return delegator.delegate(reader, granted<Request>{request, grant, group});
    });
}

using groups_by_topic = std::map<topic_name, std::set<group_name>>;

/// Any topic that an unknown group has pulled may have a poll from before one of these was known.
void end_pulls_from(pointer self, const topic_name& first, const std::set<group_name>& groups,
                    groups_by_topic waiting) {
  const auto& topics = self->state.reads->pulled.topics_of({});
  auto next = topics.lower_bound(first);
  for (std::size_t i = 0; i < entries_per_step && next != topics.end(); ++i, ++next)
    waiting[*next] = groups;
  for (const auto& [topic, readers] : waiting)
    end_pulls_in(self, topic, {}, readers);
  if (next != topics.end())
    self->send(self, posted_task{[=, rest = *next] { end_pulls_from(self, rest, groups, {}); }});
}

/// The long polls of these groups get an empty response.
void end_pulls_of(pointer self, const std::set<group_name>& groups) {
  groups_by_topic waiting;
  for (const auto& group : groups)
    for (const auto& topic : self->state.reads->pulled.topics_of(group))
      waiting[topic].insert(group);
  end_pulls_from(self, {}, groups, std::move(waiting));
}

void end_reader(pointer self, const group_reader_handle& reader) {
  self->demonitor(reader.address());
  self->send_exit(reader, caf::exit_reason::user_shutdown);
}

} // namespace

std::shared_ptr<read_table> make_read_table() { return std::make_shared<read_table>(); }

caf::result<pulled_messages> take_pull(pointer self, local_pull& pull) {
  auto& broker = self->state;
  const auto topic = topic_to_read(broker, pull);
  if (!topic) return topic.error();
  if (broker.groups->catalog().find(pull.group) == nullptr && !is_tools_group(pull.group)
      && !check_duty(broker, service::groups))
    self->state.groups->catalog().remember(pull.group);
  broker.groups->broadcasts().note_pull(pull);
  const auto family = pull.broadcasting ? nullptr : broker.lanes->family_of(pull.group);
  if (family) self->state.lanes->note_read(*family, {pull.group, **topic, &pull.filter});
  auto grant = grant_for(self, pull, **topic, false);
  if (!grant) return grant.error();
  if (grant->policy.is_plain()) {
    apply_policy(grant->policy, pull);
    return self->delegate(grant->queue, std::move(pull));
  }
  if (family)
    if (auto replayed = self->state.lanes->replay(family, pull, *grant))
      return std::move(*replayed);
  const auto reader = reader_of(self, pull.group);
  return self->delegate(
    reader,
    granted<local_pull>{std::move(pull), std::make_shared<const read_grant>(std::move(*grant))});
}

caf::result<read_granted> grant_read(pointer self, const get_read_grant& request) {
  const auto topic = topic_to_read(self->state, request.pull);
  if (!topic) return topic.error();
  auto grant = grant_for(self, request.pull, **topic, true);
  if (!grant) return grant.error();
  return read_granted{std::make_shared<const read_grant>(std::move(*grant))};
}

caf::result<popped_messages> take_pop(pointer self, local_pop& request) {
  const auto& broker = self->state;
  const auto* settings = broker.groups->catalog().find(request.group);
  const auto found =
    topic_to_pop(broker, request.group, request.topic, {std::max(request.queue.value, 0)});
  if (!found) return found.error();
  if (auto refused = check_not_lite_group(request.group, settings)) return refused;
  const auto* topic = *found;
  request.queues = topic->read_queues;
  static const group_settings usual;
  const auto& group = settings != nullptr ? *settings : usual;
  request.deliveries_max = request.is_handover ? INT32_MAX : deliveries_max_of(group);
  const auto family = broker.lanes->family_of(request.group);
  const bool is_fifo = group.consume_orderly
                       || (family && family->parent != request.group && family->has_ordered_parent);
  const bool is_ordered_consumer =
    !request.is_handover
    && (group.consume_orderly ? family && family->parent == request.group
                              : request.order != pop_order::none);
  const bool pops_fifo_topic = !request.is_handover && type_of(*topic) == message_type::fifo
                               && !planted(bug::pop_fifo_topic_unordered);
  // The retry topic has its resent dead letters, and what its lanes have handed over.
  const bool pops_fifo_retries =
    !request.is_handover && group.observed.pops_fifo_topic && is_retry_topic(request.topic);
  if (request.order == pop_order::none
      && (is_fifo || pops_fifo_topic || pops_fifo_retries
          || may_be_fifo_elsewhere(broker, *topic, group)))
    request.order = pop_order::one_by_one;
  request.is_by_priority = type_of(*topic) == message_type::priority;
  if (request.is_by_priority) {
    // Each run of 100 pops has each percentile once, and the same ones in every simulation.
    const auto percentile =
      static_cast<std::int32_t>(broker.reads->priority_pops++ % 100 * 37 % 100);
    request.is_by_priority = percentile < priority_factor(group);
    request.is_first_queue_highest = !broker.config.priority_order_asc;
    request.takes_retries_last =
      percentile >= broker.config.pop_from_retry_probability_for_priority;
  }
  auto& consumers = self->state.groups->consumers();
  if (is_ordered_consumer) consumers.note_ordered_consumer(request.group);
  if (pops_fifo_topic)
    consumers.note_ordered_consumer(request.group, &observed_consumers::pops_fifo_topic);
  return pass_pop<popped_messages>(self, request, *topic);
}

caf::result<lite_topics_synced> take_lite_sync(pointer self, local_lite_sync& request) {
  if (auto refused = check_lite_sync(request)) return refused;
  const auto topic = topic_to_pop(self->state, request.group, request.topic);
  if (!topic) return topic.error();
  const auto* settings = self->state.groups->catalog().find(request.group);
  if (auto refused = check_lite_group(request.group, settings, **topic)) return refused;
  request.queues = (*topic)->read_queues;
  request.is_exclusive = has_exclusive_lite_topics(*settings);
  return self->state.groups->consumers().pass<lite_topics_synced>(request);
}

caf::result<popped_lite> take_lite_pop(pointer self, local_lite_pop& request) {
  if (request.filter != message_filter{})
    return make_error(errc::invalid_parameter, "a lite consumer cannot have a filter");
  const auto topic = topic_to_pop(self->state, request.group, request.topic);
  if (!topic) return topic.error();
  const auto* settings = self->state.groups->catalog().find(request.group);
  if (auto refused = check_lite_group(request.group, settings, **topic)) return refused;
  request.queues = (*topic)->read_queues;
  request.deliveries_max = deliveries_max_of(*settings);
  request.expiration = lite_expiration_of(**topic);
  if (const auto* record = self->state.layouts->record_in_force(request.topic))
    for (queue_id id; !record->barriers.empty() && id.value < request.queues; ++id.value)
      request.barriers.push_back(barriers_in(*record, id));
  if (const auto* retries = self->state.topics->find_open(retry_topic_of(request.group));
      retries != nullptr && retries->readable())
    request.retry_queues = retries->read_queues;
  return pass_pop<popped_lite>(self, request, **topic);
}

group_reader_handle reader_of(pointer self, const group_name& group) {
  auto& broker = self->state;
  const auto key = reader_key(broker, group);
  auto& reader = broker.reads->readers[key].actor;
  if (reader) return reader;
  reader = broker.parts.make_group_reader(self->system(), broker.parts.home, key, self);
  self->monitor(reader);
  self->send(reader, count_deliveries{broker.lanes->published()});
  return reader;
}

caf::result<other_demands> take_demand(pointer self, const exchange_demands& request) {
  auto& readers = self->state.reads->readers;
  if (const auto known = readers.find(request.group); known != readers.end())
    known->second.demand = request.per_second;
  auto promise = self->make_response_promise<other_demands>();
  self->state.peers->ask_for_demands(request.group,
                                     [=](const std::vector<std::int64_t>& demands) mutable {
                                       promise.deliver(other_demands{demands});
                                     });
  return promise;
}

group_demand demand_of(const state& broker, const group_name& group) {
  const auto found = broker.reads->readers.find(group);
  return {found == broker.reads->readers.end() ? 0 : found->second.demand};
}

void note_group_changes(pointer self, const std::map<group_name, group_settings>& before) {
  const auto& broker = self->state;
  auto& reads = *broker.reads;
  std::set<group_name> changed;
  std::set<group_name> of_lanes;
  for (const auto& [group, former] : before) {
    const auto* now = broker.groups->catalog().find(group);
    if (broker.lanes->family_of(group)
        || (now != nullptr && (lane_in(*now) || !now->lane_history.empty())))
      of_lanes.insert(group);
    if (now != nullptr && changes_reads(former, *now)) changed.insert(group);
    if (now != nullptr) continue;
    for (const auto& topic : reads.pulled.remove(group))
      reads.pulled.add({}, topic);
    reads.groups.erase(group);
    if (const auto gone = reads.readers.extract(group)) end_reader(self, gone.mapped().actor);
  }
  changed.merge(broker.lanes->refresh(std::move(of_lanes)));
  auto touched = changed;
  for (const auto& [group, former] : before)
    touched.insert(group);
  self->state.groups->reports().update(touched);
  if (changed.empty()) return;
  for (const auto& group : changed) {
    reads.groups.erase(group);
    if (const auto reader = reads.readers.find(group); reader != reads.readers.end())
      self->send(reader->second.actor, read_policy_changed{});
    if (const auto* actor = broker.groups->consumers().living(group))
      self->send(*actor, read_policy_changed{});
  }
  end_pulls_of(self, changed);
}

void note_topic_change(pointer self, const topic_name& topic) {
  const auto& broker = self->state;
  self->state.groups->reports().update(topic);
  if (broker.topics->table().find(topic) == nullptr) broker.reads->pulled.remove(topic);
  revoke_reads(broker, topic);
  const auto* config = broker.topics->find_open(topic);
  const bool is_readable = config != nullptr && config->readable()
                           && (broker.config.broker_permission & permission::read) != 0;
  end_pulls_in(self, topic, {is_readable ? config->read_queues : 0}, {});
}

void revoke_reads(const state& broker, const topic_name& topic) {
  broker.reads->topics.erase(flag_number(topic));
}

void revoke_all_reads(const state& broker) { broker.reads->topics.clear(); }

bool was_pulled(const state& broker, const topic_name& topic) {
  return broker.reads->pulled.has_readers(topic);
}

void end_readers(pointer self) {
  for (const auto& [group, reader] : std::exchange(self->state.reads->readers, {}))
    end_reader(self, reader.actor);
}

bool bury_reader(const state& broker, const caf::actor_addr& who) {
  return std::erase_if(broker.reads->readers,
                       [&](const auto& one) { return one.second.actor.address() == who; })
         > 0;
}

} // namespace cafmq::front_door
