#include <algorithm>

#include "actors/broker/dispatch/broker_confirmations_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_groups_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/lane_state_actor.hpp"
#include "actors/broker/dispatch/ordering_state_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

namespace {

/// A pull at a closed barrier is answered after this time, and its consumer then asks again.
constexpr std::chrono::milliseconds barrier_poll_interval{250};

/// A group that this broker does not know has consumed nothing.
void ask_unfinished(pointer self, const get_unfinished& request, const on_unfinished& then) {
  const auto fail = [=](const caf::error&) { then({true}); };
  if (settings_of(self->state, request.group) == nullptr)
    return make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
                        get_topic_stats{request.topic})
      .then(
        [=](const topic_stats& stats) {
          then({std::ranges::any_of(stats.queues, [&](const auto& one) {
            const auto at = static_cast<std::size_t>(one.queue.value);
            return at < request.ends.size() && one.bounds.min.value < request.ends[at];
          })});
        },
        fail);
  if (auto refused = check_duty(self->state, service::groups)) return fail(refused);
  with_group(self, request.group, [=](const caf::expected<consumer_group_handle>& group) {
    if (!group) return fail(group.error());
    make_request(self, caf::actor_cast<ordered_group_handle>(*group), caf::infinite, request)
      .then([=](const unfinished_messages& found) { then(found); }, fail);
  });
}

/// From the last request to the first, in turn, because messages move from lanes to their parent.
void collect_unfinished(pointer self, std::vector<get_unfinished> requests,
                        const on_unfinished& then, unfinished_messages sum = {}) {
  if (requests.empty() || sum.may_be_any) return then(sum);
  auto request = std::move(requests.back());
  requests.pop_back();
  const auto stored = readable_ends(self->state, request.topic);
  if (is_retry_topic(request.topic)) request.ends = stored;
  request.ends.resize(stored.size());
  std::ranges::transform(request.ends, stored, request.ends.begin(), std::ranges::min);
  ask_unfinished(self, request, [=](const unfinished_messages& found) mutable {
    sum.add(found);
    collect_unfinished(self, std::move(requests), then, std::move(sum));
  });
}

/// A drained broker counts while it runs, because a new group still finds messages there.
bool is_gone(const state& broker, const ordered_topic& topic,
             const layout_reports::value_type& failed) {
  const auto share = topic.record.layout.find(failed.first);
  const auto code = code_of(failed.second.error());
  return share != topic.record.layout.end() && share->second.is_retired
         && !broker.ordering->brokers.empty()
         && (code == errc::broker_not_exist || code == errc::topic_not_exist);
}

/// `was_passed`: the group has consumed later messages, so it does not wait for an absent broker.
void ask_holders(pointer self, const ordered_pointer& topic, const layout_barrier& barrier,
                 const group_name& group, bool was_passed, const on_unfinished& then) {
  const std::pair key{group, barrier.version};
  topic->checks[key].push_back(then);
  if (topic->checks[key].size() > 1) return;
  std::set<broker_name> holders;
  for (const auto& [broker, share] : topic->record.layout)
    if (barrier.holders.contains(broker.value)) holders.insert(broker);
  const auto take = [=](const layout_reports& reports) {
    if (std::ranges::any_of(reports, [](const auto& one) { return !one.second; })) {
      look_up_peers(self, topic->name, [](const auto&) {});
      want_round(self, topic);
    }
    unfinished_messages sum;
    for (const auto& one : reports)
      if (!one.second)
        sum.add({!was_passed && !is_gone(self->state, *topic, one)});
      else if (const auto& groups = one.second->message_groups; one.second->has_backlog)
        sum.add({groups.empty(), {groups.begin(), groups.end()}});
    const auto waiting = topic->checks.extract(key);
    for (const auto& one : waiting.mapped())
      one(sum);
  };
  ask_for_layouts(self, holders, {topic->name, barrier.version, group}, take);
}

/// A response on its way past the changes of layouts and lanes that lie within it.
struct ordered_read {
  pull_messages pull;
  pulled_messages found;
  caf::typed_response_promise<pulled_messages> promise;
  std::vector<group_queue> progress{}; ///< of the group in this topic
  bool is_locked = false;
  bool is_cut = false;

  /// A group that pops can pass over message groups. A pull ends here.
  void wait_for(const unfinished_messages& earlier, queue_offset at) {
    if (earlier.empty()) return;
    if (earlier.may_be_any || pull.purpose == pull_purpose::consume) {
      cut_pulled(found, at);
      found.suggested_member = 0; // a slave does not know the group's progress
      is_cut = true;
      return;
    }
    for (const auto order : earlier.message_groups) {
      auto& from = found.held.try_emplace(order, at).first->second;
      from = std::min(from, at);
    }
  }
};
using read_pointer = std::shared_ptr<ordered_read>;

