#include <algorithm>
#include <set>
#include <utility>

#include "actors/broker/store/log/truncated_records.hpp"
#include "config/name_server_config.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/admin/recall.hpp"
#include "messages/codec/reserved_address.hpp"
#include "messages/delay.hpp"
#include "runtime/testing/scenario/final_state.hpp"
#include "runtime/testing/scenario/judge/destroyed_records.hpp"
#include "runtime/testing/scenario/judge/outages.hpp"
#include "runtime/testing/scenario/name_range.hpp"
#include "runtime/testing/scenario/outbox.hpp"
#include "runtime/testing/scenario/repairs.hpp"
#include "runtime/testing/scenario/step_table.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/cluster_look.hpp"
#include "runtime/testing/scenario/virtual/held_messages.hpp"
#include "runtime/testing/scenario/virtual/storage_look.hpp"
#include "runtime/testing/scenario/virtual/virtual_backend.hpp"

// The steps of an operator, and what one does at the end.

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;
using audit_kind = audit_entry::kind;

constexpr auto operator_delay = 40s; // replicas wait 30 s for each other

/// A master's disk was replaced, and new controllers may not have heard of its slaves. A fixed
/// master hears of them from the name servers, unless its name was retired after a drain.
bool may_miss_slaves(const story& of, const std::vector<event>& events) {
  if (!has_step(of, {deed::wipe_disk, deed::restore})) return false;
  if (of.controllers == 0) return has_step(of, {deed::drain});
  if (!has_step(of, {deed::join_controllers})) return false;
  const auto stops_name_server = [&](const event& one) {
    return (one.what == happening::stopped || one.what == happening::killed)
           && std::ranges::count(of.name_servers, one.who) > 0;
  };
  return std::ranges::any_of(events, stops_name_server);
}

/// Whether a replica is wiped that has run last of its broker name.
bool wipes_last_replica(const story& of) {
  std::set<std::string> down, last;
  for (const auto& one : of.steps)
    for (const auto& name : one.who) {
      const auto broker = broker_name_of(of, name);
      if (broker.empty()) continue;
      if (one.what == deed::wipe_disk && last.contains(name)) return true;
      if (one.what == deed::start) {
        down.erase(name);
        last.erase(name);
      } else if (one.what == deed::stop || one.what == deed::kill || one.what == deed::power_cut) {
        const auto is_down = [&](const broker_role* other) { return down.contains(other->name); };
        if (down.insert(name).second && std::ranges::all_of(members_of(of, broker), is_down))
          last.insert(name);
      }
    }
  return false;
}

/// Controllers that know their replicas need no operator after a wipe, unless no other replica is
/// known to be complete.
bool may_need_forced_election(const story& of) {
  const auto wipes_controller = [&](const step& one) {
    return one.what == deed::wipe_disk
           && std::ranges::any_of(
             one.who, [&](const std::string& name) { return broker_name_of(of, name).empty(); });
  };
  return has_step(of, {deed::restore, deed::join_controllers})
         || (has_step(of, {deed::wipe_disk}) && has_step(of, {deed::drain}))
         || std::ranges::any_of(of.steps, wipes_controller) || wipes_last_replica(of);
}

/// Whether a message can use up its deliveries. Otherwise a dead letter counts as a loss.
bool may_have_dead_letters(const story& of) {
  const auto gives_up = [](const client_role& client) {
    const auto* member = std::get_if<member_role>(&client.does);
    return member != nullptr
           && (member->rejects_every > 0 || member->crashes_every > 0
               || !setting(client.settings, "maxReconsumeTimes").empty());
  };
  return has_step(of, {deed::cut, deed::delay, deed::skip}) // all pops may go unanswered
         || std::ranges::any_of(of.clients, gives_up);
}

/// Whether a transaction can use up its checks. Otherwise a parked one counts as a loss.
bool may_park_transactions(const story& of) {
  const auto is_undecided = [](const client_role& client) {
    const auto* sender = std::get_if<sender_role>(&client.does);
    return sender != nullptr && sender->is_undecided;
  };
  const auto is_set = [](const std::string& value) { return !value.empty(); };
  return has_step(of, {deed::cut, deed::freeze, deed::skip}) // all checks may go unanswered
         || std::ranges::any_of(of.clients, is_undecided)
         || std::ranges::any_of(values_of(of, "transactionCheckMax"), is_set);
}

