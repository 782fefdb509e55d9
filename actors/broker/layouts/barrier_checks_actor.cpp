#include <algorithm>
#include <cassert>

#include "actors/broker/layouts/layout_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/retired_brokers.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::layouts {

namespace {

/// A group that this broker does not know has consumed nothing.
void ask_unfinished(pointer self, const get_unfinished& request, const on_unfinished& then) {
  const auto fail = [=](const caf::error&) { then({true}); };
  if (self->broker.settings_of(request.group) == nullptr)
    return self->broker.request(self->broker.handle(), get_topic_stats{request.topic})
      .then(
        [=](const topic_stats& stats) {
          then({std::ranges::any_of(stats.queues, [&](const auto& one) {
            const auto at = static_cast<std::size_t>(one.queue.value);
            return at < request.ends.size() && one.bounds.min.value < request.ends[at];
          })});
        },
        fail);
  if (!self->broker.serves_groups()) return then({true});
  self->broker.with_group(request.group, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    self->broker.request(*group, request)
      .then([=](const unfinished_messages& found) { then(found); }, fail);
  });
}

/// From the last request to the first, in turn, because messages move from lanes to their parent.
void collect_unfinished(pointer self, std::vector<get_unfinished> requests,
                        const on_unfinished& then, unfinished_messages sum = {}) {
  if (requests.empty() || sum.may_be_any) return then(sum);
  auto request = std::move(requests.back());
  requests.pop_back();
  const auto stored = self->broker.readable_ends(request.topic);
  if (is_retry_topic(request.topic)) request.ends = stored;
  request.ends.resize(stored.size());
  std::ranges::transform(request.ends, stored, request.ends.begin(), std::ranges::min);
  ask_unfinished(self, request, [=](const unfinished_messages& found) mutable {
    sum.add(found);
    collect_unfinished(self, std::move(requests), then, std::move(sum));
  });
}

/// Stored messages, or expired ones that a group has popped and not acknowledged.
void find_any_earlier(pointer self, const get_unfinished& request, const on_unfinished& then) {
  const auto ask_groups = [=](const group_list& all) {
    std::vector<get_unfinished> requests;
    for (const auto& one : all.groups)
      if (std::ranges::count(one.topics, request.topic, &topic_lag::topic) > 0)
        requests.push_back({one.group, request.topic, request.ends});
    collect_unfinished(self, std::move(requests), then);
  };
  collect_unfinished(self, {request}, [=](const unfinished_messages& stored) {
    if (!stored.empty() || std::ranges::count(request.ends, 0) == std::ssize(request.ends))
      return then(stored);
    self->broker.request(self->broker.handle(), list_groups{})
      .then(ask_groups, [=](const caf::error&) { then({true}); });
  });
}

/// A broadcasting member keeps its offsets itself, and reports them when it is asked.
void ask_member(pointer self, const get_unfinished& request, const client_id& member,
                const on_unfinished& then) {
  const auto is_unfinished = [=](const auto& one) {
    const auto at = static_cast<std::size_t>(one.queue.value);
    if (at >= request.ends.size()) return false;
    const queue_offset end{request.ends[at]};
    return one.bounds.min < end
           && self->ports.first_unfinished(request.group, member, {request.topic, one.queue}) < end;
  };
  const auto readable = std::ssize(self->broker.readable_ends(request.topic));
  self->broker.request(self->broker.handle(), get_topic_stats{request.topic})
    .then(
      [=](const topic_stats& stats) {
        then({std::ranges::any_of(stats.queues, [&](const auto& one) {
          return one.queue.value < readable && is_unfinished(one);
        })});
      },
      [=](const caf::error&) { then({true}); });
}

