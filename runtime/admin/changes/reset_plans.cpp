#include "runtime/admin/changes/reset_plans.hpp"

#include <algorithm>

#include "actors/rules/advised_command.hpp"
#include "actors/rules/read_selection.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/codec/properties.hpp"
#include "messages/groups.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/admin/group_questions.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/unstarted_queues.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

namespace {

using reset_by_broker = std::map<broker_name, reset_offsets>;
using bounds_by_queue = std::map<message_queue, queue_bounds>;

std::string reset_target_text(const group_target& target) {
  switch (target.place) {
    case group_target::to::first: return "the oldest messages";
    case group_target::to::last: return "the end";
    case group_target::to::time: return utc_text(target.value);
    case group_target::to::offset: return "offset " + std::to_string(target.value);
    case group_target::to::group: break;
  }
  return "the offsets of group " + target.group.value;
}

/// A time in the future turns a replay into a skip. Clocks may differ a little.
void refuse_future_time(const group_target& target) {
  constexpr wall_time_ms clock_difference_ms = 60'000;
  const auto now = system_wall_clock()();
  if (target.place == group_target::to::time && target.value > now + clock_difference_ms)
    refuse(errc::invalid_parameter, utc_text(target.value) + " is in the future: it is "
                                      + utc_text(now)
                                      + ". Check the time zone; to skip all messages, reset the "
                                        "group to the end with --to last");
}

std::string reset_effect(const group_move::queue& queue) {
  const auto distance = queue.after.value - std::max<std::int64_t>(queue.before.value, 0);
  if (distance == 0) return {};
  return grouped(std::abs(distance)) + (distance > 0 ? " skipped" : " redelivered");
}

std::string reset_line(const group_move::queue& queue, bool is_done) {
  return queue_line(queue.queue)
    .number("from", queue.before.value)
    .number("to", queue.after.value)
    .flag("isDone", is_done)
    .str();
}

std::string reset_place(const message_queue& queue) {
  return "offset in " + queue.topic.value + "/" + std::to_string(queue.id.value);
}

/// Also for a queue that stays, because a member may be further than its last commit.
void add_reset_step(change_plan& plan, const group_name& group, const group_move::queue& queue,
                    const std::string& effect) {
  plan.steps.push_back(
    {.subject = "group " + group.value,
     .broker = queue.queue.broker.value,
     .field = reset_place(queue.queue),
     .before = queue.before == no_offset ? "" : std::to_string(queue.before.value),
     .after = std::to_string(queue.after.value),
     .follows_traffic = true,
     .effect = effect});
  plan.json_lines.push_back(reset_line(queue, false));
}

/// Replaces each missing offset with the one at which the group would start.
group_move with_start_offsets(admin& cluster, const administration::group_origin& origin,
                              const bounds_by_queue& bounds, group_move moved) {
  for (auto& [queue, before, after] : moved.queues)
    if (const auto known = bounds.find(queue); before == no_offset && known != bounds.end())
      before =
        origin.offset_in(requests_of(cluster).masters({.broker = queue.broker.value}).front(),
                         {queue.topic, queue.id}, known->second);
  return moved;
}

/// `moved` has start offsets in place of missing ones.
plan_loss skipped_loss(admin& cluster, const group_reset& request, const bounds_by_queue& bounds,
                       const group_move& moved) {
  std::vector<unread_messages> skipped;
  for (const auto& [queue, before, after] : moved.queues) {
    const auto known = bounds.find(queue); // expired messages are not skipped
    const auto first =
      std::max(before, known == bounds.end() ? queue_offset{0} : known->second.min);
    if (after > first) skipped.push_back({queue, after - first, request.group});
  }
  auto loss = unread_loss(skipped, "will be skipped");
  if (skipped.empty()) return loss;
  const auto group = cluster.describe_group(request.group);
  if (group && std::ranges::any_of(group->queues, [&](const auto& one) {
        return one.first.topic == request.topic && one.second.excluded > 0;
      }))
    loss.accuracy = count_accuracy::at_most;
  return loss;
}

/// A broker responds to a reset when the members have released the queues.
broker_outcome reset_on_broker(admin& cluster, const broker_name& broker,
                               const reset_offsets& request, change_result& outcome) {
  const auto& asked = requests_of(cluster);
  std::optional<broker_info> master;
  const auto done = result_of([&] {
    master = asked.masters({.broker = broker.value}).front();
    return asked.ask_broker<offsets_committed>(*master, request);
  });
  if (done) return {broker.value};
  if (master && done.code() == errc::request_timeout
      && asked.try_broker<group_config>(*master, get_group_config{request.group}))
    return {broker.value, change_state::partly_done};
  change_result failed;
  failed.add_failure(broker.value, done.error());
  if (!outcome.error) outcome.error = done.error();
  return failed.brokers.front();
}

/// `started` is `moved` with start offsets in place of missing ones.
change_result apply_reset(admin& cluster, const group_name& group, const group_move& moved,
                          const group_move& started, const reset_by_broker& requests) {
  change_result outcome;
  for (const auto& [broker, request] : requests) {
    auto one = reset_on_broker(cluster, broker, request, outcome);
    outcome.brokers.push_back(std::move(one));
  }
  text_table table{{"broker", "queue", "from", "to", "messages"}};
  for (std::size_t i = 0; i < moved.queues.size(); ++i) {
    const auto& queue = moved.queues[i];
    const auto state =
      std::ranges::find(outcome.brokers, queue.queue.broker.value, &broker_outcome::broker)->state;
    if (state != change_state::done && state != change_state::partly_done) continue;
    const auto effect = reset_effect(started.queues[i]);
    table.add({queue.queue.broker.value, std::to_string(queue.queue.id.value),
               queue.before == no_offset ? "-" : grouped(queue.before.value),
               grouped(queue.after.value), effect.empty() ? "-" : effect});
    outcome.json_lines.push_back(reset_line(queue, state == change_state::done));
  }
  if (!table.empty()) outcome.text = table.render();
  if (std::ranges::count(outcome.brokers, change_state::partly_done, &broker_outcome::state) > 0) {
    outcome.completes_by_itself = !outcome.error;
    outcome.notes.push_back("some members are still processing messages; the reset takes effect "
                            "when they finish. See: "
                            + advised_command("group show", {group.value}, "--watch"));
  }
  return outcome;
}

/// `max`: beyond it, the planned skip would be a replay.
void add_reset_request(reset_by_broker& requests, const group_name& group,
                       const group_move::queue& queue, std::optional<queue_offset> max) {
  auto& request = requests[queue.queue.broker];
  const local_queue local{queue.queue.topic, queue.queue.id};
  request.group = group;
  request.positions.push_back({local, queue.after, {}});
  if (queue.before != no_offset)
    request.conditions.push_back({local, std::min(queue.before, queue.after), max});
}

const group_queue& position_in(const consumer_group& group, const message_queue& queue) {
  const auto found = group.queues.find(queue);
  if (found != group.queues.end()) return found->second;
  for (const auto& one : group.unreachable)
    if (one.broker == queue.broker) refuse(errc::broker_not_exist, one.problem);
  refuse(errc::invalid_parameter, "group " + group.summary.group.value + " does not consume queue "
                                    + queue.broker.value + "/" + std::to_string(queue.id.value)
                                    + " of topic " + queue.topic.value);
}

std::optional<received_message> next_selected(admin& cluster, const consumer_group& group,
                                              const message_queue& queue) {
  constexpr int requests_max = 64, batch = 64;
  const auto& asked = requests_of(cluster);
  const auto master = asked.masters({.broker = queue.broker.value}).front();
  std::map<group_name, group_settings> settings;
  const auto settings_of = [&](const group_name& one) {
    if (!settings.contains(one)) settings[one] = administration::settings_at(asked, master, one);
    return settings.at(one);
  };
  auto from = position_in(group, queue).first_waiting().value;
  for (int i = 0; i < requests_max; ++i) {
    auto messages = value_or_refuse(cluster.messages_at(queue, from, i == 0 ? 1 : batch));
    if (messages.empty()) break;
    for (auto& one : messages) {
      stored_place place{
        {{queue.topic, queue.id}, {one.queue_offset()}}, one.store_timestamp(), {}};
      for (const auto& [name, value] : one.properties())
        append_property(place.properties, name, value);
      const auto why =
        exclusion_of(group.summary, place, settings_of, [](const group_name&) { return false; });
      if (why != exclusion::filtered && why != exclusion::other_lane) return std::move(one);
      from = one.queue_offset() + 1;
    }
  }
  return std::nullopt;
}

} // namespace