std::chrono::milliseconds longest_pop_of(const story& of) {
  story_time longest{0};
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does))
      longest = std::max(longest, member->pops);
  for (const auto& one : of.steps)
    if (one.what == deed::switch_mode) longest = std::max<story_time>(longest, one.by);
  return std::chrono::ceil<std::chrono::milliseconds>(longest);
}

/// Every consumer times out in a skip, and would repeat what it has not committed.
bool may_have_pending_commits(const std::vector<event>& events, story_time now) {
  constexpr auto commit_time = 6s; // consumers commit every 5 s by default
  return has_consumed_since(events, now - commit_time);
}

/// After this time every waiting message is due, also by clocks that were moved.
std::chrono::milliseconds longest_wait_of(const story& of) {
  auto longest = longest_delay(of);
  for (const auto& table : values_of(of, "messageDelayLevel")) {
    const auto levels = delay_levels::parse(table).value_or(delay_levels{});
    for (std::int32_t level = 1; level <= levels.count(); ++level)
      longest = std::max(longest, levels.delay(level));
  }
  longest = std::max(longest, longest_pop_of(of));
  for (const auto& one : of.steps)
    if (one.what == deed::move_clock) longest += std::chrono::abs(one.by);
  return longest;
}

} // namespace

bool has_consumed_since(const std::vector<event>& events, story_time since) {
  const auto last =
    std::ranges::find(events.rbegin(), events.rend(), happening::consumed, &event::what);
  return last != events.rend() && last->at > since;
}

bool needs_skips(const story& of) {
  const auto waits_long = [](const client_role& client) {
    if (const auto* member = std::get_if<member_role>(&client.does))
      return member->rejects_every > 0 || member->crashes_every > 0;
    return std::get<sender_role>(client.does).delay_level > 0;
  };
  const auto retries_late = [](const std::string& table) {
    constexpr std::int32_t first_retry = 3;
    const auto levels = delay_levels::parse(table).value_or(delay_levels{});
    return levels.delay(levels.capped(first_retry)) > 1min;
  };
  return has_step(of, {deed::skip}) || longest_delay(of) > 1h || longest_pop_of(of) > 5min
         || std::ranges::any_of(of.clients, waits_long)
         || std::ranges::any_of(values_of(of, "messageDelayLevel"), retries_late);
}

caf::expected<broker_config> virtual_backend::config_of(const broker_role& broker) const {
  auto values = settings_.of(broker.name);
  if (!values) return values.error();
  if (broker_names(scenario_).size() == 1)
    values->broker.cluster_sync_interval = {}; // it can miss nothing
  // A repeat of a key that a drain has moved gets the store host of its first copy.
  if (std::ranges::any_of(scenario_.clients,
                          [&](const auto& one) { return repeats_keys(scenario_, one); })) {
    const auto address = reserved_address_of(broker.name);
    auto& text = values->broker.broker_ip1 = std::to_string(address >> 24U);
    for (const auto shift : {16U, 8U, 0U})
      text += "." + std::to_string(address >> shift & 0xFFU);
  }
  return std::move(values->broker);
}

caf::error virtual_backend::operate(const step& what) {
  if (simulated_operator::runs(what.what)) {
    operator_.begin(what, step_);
    return {};
  }
  if (what.what == deed::skip) {
    tell({{}, happening::step_done, "", {}, {}, to_text(what)});
    skip(what.by);
  }
  if (what.what == deed::retain || what.what == deed::set_controllers) {
    const auto problem = what.what == deed::retain ? retain(what) : set_controllers(what.who);
    tell(step_result("", to_text(what), problem ? cafmq::sentence(problem) : ""));
    return {};
  }
  for (const auto& name : what.who) {
    auto done = what;
    done.who = {name};
    auto problem = operate_on(done, name);
    if (code_of(problem) == errc::config_invalid) return problem;
    tell(step_result(name, to_text(done), problem ? cafmq::sentence(problem) : ""));
  }
  return {};
}

