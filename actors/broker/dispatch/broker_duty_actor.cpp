#include "actors/broker/dispatch/broker_duty_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/typed_response_promise.hpp>
#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "actors/broker/dispatch/broker_delays_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_settings_actor.hpp"
#include "actors/broker/dispatch/broker_timer_moves_actor.hpp"
#include "actors/broker/dispatch/broker_transactions_actor.hpp"
#include "actors/broker/shared/cut_table.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/log_origin.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

/// Only some role coordinators take these two, and the others refuse them.
using whole_role_handle =
  extended_handle<duty_keeper_handle, reign(force_master), site_replica(move_site)>;

struct duty_desk {
  struct change {
    change_duty wanted;
    caf::typed_response_promise<duty_changed> promise;
  };
  struct copy {
    std::variant<take_metadata, follow_metadata_log> request;
    caf::typed_response_promise<metadata_taken> promise;
  };

  whole_role_handle keeper; ///< null: the duty never changes
  change_duty now;          ///< as it was last changed
  /// Consumer groups may live here. After a change they end in good order first.
  bool leads_groups = false;
  /// Closing thousands of groups for a handover takes seconds, and sends do not depend on them.
  bool stores_while_closing = false;
  std::deque<change> changes; ///< the first is under way
  std::vector<copy> copies;   ///< came while groups had their own progress here
  std::optional<caf::actor_clock::time_point> groups_ended;
  std::optional<caf::actor_clock::time_point> lapse_noticed; ///< of the lease
  bool was_forced = false; ///< since its start, as a master without controllers
};

