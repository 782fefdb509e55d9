#include "runtime/admin/changes/topic_plans.hpp"

#include <algorithm>

#include "actors/rules/advised_command.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/topic_rules.hpp"
#include "config/broker_config.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/changes/plan_parts.hpp"
#include "runtime/admin/changes/topic_values.hpp"
#include "runtime/admin/pending_retries.hpp"
#include "runtime/admin/tier_settings.hpp"
#include "runtime/admin/topic_questions.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

using topic_by_broker = std::map<broker_name, topic_config>;

/// Holds nullopt if the master does not have the topic.
result<std::optional<topic_config>> topic_at(admin& cluster, const broker_info& master,
                                             const topic_name& topic) {
  return result_of([&]() -> std::optional<topic_config> {
    auto known = requests_of(cluster).try_broker<topic_configs>(master, get_topic_configs{topic});
    if (!known && code_of(known.error()) != errc::topic_not_exist) refuse(master, known.error());
    if (!known || known->topics.empty()) return std::nullopt;
    return std::move(known->topics.front());
  });
}

/// Refuses if a master does not respond, so that a change does not begin where it cannot end.
topic_by_broker topic_on_masters(admin& cluster, const topic_name& topic,
                                 const broker_choice& where) {
  if (topic.value.empty()) refuse(check_name(topic).error());
  topic_by_broker found;
  for (const auto& master : requests_of(cluster).masters(where))
    if (auto known = value_or_refuse(topic_at(cluster, master, topic)))
      found.emplace(master.name, std::move(*known));
  return found;
}

[[noreturn]] void refuse_absent_topic(admin& cluster, const topic_name& topic) {
  value_or_refuse(cluster.route(topic));
  refuse(errc::topic_not_exist, "topic " + topic.value + " is not on the chosen brokers");
}

broker_config names_of_broker(const broker_info& broker) {
  broker_config config;
  config.broker_cluster_name = broker.cluster.value;
  config.broker_name = broker.name.value;
  return config;
}

/// Refuses what this master would refuse. If the user may not read its settings, the defaults
/// apply, which refuse the least.
void check_topic_at(admin& cluster, const broker_info& master, const topic_config* former,
                    const topic_config& wanted) {
  auto config = names_of_broker(master);
  if (const auto settings = cluster.settings(master)) {
    config.store.tiered_store_file_path = tier_in(*settings);
    config.store.enable_lmq = setting_in(*settings, "store.enableLmq") == "true";
    config.store.message_index_enable =
      setting_in(*settings, "store.messageIndexEnable") != "false";
  }
  if (const auto refused = check_topic_values(former, wanted, config)) refuse(refused);
  if (const auto refused = check_topic_features(former, wanted, config)) refuse(refused);
}

void add_topic_steps(change_plan& plan, const broker_name& broker, const topic_config& before,
                     const topic_config& after) {
  add_steps(plan, "topic " + after.topic.value, broker.value, values_of(before), values_of(after));
}

void warn_of_unreadable_queues(change_plan& plan, const broker_name& broker,
                               const topic_config& after) {
  if (after.write_queues <= after.read_queues) return;
  plan.warnings.push_back("on " + broker.value
                          + ", the topic will have more write queues than read queues; no "
                            "consumer gets the messages of the further ones");
  plan.is_dangerous = true;
}

void warn_of_retention(change_plan& plan, const topic_alteration& change) {
  if (change.retention && change.retention->count() > 0)
    plan.warnings.emplace_back(
      "with a retention per topic, brokers copy unexpired messages out of the segments that they "
      "delete. Apache RocketMQ and CafMQ 1.0 cannot read those, so a return to either would lose "
      "them.");
}

/// A repeat that goes to a broker with another window would be stored.
void refuse_mixed_windows(admin& cluster, const topic_name& topic, const topic_alteration& change,
                          const broker_choice& where) {
  if (!change.deduplication_window || (where.broker.empty() && where.cluster.empty())) return;
  const auto chosen = requests_of(cluster).masters(where);
  for (const auto& [broker, config] : value_or_refuse(cluster.topic_settings(topic)))
    if (std::ranges::count(chosen, broker, &broker_info::name) == 0
        && deduplication_window_of(config) != *change.deduplication_window)
      refuse(errc::invalid_parameter, "the brokers of topic " + topic.value
                                        + " need the same deduplication window, and that of "
                                        + broker.value + " is " + window_shown(config)
                                        + "; omit --broker and --cluster");
}