/// Replaces a pattern in `what.file` with the file that it chose.
caf::error virtual_backend::operate_on(step& what, const std::string& name) {
  switch (what.what) {
    case deed::configure:
    case deed::join_controllers: return reconfigure(what, name);
    case deed::switch_mode:
      for (auto& [process, client] : clients_)
        if (auto* member = std::get_if<member_role>(&client.role.does);
            member && member->group == name)
          member->pops = what.by;
      return {};
    case deed::set: return set_while_running(name, what.settings);
    case deed::resend: resend(name); return {};
    case deed::recall: recall(name); return {};
    case deed::force_master:
      if (!master_of(broker_name_of(scenario_, name)).empty())
        return make_error(errc::invalid_parameter, "it has a master");
      return force_master(broker_name_of(scenario_, name), [this](const std::string& replica) {
        records_.discard_for(replica, allowance::forced_master);
      });
    default: break;
  }
  if (cluster_.runs(name)) return make_error(errc::invalid_parameter, name + " is still running");
  if (what.what == deed::back_up) {
    stores_.back_up(name);
  } else if (what.what == deed::roll_back) {
    records_.replace(name, [&] { stores_.roll_back(name); });
  } else if (what.what == deed::restore) {
    records_.replace(name, [&] { stores_.restore(name); });
  } else {
    records_.will_change(name);
    const auto paths = stores_.damage(what, name, random_);
    if (paths.empty()) return make_error(errc::invalid_parameter, "no such file can be changed");
    if (what.file.ends_with('*')) what.file = paths.front();
  }
  return {};
}

caf::error virtual_backend::reconfigure(const step& what, const std::string& broker) {
  if (what.what == deed::join_controllers) records_.must_catch_up(broker);
  settings_.change(what, broker);
  const auto config = config_of(*std::ranges::find(scenario_.brokers, broker, &broker_role::name));
  if (!config) return config.error();
  cluster_.configure_broker(broker, *config);
  cluster_.use_controllers(broker, uses_controllers(broker));
  return {};
}

/// Each timer that falls due fires once, at the end. The scenario's own time advances by only one
/// microsecond, which keeps the events before the skip apart from those after it.
void virtual_backend::skip(std::chrono::milliseconds time) {
  records_.look();
  for (const auto& broker : broker_names(scenario_))
    records_.note_progress(master_of(broker));
  for (auto& one : first_offsets(cluster_, scenario_))
    records_.add(std::move(one));
  records_.add({.what = audit_kind::skipped, .length = time});
  cluster_.system.pass_under_way(time + 1us);
  begun_ += time;
  cluster_.system.settle();
}

void virtual_backend::recall(const std::string& producer) {
  for (const auto& [number, sent] : std::exchange(clients_.at(producer).sent->timers, {})) {
    const auto master = number % 2 == 1 ? master_of(sent.queue.broker.value) : "";
    if (master.empty()) continue;
    const auto message = producer + " " + std::to_string(number);
    records_.around_recall(message, [&, id = sent.msg_id] {
      const auto done =
        cluster_.system.await<message_recalled>(cluster_.broker(master), recall_message{id}, 3s);
      const auto code = done ? errc{} : code_of(done.error());
      if (code != errc::message_not_found && code != errc::invalid_parameter)
        records_.add(
          {.what = done ? audit_kind::recalled : audit_kind::recall_unknown, .message = message});
    });
  }
}

void virtual_backend::resend(const std::string& group) {
  for (const auto& broker : broker_names(scenario_))
    if (const auto master = master_of(broker); !master.empty())
      for (auto& message : resend_dead_letters_on(cluster_.system, cluster_.broker(master), group))
        records_.add({.what = audit_kind::resent, .who = group, .message = std::move(message)});
}

