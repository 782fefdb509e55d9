// The other controllers, and changes of their set.
#include <algorithm>
#include <cassert>

#include "actors/controller/controller_state_actor.hpp"
#include "actors/controller/controller_store.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/config_check.hpp"
#include "config/field_table.hpp"

namespace cafmq::controlling {

namespace {

constexpr std::chrono::milliseconds redial_interval{200};
constexpr std::chrono::seconds inquiry_limit{2};
constexpr std::size_t set_size_max = 9;

std::chrono::milliseconds raft_now(controller_pointer self) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
    self->clock().now().time_since_epoch());
}

void send_packet(controller_pointer self, const controller_handle& to, controller_packet packet) {
  packet.from = self->state.config.controller_id;
  packet.generation = self->state.generation.number;
  self->send(to, std::move(packet));
}

controller_packet announcement_of(const controller_generation& generation) {
  return {.announcement = write_generation(generation)};
}

void link_peer(controller_pointer self, const std::string& address,
               const controller_handle& handle) {
  auto& peer = self->state.peers[address];
  if (peer.handle) return;
  peer.handle = handle;
  self->monitor(handle);
}

void dial(controller_pointer self, const std::string& address) {
  auto& peer = self->state.peers[address];
  const auto now = self->clock().now();
  if (peer.is_dialed || now < peer.next_dial) return;
  peer.is_dialed = true;
  peer.next_dial = now + redial_interval;
  make_request(self, self->state.parts->connector, caf::infinite, connect_controller{address})
    .then(
      [=](const controller_link& link) {
        self->state.peers[address].is_dialed = false;
        link_peer(self, address, link.handle);
      },
      [=](const caf::error&) { self->state.peers[address].is_dialed = false; });
}

/// Without a link the packet is lost, as on any network.
void post(controller_pointer self, const std::string& address, controller_packet packet) {
  if (const auto& handle = self->state.peers[address].handle)
    return send_packet(self, handle, std::move(packet));
  dial(self, address);
}

/// Until each member has shown that it is in this generation.
void announce_generation(controller_pointer self) {
  auto& state = self->state;
  for (const auto& one : state.generation.members)
    if (one.id != state.config.controller_id
        && state.peers[one.address].generation < state.generation.number)
      post(self, one.address, announcement_of(state.generation));
}

/// Followers exchange nothing, and without a link they would lose the first round of an election.
void keep_links(controller_pointer self) {
  auto& state = self->state;
  for (const auto& one : state.generation.members)
    if (one.id != state.config.controller_id && !state.peers[one.address].handle)
      dial(self, one.address);
}

void post_tally(controller_pointer self, const std::string& address, std::uint64_t count) {
  post(self, address, {.tally = count});
}

void compare_tallies(controller_pointer self) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const auto lease = state.config.master_lease;
  if (state.led_term == 0 || now < state.next_comparison || !state.course->misses_master(now))
    return;
  state.next_comparison = now + lease / 10;
  for (const auto& one : state.generation.members)
    if (one.id != state.config.controller_id)
      post_tally(self, one.address, state.tally.count(state.agreed, true, lease, now));
}

/// A follower answers only if it hears more, and the leader then makes way.
void take_tally(controller_pointer self, std::uint64_t place, std::uint64_t count) {
  auto& state = self->state;
  const auto now = self->clock().now();
  const auto lease = state.config.master_lease;
  const auto own = state.tally.count(state.agreed, state.led_term != 0, lease, now);
  if (state.led_term == 0) {
    if (own > count && place == state.node->leader())
      post_tally(self, state.generation.members[place - 1].address, own);
  } else if (count > own && now >= state.next_transfer) {
    state.next_transfer = now + 5 * lease;
    state.node->resign(place);
  }
}

/// The file is the decision: the controller never acts in the former generation again.
void store_next(controller_state& state, controller_generation next) {
  auto& directory = state.parts->disk;
  const auto place = next.place_of(state.config.controller_id);
  const bool is_new_there =
    place != 0
    && (state.node ? state.node->remembers_all() : next.nonces[place - 1] == state.nonce);
  caf::expected<void> stored{caf::unit};
  if (is_new_there) {
    raft_disk journal{directory, next.journal_name()};
    stored = journal.open();
    if (stored) stored = raft_node::bootstrap(journal, next.members.size());
  }
  if (stored) stored = directory.write_small(generation_file, write_generation(next));
  if (!stored) state.failure = stored.error();
  state.next = std::move(next);
}

std::string apply_command(controller_state& state, std::string_view command) {
  if (state.next) return {};
  auto next = read_generation(command);
  if (!next) return state.agreed.apply(command);
  next->table = state.agreed.image();
  store_next(state, std::move(*next));
  return "done";
}