void find_backlog(pointer self, const layout_record& record, const get_layout& request,
                  const on_unfinished& then) {
  const auto* barrier = barrier_before(record, request.version);
  const auto version = version_of(record.layout);
  // The others agree on layouts without a drained broker.
  const auto own = record.layout.find({record.broker});
  const bool is_left_behind =
    request.version > version && own != record.layout.end() && own->second.is_retired;
  if (barrier == nullptr && !is_left_behind) return then({});
  // No group gets the messages of a removed broker, until an operator opens its topic again.
  if (own != record.layout.end() && own->second.is_removed) return then({});
  const get_unfinished earlier{request.group, request.topic,
                               barrier != nullptr ? barrier->offsets
                                                  : self->broker.readable_ends(request.topic)};
  if (!request.member.value.empty()) return ask_member(self, earlier, request.member, then);
  if (!request.group.value.empty())
    return collect_unfinished(self, self->ports.holders_of(earlier), then);
  // Each periodic comparison asks this.
  if (barrier != nullptr && record.is_agreed && request.version == version
      && own != record.layout.end() && !own->second.is_retired)
    return then({barrier->holders.contains(record.broker)});
  find_any_earlier(self, earlier, then);
}

/// A new group still finds messages at a drained broker, until an operator has removed that.
bool is_gone(pointer self, const ordered_topic& topic, const layout_reports::value_type& failed) {
  const auto& broker = failed.first;
  const auto share = topic.record.layout.find(broker);
  if (share == topic.record.layout.end() || !share->second.is_retired
      || !self->peers.knows_brokers())
    return false;
  const auto code = code_of(failed.second.error());
  return code == errc::topic_not_exist
         || (code == errc::broker_not_exist
             && (!self->peers.is_missing(broker)
                 || is_retired_by(self->broker.config().retired_brokers, broker)));
}

/// `was_passed`: the group has consumed later messages, so it does not wait for an absent broker.
void ask_holders(pointer self, const ordered_pointer& topic, const layout_barrier& barrier,
                 const check_barrier& reader, bool was_passed, const on_unfinished& then) {
  const std::tuple key{reader.group, reader.member, barrier.version, was_passed};
  topic->checks[key].push_back(then);
  if (topic->checks[key].size() > 1) return;
  std::set<broker_name> holders;
  for (const auto& [broker, share] : topic->record.layout)
    if (barrier.holders.contains(broker.value)) holders.insert(broker);
  const auto take = [=](const layout_reports& reports) {
    if (std::ranges::any_of(reports, [](const auto& one) { return !one.second; })) {
      self->peers.look_up(topic->name, [](const auto&) {});
      want_round(self, topic);
    }
    unfinished_messages sum;
    for (const auto& one : reports)
      if (!one.second)
        sum.add({!was_passed && !is_gone(self, *topic, one)});
      else if (const auto& groups = one.second->message_groups; one.second->has_backlog)
        sum.add({groups.empty(), {groups.begin(), groups.end()}});
    const auto waiting = topic->checks.extract(key);
    for (const auto& one : waiting.mapped())
      one(sum);
  };
  self->peers.ask_for_layouts(holders, {topic->name, barrier.version, reader.group, reader.member},
                              take);
}

void check_layout_barrier(pointer self, const check_barrier& request, const on_unfinished& then) {
  const auto ask = [=](const group_description& group) {
    const auto topic = find_ordered(self, request.queue.topic);
    const auto* barrier =
      topic ? barrier_before(topic->record, request.barrier.layout_version) : nullptr;
    // Its holders are not known yet, or the layout has changed and the read is repeated.
    if (barrier == nullptr || barrier->holders.empty()) return then({true});
    const bool was_passed = std::ranges::any_of(group.queues, [&](const group_queue& one) {
      return one.queue.topic == topic->name
             && one.committed > std::max(
                  barriers_in(topic->record, one.queue.id).at(barrier->version), one.min);
    });
    ask_holders(self, topic, *barrier, request, was_passed && !request.asks_all, then);
  };
  const auto fail = [=](const caf::error&) { then({true}); };
  if (request.member.value.empty())
    return self->broker.request(self->broker.handle(), describe_group{request.group})
      .then(ask, fail);
  const auto ask_as_group = [=](const topic_stats& stats) {
    group_description own;
    for (const auto& [id, bounds] : stats.queues) {
      const local_queue queue{request.queue.topic, id};
      const auto next = self->ports.first_unfinished(request.group, request.member, queue);
      own.queues.push_back({queue, {}, next, bounds.max, bounds.min});
    }
    ask(own);
  };
  self->broker.request(self->broker.handle(), get_topic_stats{request.queue.topic})
    .then(ask_as_group, fail);
}