void note_route(change_result& outcome, bool is_routed) {
  if (!is_routed) outcome.notes.emplace_back("the name server does not show the change yet");
}

/// After a change has stopped at `why`: asks each broker whether it has it.
change_result
after_failure(admin& cluster, const topic_by_broker& before, const failure& why,
              const std::function<bool(const broker_name&, const topic_config*)>& has_change) {
  change_result outcome{.error = why};
  const auto running = cluster.brokers();
  for (const auto& [broker, config] : before) {
    auto state = change_state::unknown;
    for (const auto& master : running ? *running : std::vector<broker_info>{})
      if (master.name == broker && master.id == 0)
        if (const auto now = topic_at(cluster, master, config.topic))
          state = has_change(broker, *now ? &**now : nullptr) ? change_state::done
                                                              : change_state::not_done;
    outcome.brokers.push_back({broker.value, state});
  }
  return outcome;
}

// -- create --------------------------------------------------------------------------------------

topic_config topic_to_create(const topic_creation& request) {
  topic_config made;
  made.topic = request.topic;
  if (request.is_compacted) {
    made.read_queues = made.write_queues = 1;
    made.attributes[cleanup_policy_attribute] = compaction_policy;
  }
  request.settings.apply_to(made);
  return made;
}

void add_creation(change_plan& plan, const broker_name& broker, const topic_config& made) {
  topic_config usual;
  usual.topic = made.topic;
  const auto subject = "topic " + made.topic.value;
  plan.steps.push_back({subject, broker.value, "", "", "exists"});
  warn_of_unreadable_queues(plan, broker, made);
  const auto defaults = values_of(usual), values = values_of(made);
  for (std::size_t i = 0; i < values.size(); ++i)
    if (values[i] != defaults[i] || values[i].first.ends_with("queues"))
      plan.steps.push_back({subject, broker.value, values[i].first, "", values[i].second});
}

void warn_of_existing(change_plan& plan, const broker_name& broker, const topic_config& known,
                      const topic_creation& request) {
  auto wanted = known;
  request.settings.apply_to(wanted);
  if (wanted != known || (request.is_compacted && !is_compacted(known)))
    plan.warnings.push_back("topic " + request.topic.value + " exists on " + broker.value
                            + " with different settings, which stay as they are");
}

void add_created(change_result& outcome, text_table& table, const topic_name& topic,
                 const broker_name& broker, const ensured_topic::on_broker& part) {
  if (part.outcome == topic_outcome::failed) {
    outcome.json_lines.push_back(json_line{}
                                   .text("brokerName", broker.value)
                                   .text("topic", topic.value)
                                   .text("outcome", "failed")
                                   .text("problem", part.problem)
                                   .str());
    table.add({broker.value, "", "", "", "", part.problem});
    return;
  }
  const auto& config = part.config;
  const bool is_new = part.outcome == topic_outcome::created;
  const bool differs = part.outcome == topic_outcome::differs;
  outcome.json_lines.push_back(config_line(broker, config)
                                 .text("outcome", is_new    ? "created"
                                                  : differs ? "differs"
                                                            : "unchanged")
                                 .str());
  table.add({broker.value, std::to_string(config.read_queues), std::to_string(config.write_queues),
             permission_text(config.perm), taken_messages(config),
             is_new    ? "created"
             : differs ? "exists with different settings"
                       : "already exists"});
}

change_state state_of_creation(admin& cluster, const topic_name& topic, const broker_name& broker,
                               const ensured_topic::on_broker& part) {
  if (part.outcome == topic_outcome::differs || part.missing_ms) return change_state::not_done;
  if (part.outcome != topic_outcome::failed) return change_state::done;
  const auto masters = result_of([&] { return requests_of(cluster).masters({"", broker.value}); });
  if (!masters) return change_state::unknown;
  const auto now = topic_at(cluster, masters->front(), topic);
  const bool is_absent = now ? !now->has_value() : now.code() == errc::no_permission;
  return is_absent ? change_state::not_done : change_state::unknown;
}

