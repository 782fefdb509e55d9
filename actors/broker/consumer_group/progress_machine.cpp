#include "actors/broker/consumer_group/progress_machine.hpp"

#include <algorithm>
#include <cassert>

#include "actors/support/expensive_checks.hpp"

namespace cafmq {

namespace {

/// A revision is this many times a wall time in milliseconds: a new machine begins above all that
/// the one before it gave, unless that gave more than a thousand a millisecond all its life.
constexpr std::int64_t revisions_per_ms = 1'000;
/// A replaced process that is silent for this long is taken to be frozen.
constexpr std::chrono::milliseconds replaced_response_limit{500};

} // namespace

progress_machine::progress_machine(const consumer_group_settings& config, group_name group,
                                   queue_facts facts, const std::vector<queue_position>& offsets,
                                   const std::vector<queue_owner>& owners,
                                   const std::vector<queue_reset>& resets, time_point now)
    : group_(std::move(group)), broker_(config.broker),
      lock_time_(config.rebalance_lock_max_live_time), facts_(std::move(facts)),
      membership_(config, group_),
      owners_({config.queue_release_timeout, lock_time_}, facts_.clock() * revisions_per_ms),
      offsets_(offsets, facts_.past), saved_owners_{group_, owners, resets} {
  resets_.restore(owners, resets);
  if (!resets.empty()) inherited_resets_at_ = facts_.clock();
  carried_ = carried_positions{group_, facts_, owners};
  if (owners.empty()) return;
  inherited_owners_at_ = facts_.clock();
  const former_owners::time_limits limits{.locked = lock_time_};
  former_ = former_owners{owners, limits, now};
  effects_.rebalance_after.push_back(limits.settling);
  if (std::ranges::any_of(owners, &queue_owner::is_locked))
    effects_.rebalance_after.push_back(limits.locked);
}

// -- members --------------------------------------------------------------------------------------

caf::expected<group_membership::join_outcome>
progress_machine::join(const join_consumer_group& request, process sender, connection over,
                       time_point now) {
  const group_member who{request.client, sender};
  const bool was_replaced = membership_.was_replaced(who.client, sender);
  auto joined = membership_.join(request, sender, now);
  if (!joined) return joined;
  // Back from standby, it skips what the other process has consumed meanwhile.
  if (was_replaced && joined->is_new && is_choosing(who.client)
      && membership_.model() == message_model::clustering)
    effects_.notices.push_back({who, group_moved{group_, offsets_.positions()}});
  if (joined->is_new || joined->replaced) resume(who, request, over);
  // The former process is asked for its queues like any other owner, so that the two never work in
  // one queue. A consumer that has only changed its connection keeps its locks.
  if (const auto replaced = joined->replaced) {
    const group_member former{who.client, *replaced};
    joined->is_reconnection |= direct_member(former) != former;
    if (joined->is_reconnection) owners_.transfer_claims(former, who);
    owners_.expect_by(former, now + replaced_response_limit);
  }
  if (joined->changed_topics || joined->changed_shares)
    effects_.needs_rebalance = true;
  else
    send_assignment(who); // an earlier one may be lost
  return joined;
}

/// Brings a client that was not connected during a reset to the present generation.
void progress_machine::resume(const group_member& who, const join_consumer_group& joined,
                              connection over) {
  const auto since_join = resets_.join(who.client);
  std::set<local_queue> missed{since_join.begin(), since_join.end()};
  // A move waits in the session for the client's next pull, and is lost if the connection ends.
  if (is_choosing(who.client))
    for (const auto& queue : resets_.unclaimed_by(who.client))
      if (!queue.topic.value.starts_with(light_prefix)) missed.insert(queue);
  if (missed.empty() || joined.model != message_model::clustering) return;
  if (takes_part(joined.sharing) && !is_choosing(who.client)) return drop_positions(who);
  if (!has_a_say(joined.sharing)) {
    // It owns no queue. It compares these offsets with its last commits, and moves if they differ.
    queue_assignment stored{group_, broker_, owners_.next_revision(), {}};
    for (const auto& queue : missed)
      if (const auto [committed, history] = offsets_.find(queue); committed != no_offset)
        stored.queues.push_back({queue, committed, history});
    return effects_.notices.push_back({who, std::move(stored)});
  }
  if (!joined.is_push_client) return;
  for (const auto& one : resets_.take_provisional(over))
    if (missed.contains(one.replaced.queue)
        && offsets_.find(one.replaced.queue).offset == one.offset)
      set_offset(one.replaced, progress_effects::cause::corrected);
  effects_.needs_save |= offsets_.has_changes();
  group_moved moved{group_, {}};
  for (const auto& queue : missed)
    if (offsets_.all().contains(queue)) moved.positions.push_back(offsets_.position_of(queue));
  effects_.notices.push_back({who, std::move(moved)});
}

void progress_machine::hear(const group_member& who, time_point now) {
  owners_.hear(who, now);
  membership_.hear(who.client, who.process, now);
  if (resets_.empty()) return;
  const auto member = membership_.members().find(who.client);
  if (member != membership_.members().end() && member->second.sender == who.process)
    effects_.needs_save |= resets_.hear(who.client);
}

bool progress_machine::leave(const group_member& who, time_point now) {
  const auto member = membership_.members().find(who.client);
  if (membership_.was_replaced(who.client, who.process))
    membership_.forget_replaced(who.client, who.process);
  else if (member != membership_.members().end() && member->second.sender == who.process)
    membership_.leave(who.client);
  else
    return false;
  former_.end_locks(who.client);
  remove({who}, ownership_table::farewell::left, now);
  return true;
}

std::vector<group_member> progress_machine::end_process(process ended, process_end how,
                                                        time_point now) {
  std::vector<group_member> gone;
  for (const auto& client : membership_.replaced_of(ended)) {
    membership_.forget_replaced(client, ended);
    gone.push_back({client, ended});
  }
  for (const auto& client : membership_.clients_of(ended)) {
    membership_.leave(client);
    gone.push_back({client, ended});
  }
  bool keeps_locks = false;
  for (const auto& one : owners_.owners())
    if (how == process_end::cut_off && one.is_locked
        && owners_.owner_of(one.queue).process == ended) {
      former_.keep_lock(one.queue, one.client, now + lock_time_);
      keeps_locks = true;
    }
  if (keeps_locks) effects_.rebalance_after.push_back(lock_time_);
  remove(gone, ownership_table::farewell::silent, now);
  return gone;
}

std::vector<group_member> progress_machine::expire_members(time_point now) {
  std::map<client_id, process> senders;
  for (const auto& [client, member] : membership_.members())
    senders[client] = member.sender;
  std::vector<group_member> silent;
  for (const auto& client : membership_.expire(now))
    silent.push_back({client, senders.at(client)});
  remove(silent, ownership_table::farewell::silent, now);
  // Saved locks expire, too. Otherwise each new master would wait for their owners.
  effects_.needs_save |= membership_.members().empty()
                         && std::ranges::any_of(saved_owners_.owners, &queue_owner::is_locked);
  effects_.needs_save |= resets_.expire(facts_.bounds);
  return silent;
}

void progress_machine::remove(const std::vector<group_member>& gone, ownership_table::farewell how,
                              time_point now) {
  if (gone.empty()) return;
  for (const auto& who : gone) {
    owners_.remove(who, how);
    if (!has_members_in(who.process)) forwarded_.erase(who.process);
  }
  CAFMQ_EXPENSIVE_ASSERT(owners_.check_invariants().empty());
  deserted_at_ = how == ownership_table::farewell::silent ? std::optional{now} : std::nullopt;
  effects_.needs_save = effects_.needs_rebalance = true;
}

bool progress_machine::has_members_in(process sender) const {
  return !membership_.clients_of(sender).empty() || !membership_.replaced_of(sender).empty();
}

bool progress_machine::is_choosing(const client_id& client) const {
  const auto member = membership_.members().find(client);
  return member != membership_.members().end()
         && member->second.sharing.strategy == choosing_strategy;
}

/// Another process has joined with the same client id. This one gets no queues meanwhile, so that
/// the two do not consume the same messages.
bool progress_machine::is_on_standby(const group_member& who) const {
  return membership_.was_replaced(who.client, who.process) && is_choosing(who.client);
}

/// For a forwarded session: the one that has replaced it, if any. Otherwise `who`.
group_member progress_machine::direct_member(const group_member& who) const {
  if (!forwarded_.contains(who.process) || !is_on_standby(who)) return who;
  return {who.client, membership_.members().at(who.client).sender};
}

// -- the log --------------------------------------------------------------------------------------

std::vector<queue_owner> progress_machine::owners_to_save(time_point now) {
  const bool broadcasts = membership_.model() == message_model::broadcasting;
  const bool has_members = !membership_.members().empty();
  // When all members are lost at once, it is more likely that this broker is cut off: they go on
  // elsewhere, with the queues that they had.
  if (!has_members && deserted_at_) {
    auto kept = saved_owners_.owners;
    if (now >= *deserted_at_ + lock_time_)
      for (auto& one : kept)
        one.is_locked = owners_.is_locked(one.queue);
    return kept;
  }
  if (broadcasts) return {};
  auto result = owners_.owners();
  for (const auto& one : former_.waiting())
    if (owners_.state_of(one.queue) == ownership_table::state::free)
      result.push_back({one.queue, one.client});
  return result;
}

std::optional<save_owners> progress_machine::take_changed_owners(time_point now) {
  auto all = owners_to_save(now);
  // O3: a lock from before counts until it is renewed or expires, whoever has the queue now.
  const auto former_locks = former_.locks(now);
  std::erase_if(all, [&](const queue_owner& one) { return former_locks.contains(one.queue); });
  for (const auto& [queue, client] : former_locks)
    all.push_back({queue, client, true});
  std::ranges::stable_sort(all, {}, &queue_owner::queue);
  // O3: the log never gets two owners of a queue.
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::adjacent_find(all, {}, &queue_owner::queue) == all.end());
  save_owners current{group_, all, resets_.to_save(all)};
  if (!std::exchange(has_dropped_owners_, false) && current == saved_owners_) return std::nullopt;
  return saved_owners_ = std::move(current);
}

void progress_machine::confirm_grants(grant_number number) {
  assert(number <= last_grant_);
  for (auto* grants : {&new_locks_, &new_starts_})
    std::erase_if(*grants, [=](const auto& one) { return one.second <= number; });
}

} // namespace cafmq