caf::error virtual_backend::force_master(const std::string& broker,
                                         const std::function<void(const std::string&)>& chosen) {
  const auto replicas = members_of(scenario_, broker);
  std::string fullest;
  cafmq::force_master request{{broker}};
  log_position end{-1};
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    const auto& name = replicas[i]->name;
    const auto status =
      answers(name) ? status_of(cluster_.system, cluster_.broker(name)) : std::nullopt;
    if (!status || status->store.log_max <= end) continue;
    fullest = name;
    end = status->store.log_max;
    request.member = static_cast<std::int64_t>(i) + (uses_controllers(broker) ? 1 : 0);
  }
  if (!uses_controllers(broker) && fullest != broker)
    return make_error(errc::invalid_parameter, "a slave has more than the configured master");
  const auto deciders = uses_controllers(broker) ? controllers_of(scenario_) : std::vector{broker};
  auto problem = make_error(errc::broker_not_exist, "no replica or controller responds");
  for (const auto& name : deciders) {
    if (fullest.empty() || !answers(name)) continue;
    chosen(fullest);
    const auto done = name == broker
                        ? cluster_.system.await<reign>(cluster_.broker(name), request, 5s)
                        : cluster_.system.await<reign>(cluster_.controller(name), request, 5s);
    if (done) return {};
    problem = done.error();
  }
  return problem;
}

/// No step has ordered this, so it excuses no loss: what the others set aside must be sent again.
caf::error virtual_backend::elect_by_hand(const std::string& broker) {
  if (!applies(allowance::operator_election, scenario_))
    return make_error(errc::invalid_parameter, "a strict scenario has no operator for that");
  auto problem = force_master(broker, [](const std::string&) {});
  if (problem) return problem;
  has_elected_by_hand_ = true;
  records_.add({.what = audit_kind::excused, .who = broker, .cause = allowance::operator_election});
  return {};
}

/// After some steps the cluster cannot know which replica is complete, and waits for an operator.
void virtual_backend::elect_if_stuck(const std::string& broker, settling& so_far) {
  if (now() < so_far.last_help + operator_delay || !may_need_forced_election(scenario_)) return;
  const auto problem = elect_by_hand(broker);
  tell(step_result(broker, "a master is forced for " + broker,
                   problem ? cafmq::sentence(problem) : ""));
  so_far.last_help = now();
}

/// The master's disk has lost messages, and a replica that has them was away for longer than the
/// master waits for it. That replica keeps its log, and does not follow.
bool virtual_backend::is_left_to_operator(const std::string& slave) {
  const auto status = status_of(cluster_.system, cluster_.broker(slave));
  const auto conflict = status ? status->replication.conflict : log_conflict::none;
  const auto broker = broker_name_of(scenario_, slave);
  const bool awaits_fullest = uses_controllers(broker) && !has_weakened_copies(scenario_, broker);
  const auto shortens_other_log = [&](const step& one) {
    return (one.what == deed::tear_disk || (one.what == deed::power_cut && !awaits_fullest))
           && std::ranges::any_of(one.who, [&](const std::string& name) {
                return name != slave && broker_name_of(scenario_, name) == broker;
              });
  };
  const bool has_reason =
    (conflict == log_conflict::unrelated && has_step(scenario_, {deed::wipe_disk, deed::power_cut}))
    || (conflict == log_conflict::stale_master
        && std::ranges::any_of(scenario_.steps, shortens_other_log));
  return has_reason && was_away(slave, 30s, scenario_, {events_, now(), now()});
}

/// A broker refuses to start if a step took synced bytes from the end of its log. The operator
/// accepts the loss, as the refusal describes.
bool virtual_backend::accepts_loss(const std::string& broker, const caf::error& refusal) {
  const auto took_bytes = [&](const step& one) {
    return (one.what == deed::tear_disk || one.what == deed::damage_disk)
           && std::ranges::count(one.who, broker) > 0;
  };
  if (reason_of(refusal) != error_reason::store_incomplete
      || std::ranges::none_of(scenario_.steps, took_bytes))
    return false;
  tell(repair_event(broker, "deletes the manifest of " + broker
                              + ", which accepts the loss: " + cafmq::sentence(refusal)));
  cluster_.disk(broker).erase("manifest");
  return true;
}

bool virtual_backend::may_have_unrelated_logs() const {
  return records_.has_unrelated_logs() || may_miss_slaves(scenario_, events_);
}

