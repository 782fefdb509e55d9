#include "actors/broker/replication/log_source_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "actors/broker/protocol/replication_messages.hpp"
#include "actors/broker/replication/copy_plan.hpp"
#include "actors/broker/replication/copy_table.hpp"
#include "actors/broker/replication/piece_end.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/message_carrier.hpp"
#include "messages/storing.hpp"

namespace cafmq::copying {

/// A reminder to itself: look for silent slaves, and answer those that wait without news.
struct source_tick {};

} // namespace cafmq::copying

CAFMQ_LOCAL_MESSAGE(cafmq::copying::source_tick)

namespace cafmq {

namespace {

using copying::source_tick;
using source_inbox = extended_handle<log_source_handle, void(source_tick)>;

constexpr std::chrono::milliseconds source_tick_interval{250};
/// It copies only while it starts, and then leaves without a word.
constexpr std::int64_t returning_master = 0;
/// A slave may hear of a new master before that itself does: it need not ask again.
constexpr std::chrono::milliseconds early_follower_patience{500};

/// They are remembered for ever.
constexpr std::size_t members_max = 100;

struct log_source_state {
  static inline const char* name = "log_source";

  struct waiting_copy {
    copy_log request;
    caf::typed_response_promise<log_piece> promise;
    copy_table::time_point deadline;
  };
  /// The fetches of one member are answered in order, each from where the last piece has ended. For
  /// a member with one fetch at a time, that is the position that it asks for.
  struct fetch_queue {
    std::deque<waiting_copy> waiting;
    log_position sent;
    std::uint64_t cold_read = 0; ///< the number of the read for the first fetch; 0: none
  };
  struct early_follower {
    follow_log request;
    caf::strong_actor_ptr sender;
    caf::typed_response_promise<followed_log> promise;
    copy_table::time_point deadline;
  };
  struct waiting_end {
    replica_set holders;
    std::optional<log_position> needed; ///< nullopt: the whole log
    caf::typed_response_promise<copy_complete> promise;
    bool is_required = false; ///< it ends when `order` no longer has the set
  };

  replica_settings config;
  log_source_parts parts;
  copy_table copies;
  /// Nobody may follow before the keeper has said so: a log that is about to begin a new epoch is
  /// not yet what it will be.
  require_copies order{0, copy_rule::none, {}, false};
  duty_keeper_handle keeper; ///< who gave the order
  bool watches_log = false;
  log_position log_end;
  log_position offered;    ///< slaves get the log up to here
  bool wants_sync = false; ///< as in `log_piece`
  std::vector<std::int64_t> told_in_sync;