void pass_lane_changes(pointer self, const read_pointer& read, queue_offset from) {
  const auto change = lane_change_within(self->state, read->pull, read->found, from);
  if (change
      && (read->is_locked || read->pull.purpose == pull_purpose::ordered_pop || change->is_ordered))
    return collect_unfinished(self, change->holders,
                              [=, at = change->at](const unfinished_messages& earlier) {
                                read->wait_for(earlier, at);
                                pass_lane_changes(self, read, at + 1);
                              });
  if (read->pull.purpose == pull_purpose::consume)
    count_received(self, read->pull.group, read->found.count);
  const auto deliver = [=] { read->promise.deliver(std::move(read->found)); };
  if (!read->is_cut || read->found.next != read->pull.from) return deliver();
  call_later(self, std::min(read->pull.suspend, barrier_poll_interval), deliver);
}

const layout_barrier* next_barrier(const state& broker, const ordered_read& read,
                                   std::int64_t passed) {
  const auto topic =
    may_meet_barrier(broker, read.pull) ? find_ordered(broker, read.pull.topic) : nullptr;
  return topic && !topic->is_suspended
           ? barrier_within(topic->record, read.pull, read.found, passed)
           : nullptr;
}

/// Only consumers that pop or lock their queues keep any order.
void pass_barriers(pointer self, const read_pointer& read, std::int64_t passed) {
  const auto* barrier = next_barrier(self->state, *read, passed);
  if (barrier == nullptr || (read->pull.purpose == pull_purpose::consume && !read->is_locked))
    return pass_lane_changes(self, read, read->pull.from);
  const auto take = [=, at = barrier->offset_in(read->pull.queue),
                     version = barrier->version](const unfinished_messages& earlier) {
    read->wait_for(earlier, at);
    pass_barriers(self, read, version);
  };
  if (barrier->holders.empty()) return take({true}); // they are not known yet
  const bool was_passed = std::ranges::any_of(read->progress, [&](const group_queue& one) {
    return one.committed > std::max(barrier->offset_in(one.queue.id), one.min);
  });
  ask_holders(self, find_ordered(self->state, read->pull.topic), *barrier, read->pull.group,
              was_passed, take);
}

} // namespace

caf::result<layout_report> report_layout(pointer self, const get_layout& request) {
  if (open_topic(self->state, request.topic) == nullptr) return make_error(errc::topic_not_exist);
  const auto topic = find_ordered(self->state, request.topic);
  if (!topic)
    return make_error(errc::not_supported, "topic " + request.topic.value + " is not a FIFO topic");
  const auto record = topic->record;
  const bool is_for_group = !request.group.value.empty();
  if (!is_for_group && request.version > version_of(record.layout)) want_round(self, topic);
  auto promise = self->make_response_promise<layout_report>();
  // The other broker relies on the layout, and on the progress with which a group has finished.
  const auto respond = [=](const unfinished_messages& found) {
    const auto& groups = found.message_groups;
    const auto deliver = deliver_if_confirmed(
      promise, layout_report{record.layout, !found.empty(), {groups.begin(), groups.end()}});
    if ((is_for_group ? found.may_be_any : topic->is_confirmed)
        || duty_of(self->state) == broker_duty::acting)
      return deliver({});
    confirm_definitions(self, [=](const caf::error& why) {
      topic->is_confirmed |= !why && topic->record == record;
      deliver(why);
    });
  };
  if (const auto* barrier = barrier_before(record, request.version))
    collect_unfinished(
      self, holders_of(self->state, {request.group, request.topic, barrier->offsets}), respond);
  else
    respond({});
  return promise;
}

bool may_meet_barrier(const state& broker, const pull_messages& pull) {
  return broker.ordering->topics.contains(pull.topic) && !pull.broadcasting
         && pull.purpose != pull_purpose::other && !is_tools_group(pull.group);
}

void deliver_in_order(pointer self, const pull_messages& pull, pulled_messages found,
                      const caf::typed_response_promise<pulled_messages>& promise) {
  const auto read = std::make_shared<ordered_read>(ordered_read{pull, std::move(found), promise});
  const auto& broker = self->state;
  if (settings_of(broker, pull.group) == nullptr
      || (next_barrier(broker, *read, 0) == nullptr
          && !lane_change_within(broker, pull, read->found, pull.from)))
    return pass_barriers(self, read, 0);
  make_request(self, caf::actor_cast<broker_handle>(self), caf::infinite,
               describe_group{pull.group})
    .then(
      [=](const group_description& group) {
        for (const auto& one : group.queues)
          if (one.queue.topic == read->pull.topic) read->progress.push_back(one);
        read->is_locked = std::ranges::any_of(read->progress, &group_queue::is_locked);
        pass_barriers(self, read, 0);
      },
      [=](const caf::error&) {
        read->wait_for({true}, read->pull.from);
        pass_barriers(self, read, 0);
      });
}

} // namespace cafmq::front_door
