#include "actors/broker/dispatch/broker_settings_actor.hpp"

#include "actors/broker/dispatch/broker_coordinators_actor.hpp"
#include "actors/broker/dispatch/broker_drain_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_timer_moves_actor.hpp"
#include "actors/broker/shared/step_limit.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/drain_rules.hpp"
#include "actors/support/audit_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "config/config_show.hpp"
#include "config/field_table.hpp"
#include "config/planted_bug.hpp"
#include "config/settings_overlay.hpp"

namespace cafmq::front_door {

namespace {

/// In slices, between which the broker serves requests.
void apply_permission(pointer self, const topic_name& first, const std::function<void()>& then) {
  const auto topics = self->state.topics->table().by_name();
  const auto next = visit_slice(topics, std::optional{first},
                                [=](const auto& one) { apply_topic_change(self, one.first); });
  // A heartbeat between two slices would give the name servers the new version without its topics.
  if (first.value.empty()) self->state.registration->announce_topics();
  if (!next) return then();
  self->send(self, posted_task{[=, rest = *next] { apply_permission(self, rest, then); }});
}

/// The other actors of the broker follow the settings by themselves.
void obey_settings(pointer self, const std::function<void()>& then) {
  auto& broker = self->state;
  if (!broker.parts.live.has_news()) return then();
  const auto before = std::exchange(broker.config, broker.parts.live.take());
  const auto& now = broker.config;
  broker.parts.gauge->set_limit(now.store.send_bytes_in_flight_max);
  revoke_all_reads(broker);
  tend_drain(self);
  if (now.advertised_host != before.advertised_host) self->state.registration->announce_topics();
  const bool keeps_topics = now.auto_create_topic_enable == before.auto_create_topic_enable
                            && now.default_topic_queue_nums == before.default_topic_queue_nums;
  const auto finish = [=] { keeps_topics ? then() : self->state.topics->reconfigure(then); };
  now.broker_permission == before.broker_permission ? finish() : apply_permission(self, {}, finish);
}

template <class Request>
caf::result<settings_changed> ask_settings_actor(pointer self, const Request& wanted,
                                                 const change_settings& named) {
  const auto& keeper = self->state.parts.settings_actor;
  if (!keeper) return make_error(errc::not_supported, "the settings of this broker are fixed");
  auto promise = self->make_response_promise<settings_changed>();
  make_request(self, keeper, caf::infinite, wanted)
    .then(
      [=](const settings_changed& done) {
        const auto respond = deliver_if_confirmed(promise, done);
        obey_settings(
          self, [=] { named.only_checks ? respond({}) : share_settings(self, named, respond); });
      },
      [=](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

/// D40: tieredStoreDeleteInherited travels in backups, so it only stands for the grant that it
/// means here and now.
change_settings with_delete_grant(const state& broker, change_settings wanted) {
  const auto is_key = [](std::string_view key) {
    return key == "tieredStoreDeleteInherited" || key == "store.tieredStoreDeleteInherited";
  };
  const std::string grant_key = "store.tieredStoreDeleteGrant";
  std::optional<bool> grants;
  if (std::ranges::any_of(wanted.resets, is_key)) grants = false;
  for (const std::string_view one : wanted.assignments)
    if (is_key(one.substr(0, one.find('=')))) grants = one.ends_with("=true");
  if (grants == false)
    wanted.resets.push_back(grant_key);
  else if (grants && broker.parts.tier_grant)
    wanted.assignments.push_back(grant_key + "=" + broker.parts.tier_grant());
  return wanted;
}

} // namespace

broker_settings settings_in_force(const state& broker) {
  settings all;
  all.broker = broker.config;
  broker_settings result;
  for (const auto& field : field_table())
    if ((field.section == "broker" || field.section == "store") && !is_secret_key(field.key))
      result.lines.push_back(field.path() + "=" + to_text(field.get(all)));
  if (const auto level = broker.parts.live.log_level(); !level.empty())
    result.lines.push_back("node.logLevel=" + level);
  const auto& more = broker.parts.settings.lines;
  result.lines.insert(result.lines.end(), more.begin(), more.end());
  return result;
}

caf::result<settings_changed> take_settings(pointer self, const change_settings& wanted) {
  const auto begins_drain = [](std::string_view one) {
    return (one.starts_with("drainTo=") || one.starts_with("broker.drainTo="))
           && !one.ends_with('=');
  };
  if (std::ranges::any_of(wanted.assignments, begins_drain) && !planted(bug::drain_static_topic))
    if (const auto* topic = self->state.topics->first_static_topic())
      return make_error(error_reason::static_topic, drain_source_fault({*topic}));
  if (!wanted.only_checks)
    audit::native_change(self->system(), self->current_sender(), change_text(wanted));
  const auto complete = with_delete_grant(self->state, wanted);
  return ask_settings_actor(self, complete, complete);
}

caf::result<settings_changed> take_settings(pointer self, const reload_settings& wanted) {
  return ask_settings_actor(self, wanted, {});
}

void apply_learned_settings(pointer self, const std::function<void()>& then) {
  auto& broker = self->state;
  const auto learned = std::exchange(broker.learned_settings, {});
  if (!broker.parts.settings_actor) return then();
  // Also without any, so that `then` follows those that are being stored.
  change_settings wanted;
  for (const auto& [key, value] : learned)
    if (is_shared_key(key))
      value ? wanted.assignments.push_back(key + "=" + *value) : wanted.resets.push_back(key);
  make_request(self, broker.parts.settings_actor, caf::infinite, std::move(wanted))
    .then([=](const settings_changed&) { obey_settings(self, then); },
          [=](const caf::error& why) {
            log::warn("settings-not-applied",
                      "this replica cannot use the settings of its master: ", sentence(why));
            if (code_of(why) == errc::io_error)
              self->state.learned_settings.insert(learned.begin(), learned.end());
            then();
          });
}

void tend_settings(pointer self) {
  if (!self->state.learned_settings.empty()) apply_learned_settings(self, [] {});
}

void share_settings(pointer self, const change_settings& wanted, const confirmation& then) {
  auto& broker = self->state;
  // Settings that could not be stored here must not be taken back from the others.
  if (check_duty(broker, service::writing) || !broker.parts.settings_actor
      || !broker.learned_settings.empty())
    return then({});
  const auto append = [=](shared_settings& now) {
    keep_timer_target(self->state, now);
    if (std::exchange(self->state.shared_settings, now.values) == now.values)
      return confirm_definitions(self, then);
    const auto confirm = [=](const auto&) { confirm_definitions(self, then); };
    make_request(self, self->state.parts.metadata_store, caf::infinite, save_shared_settings{now})
      .then(confirm, confirm);
  };
  make_request(self, broker.parts.settings_actor, caf::infinite,
               get_shared_settings{broker.shared_settings, wanted})
    .then(append, then);
}

} // namespace cafmq::front_door