planned_change plan_group_reset(admin& cluster, const group_reset& request) {
  const auto& [group, topic, target] = request;
  refuse_future_time(target);
  const auto moved = value_or_refuse(cluster.move_group(group, topic, target, true));
  change_plan plan{.summary = "reset group " + group.value + " in topic " + topic.value + " to "
                              + reset_target_text(target)};
  // At either end of a queue, the direction makes no difference to the user.
  const bool is_inner =
    target.place != group_target::to::first && target.place != group_target::to::last;
  assume_group(plan, cluster, group);
  assume_topic(plan, cluster, topic);
  bounds_by_queue bounds;
  for (const auto& one : value_or_refuse(cluster.describe_topic(topic)).queues)
    bounds[one.queue] = one.bounds;
  const administration::group_origin origin{requests_of(cluster), requests_of(cluster).masters(),
                                            group};
  const auto started = with_start_offsets(cluster, origin, bounds, moved);
  reset_by_broker requests;
  for (std::size_t i = 0; i < moved.queues.size(); ++i) {
    const auto& queue = moved.queues[i];
    add_reset_step(plan, group, queue, reset_effect(started.queues[i]));
    const bool skips = is_inner && queue.after > queue.before;
    add_reset_request(requests, group, queue, skips ? std::optional{queue.after} : std::nullopt);
    if (is_inner && queue.after < queue.before)
      plan.assumptions[reset_place(queue.queue) + " on " + queue.queue.broker.value] =
        "beyond the target";
  }
  auto skipped = skipped_loss(cluster, request, bounds, started);
  if (!origin.is_exact(topic)
      && std::ranges::count(moved.queues, no_offset, &group_move::queue::before) > 0)
    skipped.accuracy = count_accuracy::at_most;
  plan.losses.push_back(std::move(skipped));
  const auto absent =
    absent_with_topic(cluster, topic, {.broker = target.broker.value_or(broker_name{}).value});
  add_absent(plan, absent, "its queues will not be reset");
  return {std::move(plan), [&cluster, group = request.group, moved, started, requests, absent] {
            auto outcome = apply_reset(cluster, group, moved, started, requests);
            add_absent(outcome, absent,
                       "its queues were not reset; repeat this with --broker when it is back");
            outcome.completes_by_itself &= absent.empty();
            return outcome;
          }};
}

