#include "actors/security/access_keeper_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/spawn_options.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <utility>

#include "actors/security/authorization.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/security/shared_rules.hpp"
#include "actors/security/user_store.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/message_carrier.hpp"
#include "messages/transactions.hpp"

namespace cafmq::gateway {

// Reminders to itself.
struct look_at_file {}; ///< has plain_acl.yml changed?
struct exchange_due {};
struct leases_ended {};

} // namespace cafmq::gateway

CAFMQ_LOCAL_MESSAGE(cafmq::gateway::look_at_file)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::exchange_due)
CAFMQ_LOCAL_MESSAGE(cafmq::gateway::leases_ended)

namespace cafmq::gateway {

namespace {

using remoting::response_code;

constexpr std::chrono::seconds between_looks{1};
/// Changes are pushed at once, so these exchanges only serve a broker that has missed one.
constexpr std::chrono::milliseconds between_exchanges{5'000};
constexpr std::chrono::milliseconds after_failed_exchange{250};

struct keeper_state {
  static inline const char* name = "access_keeper";

  std::shared_ptr<user_store> store;
  std::optional<user_exchange> exchange;
  wall_clock clock;
  /// It has compared its users with the cluster's since the start.
  bool is_caught_up = false;
  /// Users whose last change here some broker has not confirmed.
  std::set<std::string> unconfirmed;
  shared_rules shared; ///< what proxies got last
  granted_leases leases;
  std::multimap<granted_leases::time_point, std::function<void()>> after_leases;
};

using keeper_inbox =
  extended_handle<access_keeper_handle, void(look_at_file), void(exchange_due), void(leases_ended)>;
using keeper_pointer = keeper_inbox::stateful_pointer<keeper_state>;
using answer_promise = caf::typed_response_promise<access_answer>;

access_answer failure(response_code code, std::string why) {
  return {static_cast<std::int32_t>(code), std::move(why), {}};
}

std::string listed(const std::vector<std::string>& parts) {
  std::string result;
  for (const auto& one : parts)
    result += (result.empty() ? "" : "; ") + one;
  return result;
}

/// Responds when no proxy uses other users than this broker has now.
template <class Response>
void respond_in_effect(keeper_pointer self, caf::typed_response_promise<Response> promise,
                       Response answer) {
  auto& state = self->state;
  const auto due = state.leases.stale_until(state.store->desk()->rules());
  const auto now = self->clock().now();
  if (due <= now) return static_cast<void>(promise.deliver(std::move(answer)));
  state.after_leases.emplace(due, [=]() mutable { promise.deliver(answer); });
  self->delayed_send(self, due - now, leases_ended{});
}

// -- replication ------------------------------------------------------------------------------

/// Fetches what the other brokers know, and sends them the table while changes are unconfirmed.
void run_exchange(keeper_pointer self, const user_exchange::on_result& done) {
  auto& state = self->state;
  exchange_users request{state.exchange->position().cluster, state.store->digest(),
                         state.unconfirmed.empty() ? std::string{} : state.store->text()};
  const auto changes = state.store->change_count();
  state.exchange->run(std::move(request), [=](const exchange_result& result) {
    auto& keeper = self->state;
    if (result.has_name_server && (result.failures.empty() || !result.confirmed.empty()))
      keeper.is_caught_up = true;
    if (result.failures.empty() && changes == keeper.store->change_count())
      keeper.unconfirmed.clear();
    done(result);
  });
}

void exchange_periodically(keeper_pointer self) {
  run_exchange(self, [=](const exchange_result& result) {
    const bool is_complete = result.is_registered && result.failures.empty();
    self->delayed_send(self, is_complete ? between_exchanges : after_failed_exchange,
                       exchange_due{});
  });
}

caf::result<users_exchanged> answer_peer(keeper_pointer self, const exchange_users& request) {
  const auto& here = self->state.exchange->position();
  if (request.cluster != here.cluster)
    return make_error(errc::invalid_parameter, "it belongs to cluster " + here.cluster);
  auto& store = *self->state.store;
  if (const auto problem = request.table.empty() ? caf::error{} : store.merge(request.table))
    return make_error(errc::system_error, sentence(problem));
  auto promise = self->make_response_promise<users_exchanged>();
  respond_in_effect(
    self, promise,
    users_exchanged{replica_name(here.broker, here.member),
                    request.digest == store.digest() ? std::string{} : store.text()});
  return promise;
}

// -- requests of clients ----------------------------------------------------------------------

struct user_change {
  access_request request;
  caf::strong_actor_ptr sender;
  answer_promise promise;
};

audit::origin origin_of(const access_caller& caller) {
  return {caller.user, caller.host, caller.port};
}

void log_change(keeper_pointer self, const user_change& change, const std::string& action,
                const std::string& outcome) {
  if (action.empty()) return;
  if (audit::is_from_other_node(self->system(), change.sender))
    audit::native_change(self->system(), change.sender, action, outcome);
  else
    audit::change(origin_of(change.request.caller), action, outcome);
}

access_answer answer_of(const std::string& user, const exchange_result& result) {
  if (!result.failures.empty()) {
    const auto why = "the change of user " + user
                     + " is not confirmed by all brokers, so a "
                       "failover could undo it ("
                     + listed(result.failures) + ")";
    log::warn("users-not-replicated", why);
    return failure(response_code::system_error,
                   why + "; it is in effect here and is sent again. Repeat the command to confirm");
  }
  if (result.apache.empty()) return {};
  const auto warning =
    "change user " + user
    + " also at Apache's brokers, which do not replicate users: " + listed(result.apache);
  log::warn("users-not-replicated", warning);
  return {0, warning, {}};
}

/// Also a change without effect is answered only after all brokers have confirmed the table.
void apply_change(keeper_pointer self, user_change change) {
  auto& state = self->state;
  const auto user = user_named_in(change.request);
  const auto done =
    state.store->change(change.request, {state.clock(), state.exchange->position().address},
                        state.unconfirmed.contains(user));
  log_change(self, change, done.action,
             done.answer.code == 0 ? "done" : "failed: " + done.answer.remark);
  if (done.answer.code != 0) return static_cast<void>(change.promise.deliver(done.answer));
  // Names of users that never existed would let the set grow without bound.
  state.unconfirmed.insert(state.store->has_user(user) ? user : std::string{});
  run_exchange(self, [self, user, promise = change.promise](const exchange_result& result) {
    respond_in_effect(self, promise, answer_of(user, result));
  });
}

/// A broker that may have stale users must not change any: the request may be signed with a
/// password that the cluster has replaced, and the change would spread to all brokers.
void catch_up_and_apply(keeper_pointer self, user_change change) {
  const auto before = self->state.store->digest();
  run_exchange(self, [=, change = std::move(change)](const exchange_result& result) mutable {
    if (self->state.is_caught_up && self->state.store->digest() == before)
      return apply_change(self, std::move(change));
    change.promise.deliver(failure(
      response_code::system_busy,
      "nothing was changed: "
        + (self->state.is_caught_up
             ? "this broker has just received newer users; repeat the command"
             : "this broker cannot compare its users with the cluster's yet ("
                 + (result.has_name_server ? listed(result.failures) : "no name server responds")
                 + ")")));
  });
}

caf::result<access_answer> take_change(keeper_pointer self, access_request request) {
  const auto sender = self->current_sender();
  const auto& caller = request.caller;
  if (!caller.is_super && !audit::is_from_other_node(self->system(), sender))
    if (const auto why = check_for_normal_user(self->state.store->stored_users(), request)) {
      audit::refusal(self->clock().now(), origin_of(caller), why);
      return failure(response_code::no_permission, sentence(why));
    }
  if (only_checks(request)) return self->state.store->query(request);
  auto promise = self->make_response_promise<access_answer>();
  user_change change{std::move(request), sender, promise};
  if (self->state.is_caught_up)
    apply_change(self, std::move(change));
  else
    catch_up_and_apply(self, std::move(change));
  return promise;
}

signature_checked check_client(keeper_state& state, const check_signature& check) {
  remoting::command request;
  request.body = check.body;
  for (const auto& [name, value] : check.fields)
    request.fields.emplace_back(name, value);
  const auto from = ip_address::parse(check.client_host).value_or(ip_address{});
  const auto who =
    principal::authenticate(state.store->desk()->rules(), credentials_of(request, from));
  if (!who) return {.refusal = sentence(who.error())};
  const auto& cluster = state.exchange->position().cluster;
  const auto why = check.topic.value.empty() ? authorize(*who, cluster, administer_broker{})
                                             : authorize(*who, cluster, delete_topic{check.topic});
  if (why) return {.refusal = sentence(why)};
  return {std::string{who->name()}};
}

access_rules lease_rules(keeper_pointer self, const get_access_rules& request) {
  const auto rules = self->state.store->desk()->rules();
  self->state.leases.grant(rules, self->clock().now());
  return share_rules(request, rules, self->state.shared);
}

caf::result<users_exchanged> catch_up(keeper_pointer self) {
  auto promise = self->make_response_promise<users_exchanged>();
  run_exchange(self, [=](const exchange_result&) mutable { promise.deliver(users_exchanged{}); });
  return promise;
}

caf::result<access_answer> serve(keeper_pointer self, access_request& request) {
  if (is_change(request)) return take_change(self, std::move(request));
  return self->state.store->query(request);
}

keeper_inbox::behavior_type keeper(keeper_pointer self, const std::shared_ptr<user_store>& store,
                                   cluster_position position, wall_clock clock) {
  make_safe(self);
  self->state.store = store;
  self->state.clock = std::move(clock);
  self->state.exchange.emplace(self, std::move(position),
                               [store](const std::string& text) { return store->merge(text); });
  self->delayed_send(self, between_looks, look_at_file{});
  self->delayed_send(self, after_failed_exchange, exchange_due{});
  return {
    [=](access_request& request) { return serve(self, request); },
    [=](const exchange_users& request) { return answer_peer(self, request); },
    [=](const check_signature& request) { return check_client(self->state, request); },
    [=](const get_access_rules& request) { return lease_rules(self, request); },
    [=](catch_up_users) { return catch_up(self); },
    [=](look_at_file reminder) {
      self->state.store->look_at_files();
      audit::report_omitted(self->clock().now());
      self->delayed_send(self, between_looks, reminder);
    },
    [=](exchange_due) { exchange_periodically(self); },
    [=](leases_ended) { // each waiting response has a reminder, and they come in this order
      auto& waiting = self->state.after_leases;
      waiting.extract(waiting.begin()).mapped()();
    },
  };
}

} // namespace

caf::expected<access_keeper> spawn_access_keeper(caf::actor_system& system,
                                                 access_keeper_parts parts) {
  auto opened = user_store::open(std::move(parts.users));
  if (!opened) return opened.error();
  const auto store = std::make_shared<user_store>(std::move(*opened));
  auto desk = store->desk();
  const auto handle = parts.where == placement::own_thread
                        ? system.spawn<caf::detached>(keeper, store, parts.position, parts.clock)
                        : system.spawn(keeper, store, parts.position, parts.clock);
  return access_keeper{handle, std::move(desk)};
}

} // namespace cafmq::gateway