namespace {

/// When groups have ended here, the keeper asks for what they did; until then no copy of the
/// master's metadata may take its place.
constexpr std::chrono::milliseconds progress_kept_for{100};

bool is_for_groups(broker_duty duty) {
  return duty == broker_duty::leading || duty == broker_duty::acting;
}

caf::error not_the_master(const state& broker) {
  const auto& master = broker.duty->now.master;
  const auto* role = broker.parts.counters->is_learner ? "learner" : name_of(duty_of(broker));
  return make_error(errc::is_slave, "broker " + broker.config.broker_name + " at "
                                      + broker.parts.address + " is not the master now (" + role
                                      + ")"
                                      + (master.empty() ? "" : "; the master is at " + master));
}

/// Somebody may still want to know what groups have done here.
bool keeps_progress(pointer self) {
  const auto& desk = *self->state.duty;
  return desk.leads_groups
         || (desk.groups_ended && self->clock().now() - *desk.groups_ended < progress_kept_for);
}

void watch_lease(pointer self) {
  auto& noticed = self->state.duty->lapse_noticed;
  const auto& lease = self->state.parts.lease;
  const auto now = self->clock().now();
  noticed = lease && lease->has_lapsed(now) ? std::optional{noticed.value_or(now)} : std::nullopt;
}

void begin_change(pointer self);

/// The broker does what it was told: everybody may know.
void end_change(pointer self) {
  auto& desk = *self->state.duty;
  auto done = std::move(desk.changes.front());
  desk.changes.pop_front();
  const auto& duty = desk.now.duty;
  if (duty == broker_duty::following || duty == broker_duty::joining) {
    self->state.topics->abandon_changes(not_the_master(self->state));
    retire_queues(self); // waiting pulls go on where the master is
  }
  tend_drain(self);
  self->state.registration->renew();
  tend_delays(self);
  tend_transactions(self);
  if (duty != broker_duty::pausing) release_sends(self);
  done.promise.deliver(duty_changed{});
  if (!desk.changes.empty()) begin_change(self);
}

void tell_tunnel_host(pointer self) {
  const auto& desk = *self->state.duty;
  self->state.clients->set_role({desk.now.duty, desk.now.master});
}

void set_duty(pointer self, const change_duty& wanted) {
  auto& desk = *self->state.duty;
  if (desk.now.duty != wanted.duty || desk.now.reign != wanted.reign)
    log::info("duty-changed", "broker ", log::as{"broker", self->state.config.broker_name}, " at ",
              log::as{"address", self->state.parts.address},
              " is now: ", log::as{"replicaRole", name_of(wanted.duty)},
              wanted.reign == 0 ? "" : ", master epoch " + std::to_string(wanted.reign));
  desk.now = wanted;
  self->state.parts.counters->is_master =
    wanted.duty == broker_duty::leading || wanted.duty == broker_duty::pausing;
  revoke_all_reads(self->state);
  tell_tunnel_host(self);
}

/// The metadata store has told what it knows when `then` is called.
void tell_role(pointer self, broker_duty duty,
               const std::function<void(metadata_role_changed&)>& then) {
  const auto role = duty == broker_duty::acting ? metadata_role::acting
                    : duty == broker_duty::leading || duty == broker_duty::pausing
                      ? metadata_role::leading
                      : metadata_role::following;
  make_request(self, self->state.parts.metadata_store, caf::infinite, change_metadata_role{role})
    .then(then, [](const caf::error& why) { // and its end stops the broker
      log::error("offsets-unknown", "the metadata store did not respond: ", sentence(why));
    });
}

/// What came as a copy counts from now on. It is behind all that is on its way to the disk.
void begin_groups(pointer self, const change_duty& wanted) {
  auto begin = [=](const std::vector<group_name>& groups) {
    self->state.duty->leads_groups = true;
    set_duty(self, wanted);
    for (const auto& group : groups)
      if (self->state.groups->catalog().find(group) == nullptr && !is_tools_group(group)
          && !self->state.groups->catalog().was_deleted(group))
        self->state.groups->catalog().remember(group);
    self->state.topics->recover_from_log();
    self->state.topics->save_when_due();
    share_settings(self, {}, [](const caf::error&) {}); // the configuration may have ended some
    end_change(self);
  };
  // The first master of a new log has nothing to lack.
  if (const auto& parts = self->state.parts;
      wanted.may_lack_confirmed && parts.log.has_messages
      && (wanted.is_forced || !self->state.log_id.empty() || parts.log.has_messages()))
    self->send(self->state.parts.metadata_store, expect_lossy_cut{});
  tell_role(self, wanted.duty, [=](metadata_role_changed& known) {
    self->state.shared_settings = std::move(known.settings);
    apply_learned_settings(self, [=, groups = std::move(known.groups)] { begin(groups); });
  });
}

void begin_change(pointer self) {
  auto& desk = *self->state.duty;
  const auto wanted = desk.changes.front().wanted;
  if (is_for_groups(wanted.duty) && !desk.leads_groups) return begin_groups(self, wanted);
  desk.stores_while_closing =
    desk.now.duty == broker_duty::leading && wanted.duty == broker_duty::pausing
    && self->state.config.drain_to.empty() && timer_target(self->state).empty();
  set_duty(self, wanted);
  const auto finish = [=] {
    self->state.duty->stores_while_closing = false;
    tell_role(self, wanted.duty, [=](metadata_role_changed&) { end_change(self); });
  };
  if (is_for_groups(wanted.duty) || !desk.leads_groups) return finish();
  // Later sends are refused from now on, and must not reach the new master before the held ones.
  if (wanted.duty == broker_duty::following) release_sends(self);
  self->state.groups->consumers().gather_commits([=] {
    self->state.duty->leads_groups = false;
    self->state.groups->close(not_the_master(self->state), [=] {
      self->state.duty->groups_ended = self->clock().now();
      self->delayed_send(self, progress_kept_for, posted_task{[=] { tend_duty(self); }});
      finish();
    });
  });
}

void store_copy(pointer self, duty_desk::copy& one) {
  if (auto* whole = std::get_if<take_metadata>(&one.request))
    one.promise.delegate(self->state.parts.metadata_store, std::move(*whole));
  else
    one.promise.delegate(self->state.parts.metadata_store,
                         std::get<follow_metadata_log>(one.request));
}

caf::result<metadata_taken> admit_copy(pointer self, duty_desk::copy one) {
  const auto promise = one.promise = self->make_response_promise<metadata_taken>();
  if (duty_of(self->state) == broker_duty::leading)
    one.promise.deliver(make_error(errc::no_permission,
                                   "broker " + self->state.config.broker_name
                                     + " is the master and does not accept replicated metadata"));
  else if (keeps_progress(self))
    self->state.duty->copies.push_back(std::move(one));
  else
    store_copy(self, one);
  return promise;
}

template <class Reply, class Request>
caf::result<Reply> to_keeper(pointer self, const Request& request) {
  const auto& keeper = self->state.duty->keeper;
  if (!keeper)
    return make_error(errc::not_supported,
                      "broker " + self->state.config.broker_name + " has no other replicas");
  return self->delegate(keeper, request);
}

} // namespace