caf::error start_node(controller_pointer self) {
  auto& state = self->state;
  const auto& generation = state.generation;
  const auto place = generation.place_of(state.config.controller_id);
  state.agreed = {};
  if (place == 0) {
    state.nonce = state.parts->random() | 1U;
    return {};
  }
  state.disk.emplace(state.parts->disk, generation.journal_name());
  if (auto problem = open_journal(generation, *state.disk, state.agreed)) return problem;
  const auto send = [=](std::uint64_t to, std::string letter) {
    const auto& now = self->state.generation;
    // Nobody may get a snapshot from after the last command, which it does not contain.
    if (!self->state.next)
      post(self, now.members[to - 1].address, {.raft_message = std::move(letter)});
  };
  state.node.emplace(
    raft_settings{place, generation.members.size(), state.config.election_timeout,
                  state.config.heartbeat_interval},
    *state.disk,
    raft_ports{
      send,
      state.parts->random,
      [=](std::string_view command) { return apply_command(self->state, command); },
      [=] { return self->state.agreed.image(); },
      [=](std::string_view image) { return self->state.agreed.restore(image); },
    });
  state.node->start(raft_now(self));
  return {};
}

controllers_changed event_for_brokers(const controller_generation& generation) {
  return {static_cast<std::int64_t>(generation.number), generation.addresses()};
}

void campaign(controller_pointer self) {
  auto& state = self->state;
  if (state.campaigns_left == 0 || !state.node) return;
  state.campaigns_left = state.node->leader() == 0 ? state.campaigns_left - 1 : 0;
  if (state.node->leader() == 0) state.node->campaign(raft_now(self));
}

caf::error check_set_change(const controller_state& state,
                            const change_controllers& requested_change) {
  const auto refuse = [](const std::string& why) {
    return make_error(errc::invalid_parameter, why);
  };
  if (state.led_term == 0) return not_leading(state);
  if (requested_change.generation != static_cast<std::int64_t>(state.generation.number))
    return refuse("the controller set has changed in the meantime; repeat the command");
  if (requested_change.addresses.empty() || requested_change.addresses.size() > set_size_max)
    return refuse("there must be 1 to " + std::to_string(set_size_max) + " controllers");
  for (const auto& address : requested_change.addresses)
    if (!is_address(address) || std::ranges::count(requested_change.addresses, address) > 1)
      return refuse("'" + address + "' is not HOST:PORT, or is named twice");
  return {};
}

void propose_set(controller_pointer self, const change_controllers& requested_change,
                 const std::vector<controller_set>& found,
                 caf::typed_response_promise<controller_set> promise) {
  auto& state = self->state;
  look_after(self);
  auto refused = check_set_change(state, requested_change);
  controller_generation next;
  if (const auto why = refused ? ""
                               : plan_generation(state.generation, state.config.controller_id,
                                                 requested_change.addresses, found, next);
      !why.empty())
    refused = make_error(errc::invalid_parameter, why);
  if (refused) return static_cast<void>(promise.deliver(std::move(refused)));
  state.node->propose(
    write_generation(next), [=](agreement how, const std::string& result) mutable {
      if (how == agreement::reached && reign_register::was_done(result))
        promise.deliver(controller_set{static_cast<std::int64_t>(next.number), next.members,
                                       self->state.config.controller_id});
      else
        promise.deliver(not_leading(self->state));
    });
  look_after(self);
}

} // namespace

std::int64_t leader_of(const controller_state& state) {
  const auto place = state.node ? state.node->leader() : 0;
  return place == 0 ? 0 : state.generation.members[place - 1].id;
}

caf::error not_leading(const controller_state& state) {
  const auto leader = leader_of(state);
  return make_error(errc::is_slave,
                    "controller " + std::to_string(state.config.controller_id)
                      + " is not the leader"
                      + (leader == 0 ? "; no controller leader is known"
                                     : "; ask controller " + std::to_string(leader)));
}

std::string missing_quorum(const controller_state& state) {
  std::string away;
  for (const auto& one : state.generation.members) {
    const auto found = state.peers.find(one.address);
    if (one.id != state.config.controller_id
        && (found == state.peers.end() || !found->second.handle))
      away += (away.empty() ? "" : ", ") + one.address;
  }
  return "it knows no leader. Unless the other controllers have one, no master can be replaced, "
         "and masters will soon stop accepting messages"
         + (away.empty() ? std::string{}
                         : ". A majority of the controllers must run and reach each other; these "
                           "are unreachable: "
                             + away);
}

std::string why_no_member(const controller_state& state) {
  return "controller " + std::to_string(state.config.controller_id)
         + (state.generation.number == 0 ? " waits for cafmq cluster controller add or replace"
                                         : " was removed from the controllers, and can be stopped");
}

caf::error open_generation(controller_pointer self) {
  auto& state = self->state;
  const auto stored = load_generation(state.parts->disk, state.config);
  if (!stored) return stored.error();
  state.generation = *stored;
  return start_node(self);
}