bool virtual_backend::may_have_set_aside() const {
  return records_.has_unrelated_logs() || records_.has_late_slave() || has_elected_by_hand_
         || has_step(scenario_, {deed::wipe_disk, deed::restore, deed::force_site});
}

/// A fixed master that began empty or restored while nobody knew of its slave has a log of its own,
/// and the slave does not follow. The operator keeps the longer log, by forcing its replica. A
/// fixed master takes its slave's log by a restart, but only while it has no messages.
bool virtual_backend::restart_outgrown_master(const std::string& broker) {
  if (!may_have_unrelated_logs()) return false;
  std::string longest;
  log_position end{-1};
  bool is_refused = false;
  for (const auto* replica : members_of(scenario_, broker)) {
    if (!cluster_.runs(replica->name)) continue; // its site is lost
    const auto status = status_of(cluster_.system, cluster_.broker(replica->name));
    if (!status) return false;
    is_refused |= replica->name != master_of(broker) && !status->replication.problems.empty();
    if (status->store.log_max <= end) continue;
    longest = replica->name;
    end = status->store.log_max;
  }
  if (!is_refused) return false;
  if (uses_controllers(broker) || longest == broker) return !elect_by_hand(broker);
  if (const auto own = status_of(cluster_.system, cluster_.broker(broker));
      own && own->store.messages_end.value > 0) {
    if (!cluster_.system.await<reign>(cluster_.broker(broker), cafmq::force_master{{broker}}, 5s))
      return false;
    has_elected_by_hand_ = true;
    records_.add(
      {.what = audit_kind::excused, .who = broker, .cause = allowance::operator_election});
    return true;
  }
  stop(broker);
  static_cast<void>(start(broker)); // a failure shows as a process that does not run
  return true;
}

/// To its own master, or to another one if that is being drained.
bool virtual_backend::resend_truncated(const std::string& replica) {
  if (!applies(allowance::operator_resend, scenario_)
      || std::ranges::count(lost_nodes(scenario_), replica) > 0)
    return false;
  auto targets = broker_names(scenario_);
  std::stable_partition(targets.begin(), targets.end(), [&](const std::string& one) {
    return one == broker_name_of(scenario_, replica);
  });
  if (!has_step(scenario_, {deed::drain})) targets.resize(1);
  const auto files = truncated_files(cluster_.disk(replica));
  if (!files || files->empty()) return false;
  return std::ranges::any_of(targets, [&](const std::string& broker) {
    const auto master = master_of(broker);
    if (master.empty()) return false;
    // The command names the limit that refuses a message, and keeps the files.
    const auto set = [&](const std::vector<std::string>& settings) {
      if (!set_while_running(master, settings))
        tell(
          repair_event(master, "sets " + and_joined(settings) + " on " + master + " for a resend"));
    };
    set({"maxMessageSize=4194304", "timerMaxDelaySec=31536000", "rejectTransactionMessage=false"});
    const auto is_in_its_site = [&](const broker_role* one) {
      return is_in_standby_site(scenario_, one->name) == is_in_standby_site(scenario_, master);
    };
    // A site with one replica refuses all sends otherwise.
    if (has_step(scenario_, {deed::force_site})
        && std::ranges::count_if(members_of(scenario_, broker), is_in_its_site) == 1)
      set({"minInSyncReplicas=1"});
    return resend_truncated_on(
      cluster_.system, cluster_.broker(master), cluster_.disk(replica),
      [this](std::string message) {
        records_.add({.what = audit_kind::resent_truncated, .message = std::move(message)});
      });
  });
}

/// Only of groups without a running consumer: nobody can hold an older offset then.
void virtual_backend::note_commits(const std::string& broker) {
  if (broker_name_of(scenario_, broker) != broker || uses_controllers(broker)
      || master_of(broker) != broker)
    return;
  auto groups = groups_in(scenario_);
  for (const auto& [name, client] : clients_)
    if (const auto* member = std::get_if<member_role>(&client.role.does))
      if (cluster_.runs(name) || member->broadcasting) groups.erase(member->group);
  for (const auto& group : groups)
    if (const auto state =
          cluster_.system.ask<group_description>(cluster_.broker(broker), describe_group{{group}}))
      for (const auto& one : state->queues)
        records_.add(
          {.what = audit_kind::committed,
           .who = group,
           .place = {one.queue.topic.value, broker, one.queue.id.value, one.committed.value}});
}

