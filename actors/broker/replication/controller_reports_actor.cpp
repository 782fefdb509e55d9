#include <algorithm>
#include <caf/sec.hpp>
#include <utility>

#include "actors/broker/replication/controlled_keeper_state_actor.hpp"
#include "actors/rules/site_rules.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/field_table.hpp"
#include "messages/admin/setting_changes.hpp"

namespace cafmq::controlled_keeper {

namespace {

report_member make_report(const controlled_keeper_state& state, std::size_t to) {
  const auto& config = state.config;
  report_member report;
  report.cluster = {config.broker_cluster_name};
  report.broker = {config.broker_name};
  report.member = config.broker_id;
  report.address = state.parts.address;
  report.copy_id = state.parts.identity.copy_id();
  report.epoch = std::max(state.now.epoch, epoch_floor(state.parts.generation));
  // Damage decides only between logs of one length. It may be old, with acknowledged messages after
  // it, and a new master first repairs it from the other replicas.
  // A log with only metadata counts as empty: every master writes some.
  if (state.log->has_messages)
    report.log_end = state.log->end + (state.log->doubtful_bytes > 0 ? -1 : 0);
  // A start can begin an epoch that nothing was written in.
  for (const auto& epoch : state.log->epochs)
    if (epoch.start < state.log->end && state.log->has_messages) report.last_epoch = epoch;
  report.waits_for_copies = rule_of(config) == copy_rule::all_copies;
  report.life = state.life;
  report.log_seen = state.controllers[to].log_seen;
  return report;
}

replica_standing own_standing(const controlled_keeper_state& state) {
  return {state.is_verified, is_master(state), state.parts.identity.members,
          state.parts.identity.is_replaced && !state.is_verified};
}

/// A replica whose disk hangs reports no more.
bool hangs(pointer self) {
  return self->state.disk.waited(self->clock().now()) > 2 * self->state.lease;
}

void take_answer(pointer self, std::size_t from, const replica_directive& directive,
                 caf::actor_clock::time_point sent) {
  auto& state = self->state;
  const auto& told = directive.told;
  state.leading = from;
  state.controllers[from].moment = told.moment;
  state.controllers[from].unanswered_since.reset();
  state.answered = self->clock().now();
  state.refusal.clear();
  state.next_warning = *state.answered + warning_delay;
  if (told.lease.count() > 0) state.lease = told.lease;
  take_directive(self, directive);
  if (state.parts.counters && told.reign.epoch == state.now.epoch)
    state.parts.counters->is_in_sync =
      std::ranges::count(told.reign.in_sync, state.config.broker_id) > 0;
  // The lease counts from the question: the controllers have waited for at least as long when they
  // name another master.
  // Without a new lease the old one ends too: a successor is about to take over.
  if (told.reign.epoch == state.now.epoch && is_master(state) && !state.has_resigned)
    state.parts.lease->hold_until(sent + told.lease);
}

void report_to(pointer self, std::size_t to) {
  auto& state = self->state;
  auto& controller = state.controllers[to];
  if (controller.is_removed || !controller.handle || !state.log || !state.problem.empty()
      || hangs(self))
    return;
  auto report = make_report(state, to);
  const auto sent = self->clock().now();
  if (!controller.unanswered_since) controller.unanswered_since = sent;
  const auto refused = [=](const caf::error& why) { // it does not lead
    if (why != caf::sec::request_timeout) self->state.controllers[to].unanswered_since.reset();
    if (code_of(why) == errc::broker_name_taken) self->state.refusal = sentence(why);
  };
  make_request(self, controller.handle, state.lease,
               report_replica{std::move(report), own_standing(state), condition_of(self),
                              sent - *controller.unanswered_since < state.lease * 3 / 8})
    .then([=](const replica_directive& directive) { take_answer(self, to, directive, sent); },
          refused);
}

void link(pointer self, std::size_t to) {
  auto& one = self->state.controllers[to];
  if (one.is_removed || one.handle || std::exchange(one.is_dialed, true)) return;
  make_request(self, self->state.parts.connector, caf::infinite, connect_controller{one.address})
    .then(
      [=](const controller_link& found) {
        auto& linked = self->state.controllers[to];
        linked = {
          .address = linked.address, .handle = found.handle, .is_removed = linked.is_removed};
        self->monitor(found.handle);
        report_to(self, to);
      },
      [=](const caf::error&) { self->state.controllers[to].is_dialed = false; });
}

} // namespace

void use_controllers(controlled_keeper_state& state, const std::vector<std::string>& addresses) {
  using controller = controlled_keeper_state::controller;
  state.config.controller_addr = addresses;
  for (auto& one : state.controllers)
    one.is_removed = std::ranges::count(addresses, one.address) == 0;
  for (const auto& address : addresses)
    if (std::ranges::count(state.controllers, address, &controller::address) == 0)
      state.controllers.push_back({address});
}

void take_controllers(pointer self, const controllers_changed& news) {
  auto& state = self->state;
  if (news.generation <= state.generation || news.addresses.empty()) return;
  state.generation = news.generation;
  use_controllers(state, news.addresses);
  report(self);
  const change_settings stored{{"broker.controllerAddr=" + to_text(config_value{news.addresses})}};
  make_request(self, state.parts.host, caf::infinite, stored)
    .then([](const settings_changed&) {},
          [=](const caf::error& why) {
            log::warn("controllers-not-saved",
                      "the new controller set was not saved: ", sentence(why));
            self->state.generation = 0; // they tell it again
          });
}

void report_now(pointer self) {
  for (std::size_t to = 0; to < self->state.controllers.size(); ++to)
    report_to(self, to);
}

std::string controller_problem(pointer self) {
  const auto& state = self->state;
  if (state.answered && self->clock().now() - *state.answered <= state.lease) return {};
  if (!state.refusal.empty()) return "the controllers refuse this replica: " + state.refusal;
  std::string addresses;
  for (const auto& one : state.config.controller_addr)
    addresses += (addresses.empty() ? "" : ", ") + one;
  return "no controller leader responds (" + addresses + "); "
         + (is_master(state) ? "this master accepts no messages until one does"
                             : "this replica cannot be elected until one does");
}

void report(pointer self) {
  auto& state = self->state;
  if (self->clock().now() >= state.next_warning)
    if (const auto problem = controller_problem(self); !problem.empty()) {
      state.next_warning = caf::actor_clock::time_point::max();
      log::warn("controllers-unreachable", problem);
    }
  if (state.parts.live.has_news()) {
    const auto live = state.parts.live.take();
    state.config.min_in_sync_replicas = live.min_in_sync_replicas;
    use_controllers(state, live.controller_addr);
  }
  for (std::size_t to = 0; to < state.controllers.size(); ++to)
    link(self, to);
  report_now(self);
  if (!state.disk.begin_query(self->clock().now())) return;
  std::vector<std::int64_t> moments;
  for (const auto& one : state.controllers)
    moments.push_back(one.moment);
  const auto end_query = [=](bool refuses) {
    self->state.disk.end_query(self->clock().now(), self->state.lease, refuses);
  };
  make_request(self, state.parts.commit_log, caf::infinite, get_log_health{})
    .then(
      [=](const log_health& health) {
        end_query(health.refuses);
        for (std::size_t to = 0; to < moments.size(); ++to)
          self->state.controllers[to].log_seen = moments[to];
        const bool is_first = !self->state.log;
        take_health(self, health);
        if (is_first) report_now(self);
      },
      [=](const caf::error&) { end_query(true); });
}

} // namespace cafmq::controlled_keeper
