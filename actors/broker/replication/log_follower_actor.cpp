#include "actors/broker/replication/log_follower_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <cassert>
#include <utility>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/replication/learner_requests_actor.hpp"
#include "actors/broker/replication/log_follower_state_actor.hpp"
#include "actors/broker/replication/piece_end.hpp"
#include "actors/rules/log_origin.hpp"
#include "actors/rules/quorum.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/settings.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace cafmq::copying {

/// A reminder to itself: dial again, or find out that the other one is silent.
struct follower_tick {};

} // namespace cafmq::copying

CAFMQ_LOCAL_MESSAGE(cafmq::copying::follower_tick)

namespace cafmq {

namespace {

using copying::follower_tick;
using follower_inbox = extended_handle<log_follower_handle, void(follower_tick)>;

/// Waits between attempts: the first is short, since a master may be back at once.
constexpr std::chrono::milliseconds retry_first{50};
constexpr std::chrono::milliseconds retry_longest{1'000};

using follower_pointer = follower_inbox::stateful_pointer<log_follower_state>;

void tell(follower_pointer self, follow_state what, std::string problem = {},
          bool was_closed = false, log_conflict conflict = log_conflict::none) {
  auto& state = self->state;
  const bool is_news = state.last.state != what || state.last.problem != problem
                       || state.last.address != state.order.address
                       || state.last.was_closed != was_closed;
  state.last.state = what;
  state.last.address = state.order.address;
  state.last.problem = std::move(problem);
  state.last.was_closed = was_closed;
  state.last.conflict = conflict;
  if (is_news && state.keeper) self->send(state.keeper, state.last);
  state.last.is_own_fault = false;
}

void remind(follower_pointer self, caf::actor_clock::time_point when) {
  if (when >= self->state.reminder) return;
  self->state.reminder = when;
  self->delayed_send(self, std::max<caf::timespan>(when - self->clock().now(), {}),
                     follower_tick{});
}

/// The attempt has ended; another one follows after a while.
void give_up(follower_pointer self, follow_state what, std::string problem, bool was_closed = false,
             log_conflict conflict = log_conflict::none) {
  auto& state = self->state;
  ++state.attempt;
  if (state.master) self->demonitor(state.master.address());
  state.master = nullptr;
  state.is_under_way = false;
  state.last.behind_bytes = -1;
  state.next_attempt = self->clock().now() + state.retry;
  state.retry = std::min(2 * state.retry, retry_longest);
  if (!state.is_wanted) return;
  remind(self, state.next_attempt);
  tell(self, what, std::move(problem), was_closed, conflict);
}

template <class Answer, class Request, class Then, class Fail>
void request_master(follower_pointer self, Request request, Then then, Fail fail) {
  const auto& state = self->state;
  if (state.parts.is_learner)
    return ask_as_learner<Answer>(self, state.master, state.parts.address, request, then, fail);
  make_request(self, state.master, caf::infinite, std::move(request)).then(then, fail);
}

/// `then` for an answer that still counts, else a new attempt.
template <class Answer, class Target, class Request, class Then>
void ask(follower_pointer self, const Target& target, Request request, Then then) {
  const bool is_local = target.address() == self->state.parts.commit_log.address()
                        || target.address() == self->state.parts.host.address();
  const auto take = [=, attempt = self->state.attempt](const Answer& answer) {
    if (attempt == self->state.attempt) then(answer);
  };
  const auto fail = [=, attempt = self->state.attempt](const caf::error& why) {
    if (attempt != self->state.attempt) return;
    const bool is_misfit =
      code_of(why) == errc::store_corrupt || code_of(why) == errc::invalid_parameter;
    self->state.has_misfit |= is_misfit;
    if constexpr (std::is_same_v<Request, begin_copy>) self->state.logs_differ = is_misfit;
    self->state.last.is_own_fault = is_local;
    give_up(self, is_misfit ? follow_state::refused : follow_state::lost, sentence(why));
  };
  if constexpr (std::is_same_v<Target, broker_handle>)
    request_master<Answer>(self, std::move(request), take, fail);
  else
    make_request(self, target, caf::infinite, std::move(request)).then(take, fail);
}

void copy_next(follower_pointer self);

void finish_fetch(follower_pointer self) {
  assert(self->state.fetches > 0);
  --self->state.fetches;
  copy_next(self);
}

void fetch(follower_pointer self);

/// The fetch after a sync carries its position. Each sync follows a piece that has used up one, so
/// the open fetches stay bounded.
void await_sync(follower_pointer self) {
  auto& state = self->state;
  if (state.confirmed >= state.appended || std::exchange(state.awaits_sync, true)) return;
  ask<log_synced>(
    self, state.parts.commit_log, sync_log{state.confirmed + 1}, [=](const log_synced& synced) {
      auto& now = self->state;
      now.awaits_sync = false;
      now.confirmed = std::max(now.confirmed, std::min(synced.end, now.appended));
      if (now.fetches < ha_fetches_in_flight_max && now.order.mode == follow_mode::follow)
        fetch(self);
      await_sync(self);
      copy_next(self);
    });
}

void take_piece(follower_pointer self, const log_piece& piece) {
  auto& state = self->state;
  if (piece.from != state.received)
    return give_up(self, follow_state::lost, "a response from the master was lost");
  state.heard = self->clock().now();
  state.received = end_of(piece);
  state.last.behind_bytes = std::max<std::int64_t>(0, piece.end - state.received);
  if (state.last.behind_bytes == 0) state.last.is_overtaken = false;
  const bool is_idle = piece.bytes.empty() && piece.deletions.empty();
  if (is_idle && state.confirmed >= piece.end) state.last.complete_at = state.heard;
  if (is_idle && state.order.mode == follow_mode::catch_up && !state.wants_metadata)
    return tell(self, follow_state::caught_up);
  if (is_idle && piece.confirmed.value == 0) return finish_fetch(self);
  ask<copy_appended>(self, state.parts.commit_log, append_copy{piece},
                     [=](const copy_appended& copied) {
                       self->state.retry = retry_first;
                       self->state.appended = copied.end;
                       if (!copied.awaits_sync) self->state.confirmed = copied.end;
                       await_sync(self);
                       finish_fetch(self);
                     });
}

void fetch(follower_pointer self) {
  auto& state = self->state;
  const bool may_wait = state.order.mode == follow_mode::follow;
  ++state.fetches;
  ask<log_piece>(
    self, state.master,
    copy_log{state.config.broker_id, state.order.reign, state.confirmed,
             state.config.ha_transfer_batch_size,
             may_wait ? state.config.ha_send_heartbeat_interval : std::chrono::milliseconds{0}},
    [=](const log_piece& piece) { take_piece(self, piece); });
}

/// While a sync runs, it fetches just enough that the next sync finds the newest records here.
std::int32_t fetches_wanted(const log_follower_state& state) {
  constexpr std::int64_t unsynced_bytes_max = std::int64_t{64} << 20;
  if (!state.awaits_sync) return state.fetches_max;
  if (state.order.mode != follow_mode::follow
      || state.appended - state.confirmed > unsynced_bytes_max)
    return 0;
  return std::clamp(state.fetches_max - 1, 1, ha_fetches_in_flight_max - 2);
}

void copy_next(follower_pointer self) {
  auto& state = self->state;
  if (state.catches_up_at && state.confirmed >= *state.catches_up_at) {
    state.catches_up_at.reset();
    auto news = state.last;
    news.behind_bytes = 0;
    if (state.keeper) self->send(state.keeper, std::move(news));
  }
  while (state.fetches < fetches_wanted(state))
    fetch(self);
}

void begin_fetching(follower_pointer self, log_position from) {
  auto& state = self->state;
  state.received = state.appended = state.confirmed = from;
  state.awaits_sync = false;
  state.fetches = 0;
  state.fetches_max = state.parts.is_learner                    ? ha_fetches_in_flight_max
                      : state.order.mode == follow_mode::follow ? state.config.ha_fetches_in_flight
                                                                : 1;
  copy_next(self);
}

void copy_metadata_files(follower_pointer self) {
  ask<metadata_copy>(self, self->state.master, copy_metadata{}, [=](const metadata_copy& copy) {
    ask<metadata_taken>(self, self->state.parts.host, take_metadata{copy},
                        [=](const metadata_taken&) { self->state.wants_metadata = false; });
  });
}

/// A returning master applies what it has copied when it takes over.
void follow_metadata(follower_pointer self) {
  auto& state = self->state;
  if (state.order.mode != follow_mode::follow) {
    if (state.wants_metadata) copy_metadata_files(self);
    return;
  }
  ask<log_description>(
    self, state.master, describe_log{state.config.broker_id}, [=](const log_description& master) {
      ask<metadata_taken>(self, self->state.parts.host, follow_metadata_log{master.snapshot},
                          [](const metadata_taken&) {});
    });
}

/// D23: the pending records of segments that the master has deleted come before its log.
void copy_retained(follower_pointer self, append_retained more, log_position log_begin,
                   const std::function<void()>& then) {
  if (log_begin.value == 0) return then();
  const auto ask_master = [=, staged_for = more.staged_for](const copy_appended& copied) {
    request_master<log_piece>(
      self, get_records{copied.end, log_begin, {}, true},
      [=, attempt = self->state.attempt](const log_piece& piece) {
        if (attempt != self->state.attempt) return;
        self->state.heard = self->clock().now();
        copy_retained(self, {piece.bytes, staged_for}, log_begin, then);
      },
      [=, attempt = self->state.attempt](const caf::error& why) {
        if (attempt != self->state.attempt) return;
        if (code_of(why) == errc::message_not_found) return then();
        give_up(self, follow_state::lost, sentence(why));
      });
  };
  ask<copy_appended>(self, self->state.parts.commit_log, std::move(more), ask_master);
}

copy_plan choose_plan(log_follower_state& state, const log_extent& own, const followed_log& other) {
  auto order = state.order;
  order.may_discard |=
    !own.epochs.empty() && own.epochs.back().number < epoch_floor(state.parts.generation);
  if (order.reign > 0 && !order.may_discard) {
    state.is_master_stale |= loses_to_stale_master(own, other, state.config.is_synchronous());
    if (state.is_master_stale)
      return {copy_plan::how::refuse,
              stale_master_problem(state.config.broker_name, state.config.broker_id), false,
              log_conflict::stale_master};
  }
  if ((order.may_discard || !own.has_messages) && state.logs_differ)
    return {copy_plan::how::begin_anew};
  auto plan = plan_copy(own, other, order.mode, order.reign > 0 || order.may_discard);
  if (plan.next == copy_plan::how::refuse && state.parts.is_learner)
    plan.problem = unrelated_master_problem;
  return plan;
}

void introduce_sound_part(follower_pointer self, const log_extent& own);

bool replaces_damaged_end(const log_follower_state& state, const log_extent& own,
                          const followed_log& other) {
  return state.parts.lacks_messages && can_replace_damaged_end(own, other);
}

/// D24: a replica hears only later, or never, that its last records were acknowledged. If they
/// were, the master has them, unless it was elected with a vote that an old copy of a store may
/// have cast.
bool may_be_acknowledged(const log_follower_state& state, const log_extent& own) {
  return state.config.is_synchronous() && tip_at(own, own.end).epoch < state.order.doubtful_epoch;
}

/// A diverged end is set aside first, and by itself: what is copied again after that is no loss.
void begin_as_planned(follower_pointer self, const log_extent& own, const followed_log& other,
                      const copy_plan& plan) {
  auto& state = self->state;
  const bool is_anew = plan.next == copy_plan::how::begin_anew;
  assert(is_anew || plan.next == copy_plan::how::go_on);
  assert(is_anew || other.common_end >= std::max(own.begin, other.log.begin));
  begin_copy how;
  how.keep_until = std::min(other.common_end, own.end);
  how.common_bytes = other.common_bytes;
  how.common_crc = other.common_crc;
  how.epochs = other.log.epochs;
  how.deletions = other.deletions;
  how.is_anew = is_anew;
  how.is_redundant = plan.is_redundant;
  how.may_be_acknowledged = may_be_acknowledged(state, own);
  how.begin = other.log.begin;
  how.queue_starts = other.queue_starts;
  state.wants_metadata = (is_anew || state.parts.is_replaced) && state.other.snapshot == no_offset
                         && state.order.mode == follow_mode::catch_up;
  ask<log_extent>(self, state.parts.commit_log, std::move(how), [=](const log_extent& kept) {
    if (own.doubtful_bytes == 0 && replaces_damaged_end(self->state, kept, other))
      return introduce_sound_part(self, kept);
    self->state.parts.lacks_messages = false;
    self->state.logs_differ = self->state.has_misfit = false;
    const auto begin_copying = [=](const log_synced&) {
      const bool follows = self->state.order.mode == follow_mode::follow;
      // The first piece may be long in coming: the master has no news.
      self->state.last.behind_bytes = std::max<std::int64_t>(0, other.log.end - kept.end);
      self->state.catches_up_at.reset();
      if (follows) tell(self, follow_state::following);
      if (follows && kept.end < other.log.end) self->state.catches_up_at = other.log.end;
      begin_fetching(self, kept.end);
      follow_metadata(self);
    };
    // The first fetch confirms all that the log has.
    copy_retained(self, {}, kept.begin, [=] {
      ask<log_synced>(self, self->state.parts.commit_log, sync_log{}, begin_copying);
    });
  });
}

void begin(follower_pointer self, const log_extent& own, const followed_log& other) {
  auto& state = self->state;
  const auto plan = choose_plan(state, own, other);
  if (plan.next == copy_plan::how::refuse)
    return give_up(self, follow_state::refused, plan.problem, false, plan.conflict);
  if (plan.next == copy_plan::how::nothing_more) return tell(self, follow_state::caught_up);
  if (plan.next != copy_plan::how::begin_anew || !state.parts.is_learner || !own.has_messages
      || own.end >= other.log.begin)
    return begin_as_planned(self, own, other, plan);
  state.last.is_overtaken = true;
  log::warn("learner-overtaken", "the master has deleted ", other.log.begin - own.end,
            " bytes that this learner had not copied yet; it copies the log afresh");
  // An empty log keeps its retained records, and only fetches the rest.
  if (own.end == own.begin) return begin_as_planned(self, own, other, plan);
  copy_retained(self, {{}, other.log}, other.log.begin,
                [=] { begin_as_planned(self, own, other, plan); });
}

void ask_to_follow(follower_pointer self, const log_extent& known,
                   const std::function<void(const followed_log&)>& then) {
  const auto& state = self->state;
  const auto& config = state.config;
  ask<followed_log>(self, state.master,
                    follow_log{{config.broker_name},
                               config.broker_id,
                               state.parts.address,
                               state.parts.copy_id,
                               state.order.reign,
                               config.segment_bytes,
                               known},
                    [=](const followed_log& other) {
                      self->state.heard = self->clock().now();
                      then(other);
                    });
}

/// What may be missing in the end of this log is asked for, as if the log ended before.
void introduce_sound_part(follower_pointer self, const log_extent& own) {
  auto known = own;
  known.end = own.end + -own.doubtful_bytes;
  ask_to_follow(self, known, [=](const followed_log& other) { begin(self, own, other); });
}

void introduce(follower_pointer self, const log_extent& own) {
  if (self->state.has_misfit) return introduce_sound_part(self, own);
  auto whole = own;
  whole.doubtful_bytes = 0;
  ask_to_follow(self, whole, [=](const followed_log& other) {
    if (replaces_damaged_end(self->state, own, other)) return introduce_sound_part(self, own);
    begin(self, whole, other);
  });
}

void compare_logs(follower_pointer self, const log_description& other) {
  self->state.other = other;
  self->state.last.is_waited_for = other.waits_for_only_slave;
  ask<log_extent>(self, self->state.parts.commit_log, get_log_extent{},
                  [=](const log_extent& own) { introduce(self, own); });
}

/// Without controllers, a slave that has refused its master asks whether an operator has forced it,
/// or whether it has given up this slave's log itself.
void ask_if_forced(follower_pointer self, const log_description& other) {
  auto& state = self->state;
  if (state.order.reign > 0 || state.order.mode != follow_mode::follow || state.parts.is_learner)
    return compare_logs(self, other);
  state.order.may_discard = false;
  if (state.last.state != follow_state::refused) return compare_logs(self, other);
  const auto decide = [=](const election_description& master) {
    self->state.order.may_discard = master.is_forced;
    compare_logs(self, other);
  };
  ask<log_description>(self, state.parts.host, describe_log{}, [=](const log_description& own) {
    ask<election_description>(self, self->state.master,
                              describe_election{{self->state.config.broker_name}, 0, own.log_id},
                              decide);
  });
}

void dial(follower_pointer self) {
  auto& state = self->state;
  state.is_under_way = true;
  state.heard = self->clock().now();
  remind(self, state.heard + state.config.ha_housekeeping_interval);
  ask<broker_link>(
    self, state.parts.connector, connect_broker{state.order.address}, [=](const broker_link& link) {
      self->state.master = link.handle;
      self->monitor(link.handle);
      ask<log_description>(self, link.handle, describe_log{},
                           [=](const log_description& other) { ask_if_forced(self, other); });
    });
}

void obey(follower_pointer self, const follow_member& order) {
  auto& state = self->state;
  state.keeper = caf::actor_cast<duty_keeper_handle>(self->current_sender());
  const bool is_same = state.is_wanted && state.order.address == order.address
                       && state.order.reign == order.reign && state.order.mode == order.mode;
  if (is_same) { // said again, because the other one was heard of
    state.order.may_discard = order.may_discard;
    state.order.doubtful_epoch = order.doubtful_epoch;
    state.retry = retry_first;
    if (!state.is_under_way) dial(self);
    return;
  }
  state.is_wanted = false;
  give_up(self, follow_state::lost, {});
  state.order = order;
  state.is_wanted = true;
  state.retry = retry_first;
  state.last = {};
  state.is_master_stale = false;
  dial(self);
}

void look_around(follower_pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  if (now < state.reminder) return;
  state.reminder = caf::actor_clock::time_point::max();
  if (!state.is_wanted) return;
  if (!state.is_under_way)
    return now < state.next_attempt ? remind(self, state.next_attempt) : dial(self);
  const auto patience = state.config.ha_housekeeping_interval;
  if (state.last.state == follow_state::caught_up) return remind(self, now + patience);
  if (now < state.heard + patience) return remind(self, state.heard + patience);
  give_up(self, follow_state::lost,
          "the master at " + state.order.address + " has been silent for more than "
            + std::to_string(patience.count()) + " ms");
}

void lose_master(follower_pointer self, const caf::actor_addr& who) {
  if (self->state.master && self->state.master.address() == who)
    give_up(self, follow_state::lost,
            "the master at " + self->state.order.address
              + " has exited, or the connection to it was lost",
            true);
}

follower_inbox::behavior_type log_follower_actor(follower_pointer self,
                                                 const replica_settings& config,
                                                 log_follower_parts parts) {
  make_safe(self);
  self->state.config = config;
  self->state.parts = std::move(parts);
  self->set_down_handler([=](caf::down_msg& down) { lose_master(self, down.source); });
  self->set_exit_handler([=](caf::exit_msg& message) {
    self->state.is_wanted = false;
    ++self->state.attempt;
    self->state.parts = {};
    self->state.keeper = nullptr;
    self->state.master = nullptr;
    self->quit(std::move(message.reason));
  });
  return {
    [=](const follow_member& order) { obey(self, order); },
    [=](const stop_following&) {
      self->state.is_wanted = false;
      give_up(self, follow_state::lost, {});
    },
    [=](const get_follow_state&) { return self->state.last; },
    [=](follower_tick) { look_around(self); },
  };
}

} // namespace

log_follower_handle spawn_log_follower(caf::actor_system& system, const replica_settings& config,
                                       log_follower_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, log_follower_actor, config, std::move(parts));
}

} // namespace cafmq