void begin_next_generation(controller_pointer self) {
  assert(self->state.next);
  constexpr int campaigns = 5;
  auto& state = self->state;
  if (state.failure) return;
  state.node.reset();
  state.disk.reset();
  const auto former = std::exchange(state.generation, std::move(*state.next));
  state.next.reset();
  static_cast<void>(state.parts->disk.remove(former.journal_name())); // nothing reads it any more
  log::info("controllers-changed", "the controllers are now ",
            to_text(config_value{state.generation.addresses()}));
  for (const auto& [key, one] : std::exchange(state.members, {}))
    self->send(one.keeper, event_for_brokers(state.generation));
  state.told.clear();
  if (state.led_term != 0) state.led_term = UINT64_MAX; // no term of the new log
  announce_generation(self);
  state.failure = start_node(self);
  state.campaigns_left =
    state.generation.first_leader == state.config.controller_id ? campaigns : 0;
  campaign(self);
}

void tick_generation(controller_pointer self) {
  auto& state = self->state;
  announce_generation(self);
  if (state.node) keep_links(self);
  if (state.node) state.node->tick(raft_now(self));
  campaign(self);
  compare_tallies(self);
}

void take_packet(controller_pointer self, const controller_packet& packet) {
  auto& state = self->state;
  if (state.next) look_after(self);
  if (state.failure) return;
  const auto sender = caf::actor_cast<controller_handle>(self->current_sender());
  const auto announced = read_generation(packet.announcement);
  if (announced && announced->number > state.generation.number) {
    store_next(state, *announced);
    look_after(self);
    if (state.failure) return;
  }
  const auto& now = state.generation;
  if (sender && packet.generation < now.number)
    return send_packet(self, sender, announcement_of(now));
  if (sender && (announced || packet.generation > now.number)) send_packet(self, sender, {});
  const auto place = now.place_of(packet.from);
  if (packet.generation != now.number || place == 0) return;
  if (const auto& address = now.members[place - 1].address; sender && now.number > 0) {
    link_peer(self, address, sender); // a new set has no time to dial
    state.peers[address].generation = now.number;
  }
  if (!state.node) return;
  if (packet.tally) return take_tally(self, place, *packet.tally);
  if (!packet.raft_message.empty()) state.node->receive(place, packet.raft_message, raft_now(self));
}

void lose_peer(controller_state& state, const caf::actor_addr& who) {
  for (auto& [address, peer] : state.peers)
    if (peer.handle && peer.handle.address() == who) {
      peer.handle = nullptr;
      peer.generation = 0; // it may come back with an empty disk
    }
}

void tell_generation(controller_pointer self, const report_member& report) {
  constexpr std::chrono::seconds told_again_after{2};
  auto& state = self->state;
  const auto keeper = caf::actor_cast<replica_handle>(self->current_sender());
  if (state.generation.number == 0 || !keeper) return;
  if (const auto now = self->clock().now(); now - state.told_since >= told_again_after) {
    state.told.clear();
    state.told_since = now;
  }
  if (state.told.emplace(report.broker, report.member).second)
    self->send(keeper, event_for_brokers(state.generation));
}

controller_set describe_set(const controller_state& state) {
  controller_set result{
    static_cast<std::int64_t>(state.generation.number), {}, state.config.controller_id};
  if (state.node)
    result.members = state.generation.members;
  else
    result.nonce = state.nonce;
  return result;
}

/// Each wanted controller must respond, so the new set begins complete.
caf::result<controller_set> change_set(controller_pointer self,
                                       const change_controllers& requested_change) {
  audit::native_change(self->system(), self->current_sender(), change_text(requested_change));
  look_after(self);
  if (auto refused = check_set_change(self->state, requested_change)) return refused;
  auto promise = self->make_response_promise<controller_set>();
  const auto found =
    std::make_shared<std::vector<controller_set>>(requested_change.addresses.size());
  const countdown open{found->size(), [=](const caf::error& why) mutable {
                         if (why) return static_cast<void>(promise.deliver(why));
                         propose_set(self, requested_change, *found, promise);
                       }};
  for (std::size_t i = 0; i < found->size(); ++i) {
    const auto& address = requested_change.addresses[i];
    const auto fail = [=](const caf::error& why) {
      open.finish(make_error(errc::invalid_parameter,
                             "the controller at " + address + " does not respond (" + sentence(why)
                               + "); start it with this release, or leave it out"));
    };
    const auto inquire = [=](const controller_link& link) {
      make_request(self, link.handle, inquiry_limit, get_controller_set{})
        .then(
          [=](const controller_set& told) {
            (*found)[i] = told;
            if (told.id != self->state.config.controller_id) link_peer(self, address, link.handle);
            open.finish();
          },
          fail);
    };
    make_request(self, self->state.parts->connector, inquiry_limit, connect_controller{address})
      .then(inquire, fail);
  }
  return promise;
}

} // namespace cafmq::controlling