change_result apply_creation(admin& cluster, const topic_creation& request) {
  using administration::cleanup_policy;
  auto ensured = administration::ensure_topic(
    requests_of(cluster), request.topic, request.settings, request.where,
    request.is_compacted ? cleanup_policy::compaction : cleanup_policy::any);
  change_result outcome;
  note_route(outcome, ensured.routed);
  text_table table{{"broker", "read queues", "write queues", "permission", "messages", "result"}};
  std::set<topic_outcome> seen;
  for (const auto& [broker, part] : ensured.brokers) {
    seen.insert(part.outcome);
    add_created(outcome, table, request.topic, broker, part);
    outcome.brokers.push_back(
      {broker.value, state_of_creation(cluster, request.topic, broker, part)});
  }
  outcome.text = table.render();
  if (seen.contains(topic_outcome::differs))
    outcome.text +=
      request.is_compacted
        ? "Compaction and the queues of a compacted topic are fixed at its creation.\n"
        : "To change it there: "
            + advised_command("topic update", {request.topic.value}, options_for(request.settings))
            + "\n";
  if (seen.contains(topic_outcome::failed))
    outcome.text +=
      "When that is solved, repeat this command; it changes nothing where the topic exists.\n";
  return outcome;
}

// -- update --------------------------------------------------------------------------------------

/// Whether the new limit finds more bytes on the broker than it keeps.
bool expires_by_size(const topic_config& before, const topic_config& after,
                     const result<topic_description>& described, const broker_name& broker) {
  const auto old = size_limit_of(before), limit = size_limit_of(after);
  if (limit.bytes == 0 || !limit.expires_oldest || (old.expires_oldest && old.bytes <= limit.bytes))
    return false;
  if (!described || !described->usage.contains(broker)) return true;
  const auto& usage = described->usage.at(broker);
  return usage.bytes < 0 || usage.bytes - usage.pending_bytes > limit.bytes;
}

/// Nobody reads the write queues beyond the read queues, so the wait does not cover them.
void add_unreadable_queue_loss(change_plan& plan, admin& cluster, const broker_name& broker,
                               const topic_config& before, const topic_config& after) {
  const auto first = std::max({before.read_queues, after.read_queues, after.write_queues});
  if (before.write_queues <= first) return;
  plan.losses.push_back(
    unread_loss(cluster.unread({before.topic, {.broker = broker.value}, first}),
                "on " + broker.value + " will be removed with queues that were only written"));
}

void add_update_losses(change_plan& plan, admin& cluster, const topic_update& request,
                       const topic_by_broker& before, const topic_by_broker& after) {
  const auto& [topic, change, where, unread] = request;
  const auto anywhere = [&](const auto& holds) {
    return std::ranges::any_of(
      before, [&](const auto& one) { return holds(one.second, after.at(one.first), one.first); });
  };
  const auto lose = [&](std::int32_t first_queue, const char* fate) {
    plan.losses.push_back(
      unread_loss(cluster.unread({request.topic, request.where, first_queue}), fate));
  };
  if (anywhere([](const auto& old, const auto& now, const auto&) {
        return (old.perm & ~now.perm & permission::read) != 0;
      }))
    lose(0, "will be unreadable");
  const bool removes_read_queues = anywhere([](const auto& old, const auto& now, const auto&) {
    return now.read_queues < old.read_queues;
  });
  if (removes_read_queues) {
    if (unread == unread_policy::give_up)
      lose(change.read_queues.value_or(0), "will be removed with their queues");
    else
      plan.warnings.emplace_back("the last queues get no new messages, and are removed with their "
                                 "history when every group has consumed them");
  }
  if (unread == unread_policy::keep || !removes_read_queues) // else they are counted above
    for (const auto& [broker, old] : before)
      add_unreadable_queue_loss(plan, cluster, broker, old, after.at(broker));
  if (change.size_limit_bytes || change.expires_at_size_limit) {
    const auto described = cluster.describe_topic(topic);
    if (anywhere([&](const auto& old, const auto& now, const broker_name& broker) {
          return expires_by_size(old, now, described, broker);
        }))
      lose(0, "can expire, because the topic is above that limit");
  }
  if (change.retention && anywhere([](const auto& old, const auto& now, const auto&) {
        return retention_shown(old) != retention_shown(now);
      }))
    add_expiry(plan, cluster, {topic, where, 0, change.retention}, "will expire");
}