  std::map<std::int64_t, caf::actor_addr> followers;
  std::map<std::int64_t, std::string> addresses; ///< of all members that ever followed
  std::map<std::int64_t, std::vector<topic_deletion>> deletions; ///< not told yet
  std::map<std::int64_t, fetch_queue> fetches;
  std::uint64_t cold_reads = 0;
  std::map<std::int64_t, early_follower> early; ///< asked before this broker leads
  std::vector<waiting_end> waiting_ends;
};

using source_pointer = source_inbox::stateful_pointer<log_source_state>;

/// Without controllers, all that ever followed count.
std::size_t known_replicas(const log_source_state& state) {
  if (state.order.rule == copy_rule::all_copies) return state.order.known_replicas;
  return state.addresses.size() + (state.addresses.contains(state.config.broker_id) ? 0 : 1);
}

void update_limits(log_source_state& state) {
  const auto& config = state.config;
  state.copies.set_limits({config.ha_housekeeping_interval, config.ha_max_time_slave_not_catchup,
                           config.ha_slave_fallbehind_max},
                          config.replicas_min(known_replicas(state)));
}

/// The commit log hears how far the copies are, the keeper who is in sync.
void tell_progress(source_pointer self) {
  auto& state = self->state;
  if (state.parts.live.has_news()) state.config = replica_settings_of(state.parts.live.take());
  update_limits(state);
  if (state.order.rule != copy_rule::none)
    self->send(state.parts.commit_log, state.copies.progress(state.log_end));
  auto in_sync = state.copies.in_sync(self->clock().now());
  if (in_sync == state.told_in_sync || !state.keeper) return;
  state.told_in_sync = in_sync;
  copies_changed news{std::move(in_sync), {}};
  for (const auto member : news.in_sync)
    news.copy_ids.push_back(state.copies.copy_id_of(member));
  self->send(state.keeper, std::move(news));
}

void settle_ends(source_pointer self) {
  auto& state = self->state;
  std::erase_if(state.waiting_ends, [&](auto& one) {
    const auto& members = one.holders.members;
    const auto absent = std::ranges::find_if(members, [&](std::int64_t member) {
      return member != state.config.broker_id && !state.copies.follows(member);
    });
    if (absent != members.end())
      one.promise.deliver(make_error(errc::broker_not_exist, "replica " + std::to_string(*absent)
                                                               + " is not replicating this log"));
    else if (one.is_required && std::ranges::count(state.order.sets, one.holders) == 0)
      one.promise.deliver(make_error(errc::broker_not_exist, "the replica set has changed"));
    else if (state.copies.committed_in(one.holders) >= one.needed.value_or(state.log_end))
      one.promise.deliver(copy_complete{});
    return !one.promise.pending();
  });
}

/// The commit log has heard of the set before this query, so what it acknowledged without it lies
/// before the end that it reports. The set counts on the master's own disk up to there.
caf::result<copy_complete> await_set(source_pointer self, const replica_set& set) {
  auto promise = self->make_response_promise<copy_complete>();
  make_request(self, self->state.parts.commit_log, caf::infinite,
               sync_log{.only_if_required = true})
    .then(
      [=](const log_synced& log) {
        self->state.waiting_ends.push_back({set, log.end, promise, true});
        settle_ends(self);
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void report_lost(const log_source_state& state, std::int64_t member, const char* why) {
  if (member != returning_master)
    log::warn("slave-lost", "slave ", member, " of ", log::as{"broker", state.config.broker_name},
              " is disconnected: ", why);
}

/// One that finds that it cannot copy this log asks again and again, which is no news.
void report_begun(const log_source_state& state, std::int64_t member) {
  const auto& address = state.addresses.at(member);
  if (member == returning_master)
    log::info("master-returns", "the master at ", log::as{"address", address},
              " is fetching its missing records from this slave");
  else
    log::info("slave-follows", "slave ", member, " of ",
              log::as{"broker", state.config.broker_name}, " at ", log::as{"address", address},
              " is replicating this log");
}

/// It may live, and would wait for ever.
void end_waiting(log_source_state& state, std::int64_t member) {
  auto ended = state.fetches.extract(member);
  if (ended.empty()) return;
  for (auto& one : ended.mapped().waiting)
    one.promise.deliver(make_error(
      errc::is_slave, "this replica is no longer following; it must repeat the handshake"));
}

void lose(source_pointer self, std::int64_t member) {
  auto& state = self->state;
  state.copies.lose(member);
  end_waiting(state, member);
  state.deletions.erase(member);
  if (auto follower = state.followers.extract(member); !follower.empty())
    self->demonitor(follower.mapped());
  settle_ends(self);
  tell_progress(self);
}

void answer_first(const log_source_state& state, log_source_state::fetch_queue& fetches,
                  caf::expected<log_piece> piece) {
  auto promise = std::move(fetches.waiting.front().promise);
  fetches.waiting.pop_front();
  if (piece) {
    piece->wants_sync = state.wants_sync;
    fetches.sent = std::max(fetches.sent, end_of(*piece));
    promise.deliver(std::move(*piece));
  } else {
    promise.deliver(std::move(piece.error()));
  }
}

/// `last` is what was read for another slave just now. Slaves that keep up all want the same piece.
caf::expected<log_piece> read_recent(const store_view& view, const copy_log& wanted,
                                     log_piece& last) {
  if (!last.bytes.empty() && last.from == wanted.from
      && std::ssize(last.bytes.span()) <= wanted.bytes_max)
    return last;
  auto piece = view.read_log(wanted.from, wanted.bytes_max);
  if (piece) last = *piece;
  return piece;
}

void serve(source_pointer self, std::int64_t member, log_piece& last);

void serve(source_pointer self, std::int64_t member) {
  log_piece none;
  serve(self, member, none);
}

/// The piece comes back here, because the next one begins where it ends.
void read_cold(source_pointer self, const copy_log& wanted) {
  auto& state = self->state;
  const auto member = wanted.member;
  const auto number = ++state.cold_reads;
  state.fetches.at(member).cold_read = number;
  const auto go_on = [=](caf::expected<log_piece> piece) {
    const auto found = self->state.fetches.find(member);
    if (found == self->state.fetches.end() || found->second.cold_read != number) return;
    found->second.cold_read = 0;
    answer_first(self->state, found->second, std::move(piece));
    serve(self, member);
  };
  make_request(self, state.parts.cold_reader, caf::infinite, wanted)
    .then([=](log_piece& piece) { go_on(std::move(piece)); },
          [=](caf::error& why) { go_on(std::move(why)); });
}

/// Answers fetches of this member while there is news for it.
void serve(source_pointer self, std::int64_t member, log_piece& last) {
  auto& state = self->state;
  auto& fetches = state.fetches.at(member);
  while (!fetches.waiting.empty() && fetches.cold_read == 0
         && (fetches.sent < state.offered || state.deletions.contains(member))) {
    state.copies.serve(member, self->clock().now());
    auto wanted = fetches.waiting.front().request;
    wanted.from = fetches.sent;
    wanted.bytes_max = static_cast<std::int32_t>(
      std::clamp<std::int64_t>(state.offered - wanted.from, 1, wanted.bytes_max));
    if (auto news = state.deletions.extract(member); !news.empty())
      answer_first(state, fetches,
                   log_piece{wanted.from, {}, state.log_end, {}, false, std::move(news.mapped())});
    else if (state.parts.view->is_log_cold(wanted.from))
      read_cold(self, wanted);
    else if (auto piece = read_recent(*state.parts.view, wanted, last); piece && piece->is_damaged)
      read_cold(self, wanted); // which has it repaired first
    else
      answer_first(state, fetches, std::move(piece));
  }
}

caf::error check_follower(const log_source_state& state, std::int64_t reign) {
  const auto& name = state.config.broker_name;
  if (!state.order.may_serve)
    return make_error(errc::is_slave, "this replica of " + name + " is not its master");
  if (reign > state.order.reign)
    return make_error(errc::is_slave, "another replica of " + name + " has become its master");
  return {};
}

caf::result<log_piece> take_request(source_pointer self, copy_log& request) {
  auto& state = self->state;
  if (auto refused = check_follower(state, request.reign)) return refused;
  const auto now = self->clock().now();
  request.bytes_max = std::clamp(request.bytes_max, 1, state.config.ha_transfer_batch_size);
  if (request.reign != state.order.reign || !state.copies.follows(request.member))
    return make_error(errc::is_slave,
                      "replica " + std::to_string(request.member)
                        + " is not following this log; it must send a handshake first");
  auto& fetches = state.fetches[request.member];
  if (std::ssize(fetches.waiting) >= ha_fetches_in_flight_max)
    return make_error(errc::system_busy,
                      "replica " + std::to_string(request.member) + " has too many open fetches");
  if (state.copies.is_new(request.member)) report_begun(state, request.member);
  state.copies.hear(request.member, request.from, state.log_end, now, fetches.sent);
  fetches.sent = std::max(fetches.sent, request.from);
  settle_ends(self);
  tell_progress(self);
  auto promise = self->make_response_promise<log_piece>();
  const auto suspend = std::min(request.suspend, state.config.ha_send_heartbeat_interval);
  fetches.waiting.push_back({request, promise, now + suspend});
  serve(self, request.member);
  return promise;
}

void grow(source_pointer self, const log_grown& news) {
  auto& state = self->state;
  state.log_end = news.end;
  state.offered = news.end + -news.withheld_bytes;
  state.wants_sync = news.wants_sync;
  if (!news.deletions.empty())
    for (const auto& [member, follower] : state.followers) {
      auto& known = state.deletions[member];
      known.insert(known.end(), news.deletions.begin(), news.deletions.end());
    }
  log_piece last;
  for (const auto& [member, fetches] : state.fetches)
    serve(self, member, last);
}

/// The member is on disk before it copies anything: a master that starts asks all that it knows.
void admit(source_pointer self, const follow_log& request, const caf::strong_actor_ptr& sender,
           followed_log answer, caf::typed_response_promise<followed_log> promise) {
  auto& state = self->state;
  if (const auto former = state.followers.find(request.member); former != state.followers.end())
    self->demonitor(former->second);
  end_waiting(state, request.member);
  state.deletions.erase(request.member);
  state.followers[request.member] = sender->address();
  self->monitor(sender);
  state.copies.follow(request.member, request.address, request.copy_id, self->clock().now());
  state.log_end = std::max(state.log_end, answer.log.end);
  answer.reign = state.order.reign;
  const bool is_known =
    std::exchange(state.addresses[request.member], request.address) == request.address;
  if (is_known) {
    promise.deliver(std::move(answer));
    return;
  }
  make_request(self, state.parts.metadata_store, caf::infinite, save_members{state.addresses})
    .then([=](const metadata_saved&) mutable { promise.deliver(std::move(answer)); },
          [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

void begin_following(source_pointer self, const follow_log& request,
                     const caf::strong_actor_ptr& sender,
                     caf::typed_response_promise<followed_log> promise) {
  make_request(self, self->state.parts.cold_reader, caf::infinite, request)
    .then([=](const followed_log& answer) { admit(self, request, sender, answer, promise); },
          [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
}

/// Those who came too early follow now, or hear that this broker does not lead.
void settle_early_followers(source_pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  for (auto& [member, one] : std::exchange(state.early, {})) {
    auto refused = check_follower(state, one.request.reign);
    if (!refused)
      begin_following(self, one.request, one.sender, one.promise);
    else if (one.deadline > now)
      state.early.emplace(member, std::move(one));
    else
      one.promise.deliver(std::move(refused));
  }
}

caf::result<followed_log> take_follower(source_pointer self, const follow_log& request) {
  auto& state = self->state;
  const auto& config = state.config;
  if (auto refused = check_same_log(config, request, "slave")) return refused;
  if (!state.addresses.contains(request.member) && state.addresses.size() >= members_max)
    return make_error(
      errc::invalid_parameter,
      config.broker_name + " has " + std::to_string(members_max)
        + " replicas already; give this one the brokerId of a replica that was removed");
  const auto sender = self->current_sender();
  if (!sender) return make_error(errc::invalid_parameter, "a replication request needs a sender");
  if (!std::exchange(state.watches_log, true)) self->send(state.parts.commit_log, watch_log{});
  auto promise = self->make_response_promise<followed_log>();
  if (const auto former = state.early.extract(request.member); !former.empty())
    former.mapped().promise.deliver(
      make_error(errc::is_slave, "the replica has repeated the handshake"));
  if (check_follower(state, request.reign))
    state.early.emplace(request.member,
                        log_source_state::early_follower{
                          request, sender, promise, self->clock().now() + early_follower_patience});
  else
    begin_following(self, request, sender, promise);
  return promise;
}

void obey(source_pointer self, const require_copies& order) {
  auto& state = self->state;
  state.keeper = caf::actor_cast<duty_keeper_handle>(self->current_sender());
  const bool is_other_reign = order.reign != state.order.reign || !order.may_serve;
  state.order = order;
  update_limits(state);
  state.copies.require(order, state.config.broker_id);
  if (is_other_reign) // they have to ask the master of this reign, whoever that is
    for (const auto& [member, follower] : std::map{state.followers})
      lose(self, member);
  settle_early_followers(self);
  settle_ends(self);
  tell_progress(self);
}

void look_around(source_pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  for (const auto member : state.copies.expire(now)) {
    report_lost(state, member, "it was silent for longer than haHousekeepingInterval");
    lose(self, member);
  }
  for (auto& [member, fetches] : state.fetches)
    while (!fetches.waiting.empty() && fetches.cold_read == 0
           && fetches.waiting.front().deadline <= now) {
      state.copies.serve(member, now);
      answer_first(
        state, fetches,
        log_piece{fetches.sent, {}, state.log_end, state.parts.view->confirmed_end(), false, {}});
    }
  settle_early_followers(self);
  state.copies.drop_slow(now);
  tell_progress(self);
  self->delayed_send(self, source_tick_interval, source_tick{});
}

void bury_follower(source_pointer self, const caf::actor_addr& who) {
  for (const auto& [member, follower] : std::map{self->state.followers}) {
    if (follower != who) continue;
    report_lost(self->state, member, "its process exited, or the connection to it was lost");
    lose(self, member);
  }
}

/// Who waits is answered: a promise that is dropped would leave it waiting.
void stop(source_pointer self) {
  auto& state = self->state;
  const auto why = make_error(errc::is_slave, "the master is stopping");
  for (auto& [member, fetches] : std::exchange(state.fetches, {}))
    for (auto& one : fetches.waiting)
      one.promise.deliver(why);
  for (auto& one : std::exchange(state.waiting_ends, {}))
    one.promise.deliver(why);
  for (auto& [member, one] : std::exchange(state.early, {}))
    one.promise.deliver(why);
  state.parts = {};
  state.keeper = nullptr;
}

source_inbox::behavior_type log_source_actor(source_pointer self, const replica_settings& config,
                                             log_source_parts parts) {
  make_safe(self);
  auto& state = self->state;
  state.parts = std::move(parts);
  state.addresses = state.parts.members;
  state.config = config;
  update_limits(state);
  state.log_end = state.offered = state.parts.view->extent().end;
  self->set_down_handler([=](caf::down_msg& down) { bury_follower(self, down.source); });
  self->set_exit_handler([=](caf::exit_msg& message) {
    stop(self);
    self->quit(std::move(message.reason));
  });
  self->delayed_send(self, source_tick_interval, source_tick{});
  return {
    [=](const follow_log& request) { return take_follower(self, request); },
    [=](copy_log& request) { return take_request(self, request); },
    [=](const get_records& request) -> caf::result<log_piece> {
      return self->delegate(self->state.parts.cold_reader, request);
    },
    [=](const log_grown& news) { grow(self, news); },
    [=](const require_copies& order) { obey(self, order); },
    [=](const await_copy& wish) -> caf::result<copy_complete> {
      auto promise = self->make_response_promise<copy_complete>();
      std::optional<log_position> needed;
      if (wish.is_rehearsal) needed = self->state.log_end;
      self->state.waiting_ends.push_back({{{wish.member}}, needed, promise});
      settle_ends(self);
      return promise;
    },
    [=](const await_replica_set& request) { return await_set(self, request.set); },
    [=](const get_copies&) {
      return copies_status{self->state.copies.all(self->state.log_end, self->clock().now())};
    },
    [=](source_tick) { look_around(self); },
  };
}

} // namespace

log_source_handle spawn_log_source(caf::actor_system& system, const replica_settings& config,
                                   log_source_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, log_source_actor, config, std::move(parts));
}

} // namespace cafmq