planned_change plan_message_skip(admin& cluster, const message_skip& request) {
  const auto& [group, queue, offset] = request;
  const auto known = value_or_refuse(cluster.describe_group(group));
  const auto& position = position_in(known, queue);
  const auto subject = "the message at offset " + std::to_string(offset.value) + " of "
                       + queue.topic.value + ", queue " + queue.broker.value + "/"
                       + std::to_string(queue.id.value);
  // At the group's own offset, also a message that cannot be read can be skipped.
  const auto is_next = [&] {
    if (request.offset >= position.max || request.offset < position.first_waiting()) return false;
    if (request.offset == position.first_waiting()) return true;
    const auto next = next_selected(cluster, known, request.queue);
    return next && next->queue_offset() == request.offset.value;
  };
  if (!is_next())
    refuse(errc::invalid_parameter, "nothing was skipped: group " + group.value
                                      + " has moved on, and no longer waits at " + subject);
  const group_move moved{{{queue, position.committed, offset + 1}}};
  change_plan plan{.summary = "skip " + subject + " for group " + group.value};
  assume_group(plan, cluster, group);
  assume_topic(plan, cluster, queue.topic);
  add_reset_step(plan, group, moved.queues.front(), reset_effect(moved.queues.front()));
  plan.losses.push_back(
    {"unread", "message will be skipped", 1, count_accuracy::exact, {{group.value, 1}}});
  reset_by_broker requests;
  add_reset_request(requests, group, moved.queues.front(), offset);
  return {std::move(plan), [&cluster, group = request.group, moved, requests] {
            return apply_reset(cluster, group, moved, moved, requests);
          }};
}

std::optional<received_message> next_message_of(admin& cluster, const group_name& group,
                                                const message_queue& queue) {
  return next_selected(cluster, value_or_refuse(cluster.describe_group(group)), queue);
}

} // namespace cafmq