/// What an operator does while a scenario ends: wait for delayed messages, and decide
/// where the cluster cannot know which replica is complete.
void virtual_backend::help_to_settle(settling& so_far) {
  constexpr int skips_max = 16; // a retry can follow a timer, and a resend a retry
  constexpr auto pause = 3s;
  if (now() < so_far.last_help + pause) return;
  // Messages that a dead consumer has popped are invisible for a while.
  bool has_delayed = longest_pop_of(scenario_) > 10s && now() >= so_far.last_help + 3 * pause;
  for (const auto& broker : broker_names(scenario_)) {
    if (const auto master = master_of(broker); !master.empty()) {
      const auto runs = [&](const std::string& name) { return answers(name); };
      // A slave that followed the master's shorter log refuses in turn after the first restart.
      const bool may_restart =
        so_far.restarts == 0
        || (so_far.restarts == 1 && now() >= so_far.last_help + operator_delay);
      if (may_restart && std::ranges::all_of(processes_, runs) && restart_outgrown_master(broker)) {
        ++so_far.restarts;
        so_far.last_help = now();
        return;
      }
      // The groups went with the disk, and their consumers say that they may not create them.
      if (may_have_unrelated_logs()
          && std::ranges::count(values_of(scenario_, "autoCreateSubscriptionGroup"), "false") > 0
          && !set_while_running(master, {"autoCreateSubscriptionGroup=true"}))
        tell(repair_event(master, "sets autoCreateSubscriptionGroup=true on " + master));
      // As doctor advises, where a fixed master has taken a slave's log, or led without a slave.
      const auto resends = [&](const broker_role* replica) {
        return (replica->name == master && !uses_controllers(broker)
                  ? has_step(scenario_, {deed::restore})
                      || (has_step(scenario_, {deed::wipe_disk})
                          && (may_have_unrelated_logs() || records_.has_late_slave()
                              || has_elected_by_hand_))
                  : may_have_unrelated_logs() || records_.has_late_slave() || has_elected_by_hand_
                      || has_step(scenario_, {deed::force_site}))
               && resend_truncated(replica->name);
      };
      if (may_have_set_aside()) records_.look(); // before the files are deleted
      if (std::ranges::any_of(members_of(scenario_, broker), resends)) {
        so_far.last_help = now();
        return;
      }
      const auto status = status_of(cluster_.system, cluster_.broker(master));
      has_delayed |= status && status->delayed > 0;
    } else {
      return elect_if_stuck(broker, so_far);
    }
  }
  // A timer that fires at the end of a skip meets a lapsed lease. Retries with a long backoff
  // succeed only between skips.
  if (so_far.skips == skips_max / 2 && now() < so_far.last_help + 70s) return;
  if (!so_far.may_skip || !has_delayed || may_have_pending_commits(events_, now())
      || so_far.skips++ >= skips_max)
    return;
  const auto wait = longest_wait_of(scenario_);
  tell(repair_event("", "skips " + to_text(wait) + ", once or more, until no message is delayed"));
  skip(wait);
  so_far.last_help = now();
  cluster_.system.advance(pause);
}

void virtual_backend::audit_the_end(const std::string& master) {
  const auto broker = cluster_.broker(master);
  records_.ends_as_master(master);
  if (may_have_dead_letters(scenario_))
    for (const auto& group : groups_in(scenario_))
      for (auto& message : dead_letters_on(cluster_.system, broker, group))
        records_.add(
          {.what = audit_kind::dead_letter, .who = group, .message = std::move(message)});
  if (!may_park_transactions(scenario_)) return;
  for (auto& message : parked_transactions_on(cluster_.system, broker))
    records_.add({.what = audit_kind::parked, .message = std::move(message)});
}

} // namespace cafmq::scenario