/// The settings of these brokers are unknown too, so each value counts that can lose messages.
/// They do not take fewer queues from the other brokers.
void add_missed_update_losses(change_plan& plan, const topic_update& request,
                              const std::vector<unreachable_broker>& absent) {
  const auto& change = request.change;
  if (!request.where.broker.empty()) return;
  if (change.perm && (*change.perm & permission::read) == 0)
    add_absent_losses(plan, absent, "will be unreadable");
  if (change.retention) add_absent_losses(plan, absent, "can expire by the new retention");
  if ((change.size_limit_bytes || change.expires_at_size_limit)
      && change.size_limit_bytes.value_or(1) > 0 && change.expires_at_size_limit.value_or(true))
    add_absent_losses(plan, absent, "can expire by the new size limit");
}

std::string missed_update_text(const topic_update& request) {
  const auto text = "its topic " + request.topic.value + " is unchanged; ";
  if (!request.where.broker.empty()) return text + "update it again when the broker is back";
  return text + "it takes the change from the other brokers when it is back"
         + (request.change.read_queues || request.change.write_queues
              ? ", except that fewer queues need this command again"
              : "");
}

change_result updated_result(const changed_topic& changed, const topic_by_broker& wanted) {
  change_result outcome;
  note_route(outcome, changed.routed);
  text_table table{{"broker", "topic", "read queues", "write queues", "permission", "messages",
                    "retention", "size limit", "deduplication"}};
  for (const auto& [broker, config] : changed.brokers) {
    const auto own = wanted.find(broker);
    const bool is_waiting = own != wanted.end() && config.read_queues > own->second.read_queues;
    outcome.brokers.push_back(
      {broker.value, is_waiting ? change_state::partly_done : change_state::done});
    outcome.json_lines.push_back(config_line(broker, config).str());
    table.add({broker.value, config.topic.value, std::to_string(config.read_queues),
               std::to_string(config.write_queues), permission_text(config.perm),
               taken_messages(config), retention_shown(config), size_limit_shown(config),
               window_shown(config)});
  }
  if (changed.is_complete) outcome.text = "updated\n" + table.render();
  return outcome;
}

change_result apply_update(admin& cluster, const topic_update& request,
                           const topic_by_broker& wanted, const removal_wait& wait) {
  while (true) {
    const auto changed =
      cluster.update_topic(request.topic, request.change, request.where, request.unread);
    if (!changed)
      return after_failure(
        cluster, wanted, changed.error(), [&](const broker_name& broker, const topic_config* now) {
          return now != nullptr && values_of(*now) == values_of(wanted.at(broker));
        });
    const auto reason = changed->is_complete ? std::string{} : wait(changed->unread);
    if (!changed->is_complete && reason.empty()) continue;
    auto outcome = updated_result(*changed, wanted);
    if (!reason.empty()) outcome.error = failure{errc::request_timeout, reason};
    return outcome;
  }
}

// -- delete --------------------------------------------------------------------------------------

/// Delayed messages and undecided transactions are in no queue of their topic yet.
void add_pending_loss(change_plan& plan, admin& cluster, const topic_name& topic,
                      const topic_by_broker& present) {
  constexpr std::int32_t transactions_max = 1'000;
  const auto described = cluster.describe_topic(topic);
  const bool has_retries = is_retry_topic(topic); // their bytes count for their original topics
  std::set<broker_name> brokers;
  for (const auto& [broker, config] : present)
    if (has_retries || !described || !described->usage.contains(broker)
        || described->usage.at(broker).bytes < 0 || described->usage.at(broker).pending_bytes > 0)
      brokers.insert(broker);
  if (brokers.empty()) return;
  auto pending = count_scheduled(cluster, topic, brokers);
  if (has_retries)
    return plan.losses.push_back(
      partial_loss("retries", "retries that are not due yet will be deleted", pending));
  for (const auto& undecided : {cluster.open_transactions(transactions_max),
                                cluster.parked_transactions(transactions_max)}) {
    pending.is_exact &= undecided && undecided->open == std::ssize(undecided->transactions);
    if (!undecided) continue;
    for (const auto& one : undecided->transactions)
      pending.count += one.facts.queue.topic == topic && brokers.contains(one.broker) ? 1 : 0;
  }
  plan.losses.push_back(partial_loss(
    "pending", "delayed or undecided transactional messages will be deleted", pending));
}