void check_lane_barrier(pointer self, const check_barrier& request, const on_unfinished& then) {
  const auto& topic = request.queue.topic;
  if (self->broker.open_topic(topic) == nullptr) return then({true});
  std::vector<std::int64_t> ends(static_cast<std::size_t>(request.queue.id.value));
  ends.push_back(request.barrier.at.value);
  auto holders = self->ports.holders_of({request.group, topic, std::move(ends)});
  std::erase_if(holders,
                [&](const auto& one) { return one.group == request.group && one.topic == topic; });
  collect_unfinished(self, std::move(holders), then);
}

} // namespace

void check_first_barrier_needless(pointer self, const ordered_pointer& topic,
                                  const std::function<void(bool)>& then) {
  const auto& barriers = topic->record.barriers;
  assert(barriers.size() >= 3);
  std::set<broker_name> holders;
  for (const auto& [broker, share] : topic->record.layout)
    if (barriers[0].holders.contains(broker.value) || barriers[1].holders.contains(broker.value))
      holders.insert(broker);
  const auto has_none = [=](const layout_reports::value_type& one) {
    return one.second ? !one.second->has_backlog : is_gone(self, *topic, one);
  };
  self->peers.ask_for_layouts(
    holders, {topic->name, barriers[1].version},
    [=](const layout_reports& reports) { then(std::ranges::all_of(reports, has_none)); });
}

} // namespace cafmq::layouts

namespace cafmq {

caf::result<layout_report> layout_coordinator::report(const get_layout& request) {
  auto* const self = state_.get();
  if (self->broker.open_topic(request.topic) == nullptr) return make_error(errc::topic_not_exist);
  const auto topic = make_ordered(self, request.topic);
  if (!topic)
    return make_error(errc::not_supported, "topic " + request.topic.value + " has no layout");
  const auto record = topic->record;
  const bool is_for_group = !request.group.value.empty();
  if (!is_for_group && request.version > version_of(record.layout)) want_round(self, topic);
  auto promise = self->broker.promise<layout_report>();
  // The other broker relies on the layout, and on the progress with which a group has finished.
  const auto respond = [=](const unfinished_messages& found) {
    const auto& groups = found.message_groups;
    auto deliver = [to = promise, report = layout_report{record.layout,
                                                         !found.empty(),
                                                         {groups.begin(), groups.end()},
                                                         record.keys_until}](
                     const caf::error& why) mutable { why ? to.deliver(why) : to.deliver(report); };
    if ((is_for_group ? found.may_be_any : topic->is_confirmed)
        || self->broker.duty() == broker_duty::acting)
      return deliver({});
    self->ports.confirm([=](const caf::error& why) mutable {
      topic->is_confirmed |= !why && topic->record == record;
      deliver(why);
    });
  };
  layouts::find_backlog(self, record, request, respond);
  return promise;
}

caf::result<unfinished_messages> layout_coordinator::check(const check_barrier& request) {
  auto* const self = state_.get();
  auto promise = self->broker.promise<unfinished_messages>();
  const auto check = request.barrier.layout_version == 0 ? layouts::check_lane_barrier
                                                         : layouts::check_layout_barrier;
  check(self, request, [=](const unfinished_messages& found) mutable { promise.deliver(found); });
  return promise;
}

} // namespace cafmq
