#include <algorithm>
#include <cassert>
#include <string>

#include "actors/broker/consumer_group/progress_machine.hpp"
#include "actors/broker/protocol/reset_records.hpp"
#include "actors/rules/start_position.hpp"
#include "actors/rules/tool_client.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

// Commits, start positions and resets.

namespace cafmq {

offset_table::outcome progress_machine::set_offset(const queue_position& position,
                                                   progress_effects::cause why) {
  const auto before = offsets_.find(position.queue).offset;
  const auto outcome = offsets_.commit(position);
  const auto after = offsets_.find(position.queue).offset;
  assert(after.value >= 0 || after == before);
  if (after != before || why == progress_effects::cause::reset) {
    effects_.offset_changes.push_back({position.queue, before, after, why});
    last_committers_.erase(position.queue);
  }
  return outcome;
}

// -- commits --------------------------------------------------------------------------------------

caf::error progress_machine::commit(const group_member& who, const commit_offsets& request,
                                    connection over) {
  if (request.client == start_client()) {
    for (auto one : request.positions) {
      if (offsets_.all().contains(one.queue)) continue;
      one.offset = std::min(one.offset, carried_.latest_start(one.queue).value_or(one.offset));
      set_offset(one, progress_effects::cause::corrected);
      note_start(one.queue, one.offset);
      effects_.needs_save = true;
    }
    return {};
  }
  for (const auto& one : request.positions) {
    const auto stored = offsets_.find(one.queue).offset;
    const bool is_checked =
      request.may_be_carried
      || (is_choosing(who.client) && !one.queue.topic.value.starts_with(light_prefix));
    if (is_checked && one.offset > stored && may_commit(who, one)
        && !carried_.admit_commit(request.client, request.may_be_carried, one, stored))
      return make_error(
        errc::system_busy,
        "the offsets of topic " + one.queue.topic.value
          + " may have been reused; pull from it before you commit, or reset the group");
  }
  if (request.may_be_carried) {
    if (auto refused = check_carried(request)) return refused;
    for (const auto& one : request.positions)
      if (who.process == 0 && may_commit(who, one))
        resets_.note_provisional({over, offsets_.position_of(one.queue), one.offset});
  }
  auto positions = request.positions;
  if (request.may_be_carried) // a pull consumer may seek back
    std::erase_if(positions,
                  [&](const auto& one) { return is_stale_push_commit(request.client, one); });
  const auto& changes = effects_.offset_changes;
  const auto first_change = changes.size();
  const bool has_room = commit_all(who, positions);
  if (request.may_be_carried)
    for (auto i = first_change; i < changes.size(); ++i)
      if (!changes[i].queue.topic.value.starts_with(light_prefix))
        last_committers_.insert_or_assign(changes[i].queue, request.client);
  if (has_room) return {};
  return make_error(errc::system_busy, "group " + group_.value + " can store offsets for at most "
                                         + std::to_string(offset_table::queues_max) + " queues");
}

caf::error progress_machine::check_carried(const commit_offsets& request) const {
  const bool has_inherited_resets =
    inherited_resets_at_
    && facts_.clock() - *inherited_resets_at_ <= carried_positions::anonymous_commit_window;
  for (const auto& one : request.positions) {
    if (one.offset <= offsets_.find(one.queue).offset) continue;
    if (has_inherited_resets && resets_.may_have_missed(request.client, one.queue))
      return make_error(errc::system_busy,
                        "the broker has just taken over, and moves the offsets of group "
                          + group_.value
                          + " forward only after a heartbeat; try again in two minutes");
  }
  return {};
}

bool progress_machine::may_commit(const group_member& who, const queue_position& position) const {
  const auto& queue = position.queue;
  if (is_on_standby(who)) return false;
  if (handed_over_.contains(queue.topic) && position.offset < offsets_.find(queue).offset)
    return false;
  // A member whose program names its queues takes part in nothing but offsets.
  const auto member = membership_.members().find(who.client);
  if (member != membership_.members().end() && !takes_part(member->second.sharing)
      && !is_choosing(who.client))
    return true;
  // Light queues are pulled without a claim, so their readers would stay stale.
  return owners_.may_commit(who, queue)
         && (!resets_.is_stale(who.client, queue) || queue.topic.value.starts_with(light_prefix));
}

/// A remoting consumer reads its start offset before it claims the queue, so it can miss the last
/// commit of the previous owner. It repeats that start, also to later masters, until it catches up.
bool progress_machine::is_stale_push_commit(const client_id& client,
                                            const queue_position& position) const {
  const auto& queue = position.queue;
  const auto stored = offsets_.find(queue).offset;
  if (position.offset >= stored || client == tool_client()
      || queue.topic.value.starts_with(light_prefix))
    return false;
  const bool awaits_owners =
    inherited_owners_at_
    && facts_.clock() - *inherited_owners_at_ <= carried_positions::anonymous_commit_window;
  if (client.value.empty() && !awaits_owners) return false;
  // A commit without a heartbeat before it may have been its own.
  if (const auto last = last_committers_.find(queue);
      last != last_committers_.end()
      && (last->second == client || last->second.value.empty() || last->second == tool_client()))
    return false;
  return stored <= facts_.bounds(queue).max; // it corrects an offset beyond the end
}

/// A member that counts messages which the log has lost is told where the group goes on. False:
/// there was no room for some.
bool progress_machine::commit_all(const group_member& who,
                                  const std::vector<queue_position>& positions) {
  bool has_room = true;
  bool is_set_back = false;
  for (const auto& position : positions) {
    if (!may_commit(who, position)) continue;
    const auto& queue = position.queue;
    const bool is_first = !offsets_.all().contains(queue);
    const auto outcome = set_offset(position, progress_effects::cause::consumed);
    if (is_first) {
      const auto stored = offsets_.find(queue).offset;
      note_start(queue, std::min(stored, facts_.first_read(queue).value_or(stored)));
    }
    has_room = has_room && outcome != offset_table::outcome::no_room;
    is_set_back = is_set_back || outcome == offset_table::outcome::set_back;
  }
  effects_.needs_save |= offsets_.has_changes();
  if (is_set_back) send_assignment(who);
  return has_room;
}

void progress_machine::commit_popped(queue_position position) {
  // Also at the same offset: its epoch stands for the pops behind it when the queue is reopened.
  if (position.history.log_epoch == 0) position.history = offsets_.find(position.queue).history;
  set_offset(position, progress_effects::cause::consumed);
}

bool progress_machine::merge(const queue_position& theirs, offset_table::precedence rule) {
  const auto before = offsets_.find(theirs.queue).offset;
  if (!offsets_.merge(theirs, rule)) return false;
  last_committers_.erase(theirs.queue);
  effects_.offset_changes.push_back(
    {theirs.queue, before, offsets_.find(theirs.queue).offset, progress_effects::cause::corrected});
  effects_.needs_save = true;
  return true;
}

// -- start positions ------------------------------------------------------------------------------

queue_offset progress_machine::choose_start(const local_queue& queue, consume_from from) {
  const auto bounds = facts_.bounds(queue);
  auto usual = start_position(from, bounds, facts_.first_local(queue));
  if (usual > bounds.min) usual = std::min(usual, facts_.at_start(queue, from).value_or(usual));
  const auto start =
    std::max(std::min(usual, carried_.latest_start(queue).value_or(usual)), queue_offset{0});
  note_start(queue, start);
  return start;
}

void progress_machine::start_at(const queue_position& start) {
  if (!offsets_.all().contains(start.queue)) offsets_.commit(start);
}

/// If this start were lost, the group would choose a later one, and skip the messages in between.
/// That is not so at offset 0, because a young queue is read whole.
void progress_machine::note_start(const local_queue& queue, queue_offset start) {
  if (start.value <= 0) return;
  new_starts_.insert_or_assign(queue, ++last_grant_);
  if (start > facts_.bounds(queue).min) note_jump({queue, {}, start, facts_.clock()});
}

void progress_machine::note_jump(offset_jump jump) {
  if (!jump.queue.topic.value.starts_with(light_prefix)) jumps_.push_back(std::move(jump));
}

// -- resets ---------------------------------------------------------------------------------------

caf::error progress_machine::check_reset() const {
  const auto& members = membership_.members();
  const auto chooses = [this](const auto& one) { return is_choosing(one.first); };
  if (membership_.model() == message_model::broadcasting
      && (members.empty() || !std::ranges::all_of(members, chooses)))
    return make_error(errc::no_permission,
                      "group " + group_.value
                        + " was not reset, because its consumers store their own offsets; only "
                          "running RocketMQ clients can be reset");
  // Such a native consumer owns no queue, so it would not hear of the reset, and commit over it.
  for (const auto& [client, member] : members)
    if (!has_a_say(member.sharing))
      return make_error(errc::no_permission,
                        "group " + group_.value + " was not reset, because its consumer "
                          + client.value
                          + " assigns its queues itself; stop it first, or let it seek");
  return {};
}

std::optional<reset_table::ticket>
progress_machine::reset(const std::vector<queue_position>& targets,
                        const std::set<local_queue>& forward_only, finished_by_queue popped) {
  assert(!check_reset());
  if (targets.empty()) return std::nullopt;
  if (membership_.model() == message_model::broadcasting) {
    move_choosing_members(targets);
    return std::nullopt;
  }
  popped_before_reset_.merge(popped);
  const auto ticket = resets_.request(targets, forward_only);
  after_owner_change({});
  effects_.needs_rebalance = true;
  return ticket;
}

void progress_machine::move_choosing_members(const std::vector<queue_position>& positions) {
  for (const auto& [client, member] : membership_.members())
    if (is_choosing(client))
      effects_.notices.push_back({{client, member.sender}, group_moved{group_, positions}});
}

/// An assigned member has to release its queue first. One that has claimed it cannot be asked to,
/// so it loses the claim, hears of the reset, and claims the queue again.
void progress_machine::apply_resets() {
  std::vector<queue_position> moved;
  for (const auto& [queue, target] : resets_.pending()) {
    // Twice if a second claimant was waiting.
    while (owners_.is_in_use(queue) && owners_.state_of(queue) == ownership_table::state::claimed)
      for (const auto& who : owners_.revoke(queue))
        send_assignment(who);
    if (owners_.is_in_use(queue)) continue;
    const auto reached = resets_.is_forward_only(queue) ? offsets_.find(queue).offset : target;
    moved.push_back({queue, std::max(target, reached)});
  }
  for (const auto& one : moved) {
    const auto before = offsets_.find(one.queue);
    offset_jump jump{one.queue, std::max(before.offset, queue_offset{0}), one.offset,
                     facts_.clock(), true};
    if (auto popped = popped_before_reset_.extract(one.queue))
      jump.popped = std::move(popped.mapped());
    note_jump(std::move(jump));
    if (!planted(bug::ignore_reset))
      set_offset({one.queue, one.offset, {before.history.topic_created, 0}},
                 progress_effects::cause::reset);
    resets_.raise_generation(one.queue);
    if (!one.queue.topic.value.starts_with(light_prefix))
      facts_.cuts.save(reset_record(group_, one.queue.topic, facts_.clock()));
  }
  for (const auto ticket : resets_.take_finished())
    effects_.finished_resets.push_back(ticket);
  if (moved.empty()) return;
  for (const auto& [client, member] : membership_.members())
    resets_.track(client);
  // Before its first assignment here, a member still has the positions from its former master.
  for (const auto& sharer : membership_.sharers())
    if (owners_.assignment_of(sharer.member()).revision == 0) drop_positions(sharer.member());
  move_choosing_members(moved);
  effects_.needs_rebalance = true;
}

// -- topics ---------------------------------------------------------------------------------------

bool progress_machine::forget(const topic_name& topic, time_point now) {
  resets_.forget(topic);
  after_owner_change(owners_.forget(topic, now));
  effects_.needs_rebalance = true;
  former_.forget(topic);
  carried_.forget(topic);
  const auto is_in_topic = [&](const auto& one) { return one.queue.topic == topic; };
  const auto is_void = [&](const queue_owner& one) { return is_in_topic(one) && !one.is_locked; };
  has_dropped_owners_ |=
    std::erase_if(saved_owners_.owners, is_void) + std::erase_if(saved_owners_.resets, is_in_topic)
    > 0;
  std::erase_if(new_starts_, [&](const auto& one) { return one.first.topic == topic; });
  std::erase_if(popped_before_reset_, [&](const auto& one) { return one.first.topic == topic; });
  std::erase_if(last_committers_, [&](const auto& one) { return one.first.topic == topic; });
  return offsets_.forget(topic);
}

} // namespace cafmq