/// A retry is a copy that belongs to its group. A count would outdate the plan all the time.
void warn_of_kept_retries(change_plan& plan, admin& cluster, const topic_name& topic) {
  if (is_retry_topic(topic) || is_dead_letter_topic(topic)) return;
  const auto found = administration::groups_with_retries(requests_of(cluster), topic);
  for (const auto& group : found.groups)
    plan.warnings.emplace_back("group ")
      .append(group.value)
      .append(" has pending retries of this topic's messages; they are not deleted, and will still "
              "be delivered");
  if (!found.is_whole)
    plan.warnings.emplace_back(
      "not all groups could be searched for pending retries of this topic's messages; those are "
      "not deleted, and will still be delivered");
}

/// Also those that have consumed everything, so that a deletion names each group that it concerns.
void add_lost_offsets(change_plan& plan, admin& cluster, const topic_removal& request) {
  const auto all = cluster.groups(false);
  if (!all || !request.where.broker.empty() || !request.where.cluster.empty()) return;
  for (const auto& group : all->groups)
    if (group.consumers && std::ranges::count(group.topics, request.topic, &topic_lag::topic) > 0)
      plan.steps.push_back(
        {"group " + group.group.value, "", "offsets in " + request.topic.value, "exists", ""});
}

void check_deletion_at(admin& cluster, const broker_info& master, const topic_config& known) {
  if (const auto refused = check_not_system_topic(known.topic, names_of_broker(master)))
    refuse(refused);
  // A broker with light queues shows each such name as a topic.
  if (has_light_prefix(known.topic.value)) check_topic_at(cluster, master, &known, known);
}

change_result apply_deletion(admin& cluster, const topic_removal& request,
                             const topic_by_broker& present) {
  auto deleted = cluster.delete_topic(request.topic, request.where);
  if (!deleted) {
    auto found =
      after_failure(cluster, present, deleted.error(),
                    [](const broker_name&, const topic_config* now) { return now == nullptr; });
    // A broker that has just returned may have taken the deletion from the others.
    if (deleted.code() != errc::topic_not_exist || present.empty()
        || std::ranges::count(found.brokers, change_state::not_done, &broker_outcome::state) > 0)
      return found;
    deleted = changed_topic{present};
  }
  change_result outcome;
  note_route(outcome, deleted->routed);
  for (const auto& [broker, config] : deleted->brokers) {
    outcome.brokers.push_back({broker.value});
    outcome.json_lines.push_back(
      json_line{}.text("brokerName", broker.value).text("topic", request.topic.value).str());
    outcome.text.append("deleted ").append(request.topic.value);
    outcome.text.append(" on ").append(broker.value).append("\n");
  }
  return outcome;
}

/// A broker may have left while the change was applied.
void add_absent_now(change_result& outcome, admin& cluster, const topic_name& topic,
                    const broker_choice& where, const std::vector<unreachable_broker>& planned,
                    const std::string& consequence) {
  const auto now = result_of([&] { return absent_with_topic(cluster, topic, where); });
  add_absent(outcome, now ? *now : planned, consequence);
}

} // namespace

planned_change plan_topic_creation(admin& cluster, const topic_creation& request) {
  if (const auto named = check_name(request.topic); !named) refuse(named.error());
  change_plan plan{.summary = "create topic " + request.topic.value};
  const auto masters = requests_of(cluster).masters(request.where);
  const auto absent = value_or_refuse(cluster.absent_masters(request.where));
  refuse_mixed_windows(cluster, request.topic, request.settings, request.where);
  // A compacted topic stays on its brokers, since its keys would change their queues.
  const auto existing = value_or_refuse(cluster.topic_settings(request.topic));
  const bool stays = std::ranges::any_of(
    existing, [&](const auto& one) { return request.is_compacted || is_compacted(one.second); });
  if (request.is_compacted && !stays && masters.size() + absent.size() > 1)
    refuse(errc::invalid_parameter, "choose one broker for a compacted topic (--broker): on "
                                    "several, its keys change their queues whenever one is away");
  const auto has_it = [&](const broker_info& one) { return existing.contains(one.name); };
  if (stays && std::ranges::none_of(masters, has_it))
    administration::refuse_further_broker(request.topic, existing.begin()->first);
  const auto made = topic_to_create(request);
  for (const auto& master : masters) {
    const auto known = topic_at(cluster, master, request.topic);
    if (!known)
      plan.warnings.push_back("it is unknown whether the topic exists: " + known.message());
    if (known && *known) {
      if (request.where.broker.empty() && !(*known)->attributes.contains(whole_cluster_attribute))
        check_topic_at(cluster, master, &**known, **known); // it would be marked as cluster-wide
      warn_of_existing(plan, master.name, **known, request);
    } else if (!stays) {
      if (known) check_topic_at(cluster, master, nullptr, made);
      add_creation(plan, master.name, made);
    }
  }
  if (!stays) add_absent(plan, absent, "repeat this when it is back");
  warn_of_retention(plan, request.settings);
  return {std::move(plan), [&cluster, request] { return apply_creation(cluster, request); }};
}