std::shared_ptr<duty_desk> make_duty_desk() { return std::make_shared<duty_desk>(); }

void begin_duty(pointer self) {
  auto& broker = self->state;
  auto& desk = *broker.duty;
  if (!broker.parts.make_duty_keeper) {
    desk.now.duty = broker.config.broker_id == 0 ? broker_duty::leading : broker_duty::following;
    desk.leads_groups = broker.config.broker_id == 0;
  }
  tell_role(self, desk.now.duty, [](metadata_role_changed&) {});
  tell_tunnel_host(self);
  if (!broker.parts.make_duty_keeper) return;
  desk.keeper =
    caf::actor_cast<whole_role_handle>(broker.parts.make_duty_keeper(self->system(), self));
  self->monitor(desk.keeper);
}

void end_duty(pointer self, const caf::error& why) {
  auto& desk = *self->state.duty;
  desk.now.duty = broker_duty::joining;
  desk.leads_groups = desk.stores_while_closing = false;
  tell_tunnel_host(self);
  self->state.clients->end();
  if (desk.keeper) {
    self->demonitor(desk.keeper.address());
    self->send_exit(desk.keeper, caf::exit_reason::user_shutdown);
    desk.keeper = nullptr;
  }
  for (auto& one : std::exchange(desk.changes, {}))
    one.promise.deliver(why);
  for (auto& one : std::exchange(desk.copies, {}))
    one.promise.deliver(why);
}

void tend_duty(pointer self) {
  auto& desk = *self->state.duty;
  watch_lease(self);
  expire_held_sends(self, not_the_master(self->state));
  if (keeps_progress(self)) return;
  for (auto& one : std::exchange(desk.copies, {}))
    store_copy(self, one);
}

broker_duty duty_of(const state& broker) { return broker.duty->now.duty; }

std::int64_t registered_id(const state& broker) {
  return broker.context->is_master() ? 0 : broker.config.broker_id;
}

std::int64_t epoch_of(const state& broker) {
  const auto epoch = broker.duty->now.reign;
  return epoch == 0 && broker.context->is_master() ? broker.parts.identity.epoch : epoch;
}

bool has_keeper(const state& broker) { return broker.duty->keeper != nullptr; }

bool is_keeper(const state& broker, const caf::actor_addr& who) {
  return has_keeper(broker) && broker.duty->keeper.address() == who;
}

caf::error check_duty(const state& broker, service wanted) {
  const auto duty = duty_of(broker);
  auto may = duty == broker_duty::leading;
  if (wanted == service::groups) may = broker.duty->leads_groups;
  if (wanted == service::storing) // a further change means that its epoch is over
    may = may || (broker.duty->stores_while_closing && broker.duty->changes.size() == 1);
  if (wanted == service::looking_up) may = !broker.parts.counters->is_learner;
  if (wanted == service::reading)
    may = may || duty == broker_duty::pausing || duty == broker_duty::acting
          || (duty == broker_duty::following && broker.config.slave_read_enable);
  return may ? caf::error{} : not_the_master(broker);
}