planned_change plan_topic_update(admin& cluster, const topic_update& request,
                                 const removal_wait& wait) {
  change_plan plan{.summary = "update topic " + request.topic.value};
  const auto before = topic_on_masters(cluster, request.topic, request.where);
  if (before.empty()) refuse_absent_topic(cluster, request.topic);
  refuse_mixed_windows(cluster, request.topic, request.change, request.where);
  auto after = before;
  for (auto& [broker, config] : after) {
    request.change.apply_to(config);
    if (request.unread == unread_policy::keep)
      administration::check_queue_removal(before.at(broker), config);
    add_topic_steps(plan, broker, before.at(broker), config);
    assume_topic(plan, broker, before.at(broker));
    if (request.change.read_queues || request.change.write_queues)
      warn_of_unreadable_queues(plan, broker, config);
  }
  for (const auto& master : requests_of(cluster).masters(request.where))
    if (const auto old = before.find(master.name); old != before.end())
      check_topic_at(cluster, master, &old->second, after.at(master.name));
  add_update_losses(plan, cluster, request, before, after);
  const auto absent = absent_with_topic(cluster, request.topic, request.where);
  add_missed_update_losses(plan, request, absent);
  add_absent(plan, absent, missed_update_text(request));
  warn_of_retention(plan, request.change);
  return {std::move(plan), [&cluster, request, after, absent, wait] {
            auto outcome = apply_update(cluster, request, after, wait);
            add_absent_now(outcome, cluster, request.topic, request.where, absent,
                           missed_update_text(request));
            return outcome;
          }};
}

planned_change plan_topic_deletion(admin& cluster, const topic_removal& request) {
  const auto& [topic, where] = request;
  change_plan plan{.summary = "delete topic " + topic.value};
  const auto present = topic_on_masters(cluster, topic, where);
  const auto absent = absent_with_topic(cluster, topic, where);
  if (present.empty() && absent.empty()) refuse_absent_topic(cluster, topic);
  if (!present.empty())
    for (const auto& master : requests_of(cluster).masters(where))
      if (const auto own = present.find(master.name); own != present.end())
        check_deletion_at(cluster, master, own->second);
  for (const auto& [broker, config] : present) {
    plan.steps.push_back({"topic " + topic.value, broker.value, "", "exists", ""});
    assume_topic(plan, broker, config);
  }
  for (const auto& one : absent)
    plan.steps.push_back({.subject = "topic " + topic.value,
                          .broker = one.broker.value,
                          .before = "unknown",
                          .effect = "when it is back"});
  add_lost_offsets(plan, cluster, request);
  plan.losses.push_back(unread_loss(cluster.unread({topic, where}), "will be deleted"));
  plan.losses.push_back(stored_loss(cluster, {topic, where}, "will be deleted"));
  add_pending_loss(plan, cluster, topic, present);
  warn_of_kept_retries(plan, cluster, topic);
  add_absent_losses(plan, absent, "will be deleted");
  return {std::move(plan), [&cluster, request, present, absent] {
            auto outcome = apply_deletion(cluster, request, present);
            if (!outcome.error)
              add_absent_now(outcome, cluster, request.topic, request.where, absent,
                             "its topic " + request.topic.value
                               + " is unchanged; it deletes the topic when it is back");
            return outcome;
          }};
}

std::string unread_by_group(const std::vector<unread_messages>& unread) {
  std::map<std::string, std::int64_t> groups;
  for (const auto& part : unread)
    groups[part.group.value] += part.count;
  std::string text;
  for (const auto& [group, count] : groups)
    text.append(text.empty() ? "" : ", ")
      .append(grouped(count))
      .append(" by ")
      .append(group.empty() ? "no group yet" : group);
  return text;
}

} // namespace cafmq