caf::error check_lease(pointer self) {
  constexpr std::chrono::seconds successor_known_within{1};
  watch_lease(self);
  const auto noticed = self->state.duty->lapse_noticed;
  if (duty_of(self->state) != broker_duty::leading || !noticed
      || self->clock().now() - *noticed > successor_known_within)
    return {};
  return make_error(errc::is_slave, "this broker may no longer be the master; try again");
}

caf::result<duty_changed> take_duty(pointer self, const change_duty& wanted) {
  auto& changes = self->state.duty->changes;
  auto promise = self->make_response_promise<duty_changed>();
  changes.push_back({wanted, promise});
  if (changes.size() == 1) begin_change(self);
  return promise;
}

caf::result<metadata_taken> take_copy(pointer self, const take_metadata& request) {
  return admit_copy(self, {request, {}});
}

caf::result<metadata_taken> take_copy(pointer self, const follow_metadata_log& request) {
  return admit_copy(self, {request, {}});
}

void learn(pointer self, metadata_learned learned) {
  if (std::exchange(self->state.log_id, learned.log_id) != learned.log_id)
    self->state.registration->announce_topics();
  if (learned.all_topics) self->state.topics->learn(std::move(*learned.all_topics));
  if (learned.all_groups) self->state.groups->catalog().learn(std::move(*learned.all_groups));
  for (const auto& changes : learned.topics)
    self->state.topics->learn(changes);
  for (const auto& changes : learned.groups)
    self->state.groups->catalog().learn(changes);
  for (auto& [key, value] : learned.settings)
    self->state.learned_settings.insert_or_assign(key, std::move(value));
  tend_settings(self);
}

bool is_forced_master(const state& broker) {
  return broker.duty->now.is_forced || broker.config.controller_addr.empty();
}

election_description own_election(const state& broker, const describe_election& query) {
  return {.is_forced = broker.duty->was_forced
                       || has_abandoned_log(broker.parts.identity.id, broker.log_id, query.log_id)};
}

caf::result<acting_ended> pass_to_keeper(pointer self, const end_acting& request) {
  return to_keeper<acting_ended>(self, request);
}

caf::result<groups_returned> pass_to_keeper(pointer self, const return_groups& request) {
  return to_keeper<groups_returned>(self, request);
}

caf::result<reign> pass_to_keeper(pointer self, const force_master& request) {
  audit::native_change(self->system(), self->current_sender(),
                       "force " + change_text(promote_member{request.broker, request.member}));
  const auto& keeper = self->state.duty->keeper;
  if (!keeper || !self->state.config.controller_addr.empty())
    return make_error(errc::not_supported, "this broker does not support promotion");
  self->state.duty->was_forced |= request.member == 0 && self->state.config.broker_id == 0;
  return self->delegate(keeper, request);
}

caf::result<site_replica> pass_to_keeper(pointer self, const move_site& order) {
  const auto& broker = self->state;
  audit::native_change(self->system(), self->current_sender(),
                       std::string{order.is_active ? "promote" : "demote"} + " site "
                         + broker.config.site_name + " in generation "
                         + std::to_string(order.generation));
  if (!broker.duty->keeper || !broker.config.has_other_site())
    return make_error(errc::not_supported, "this broker has no broker.otherSiteNamesrvAddr");
  return self->delegate(broker.duty->keeper, order);
}

void tell_keeper(pointer self, const std::string& master) {
  if (const auto& keeper = self->state.duty->keeper) self->send(keeper, master_told{master});
}

void ask_keeper(pointer self, std::function<void(replication_status)> then) {
  auto& broker = self->state;
  replication_status plain;
  plain.duty = duty_of(broker);
  plain.member = broker.config.broker_id;
  if (!has_keeper(broker)) return then(std::move(plain));
  make_request(self, broker.duty->keeper, caf::infinite, get_replication_status{})
    .then([=](const replication_status& status) { then(status); },
          [=](const caf::error& why) {
            auto without = plain;
            without.problems.push_back("the replication status is unavailable: " + sentence(why));
            then(std::move(without));
          });
}

} // namespace cafmq::front_door
