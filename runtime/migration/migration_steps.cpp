#include "runtime/migration/migration_steps.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "messages/remoting/bodies.hpp"
#include "messages/remoting/json_values.hpp"
#include "messages/remoting/name_server_bodies.hpp"
#include "runtime/migration/key_migration.hpp"
#include "runtime/migration/migration_check.hpp"

namespace cafmq::migration {

namespace {

using remoting::request_code;
using remoting::response_code;

void put_kv(live_cluster& cluster, const std::string& address, const char* space,
            const std::string& key, const std::string& value) {
  cluster.calls().ask(address,
                      {static_cast<request_code>(remoting::name_server_code::put_kv_config),
                       {{"key", key}, {"namespace", space}, {"value", value}}},
                      std::string{"change its key-value namespace "} + space);
}

/// Attributes are sent only for a new topic: brokers keep those that a change does not name.
void set_topic(live_cluster& cluster, const master& broker, topic_config topic, std::int32_t perm) {
  std::string attributes;
  if (const auto known = broker.topics.find(topic.topic); known != broker.topics.end()) {
    if (known->second.perm == perm) return;
    topic = known->second;
  } else {
    for (const auto& [name, value] : topic.attributes)
      attributes.append(attributes.empty() ? "+" : ",+").append(name).append("=").append(value);
  }
  remote::call what{request_code::update_topic,
                    {{"defaultTopic", auto_create_topic_key},
                     {"order", topic.order ? "true" : "false"},
                     {"perm", std::to_string(perm)},
                     {"readQueueNums", std::to_string(topic.read_queues)},
                     {"topic", topic.topic.value},
                     {"topicFilterType", "SINGLE_TAG"},
                     {"topicSysFlag", std::to_string(topic.sys_flag)},
                     {"writeQueueNums", std::to_string(topic.write_queues)}}};
  if (!attributes.empty()) what.fields.emplace_back("attributes", attributes);
  cluster.calls().ask(broker.address, what, "change topic " + topic.topic.value);
}

/// Without an offset, a consumer that finds a new queue late would start at its end.
void start_groups(live_cluster& cluster, const cluster_state& state, const master& target,
                  const topic_config& topic) {
  auto& calls = cluster.calls();
  const auto& name = topic.topic.value;
  std::set<std::string> groups;
  for (const auto& source : state.sources)
    if (const auto found = source.groups.find(topic.topic); found != source.groups.end())
      groups.insert(found->second.begin(), found->second.end());
  for (std::int32_t id = 0; id < topic.read_queues && !groups.empty(); ++id) {
    const remoting::command_fields queue{{"queueId", std::to_string(id)}, {"topic", name}};
    const auto code =
      topic.writable() ? request_code::get_min_offset : request_code::get_max_offset;
    auto start = calls.ask(target.address, {code, queue}, "show a queue of topic " + name);
    for (const auto& group : groups) {
      remote::call query{request_code::query_consumer_offset, queue};
      query.fields.emplace_back("consumerGroup", group);
      remote::call commit{request_code::update_consumer_offset, query.fields};
      query.fields.emplace_back("setZeroIfNotFound", "false");
      if (calls.attempt(target.address, query).code == response_code::success) continue;
      commit.fields.emplace_back("commitOffset", start.fields["offset"]);
      calls.ask(target.address, commit, "set an offset of group " + group);
      calls.ask(target.address, query, "confirm an offset of group " + group);
    }
  }
}

std::int32_t opened_permission(const cluster_state& state, const topic_config& on_target,
                               const topic_config& wanted) {
  if (on_target.writable()) return on_target.perm;
  return state.ordered.contains(wanted.topic) ? wanted.perm & ~permission::read : wanted.perm;
}

/// Gives producers the final route in one change. False: a name server cannot (before RocketMQ 5).
bool switch_route(live_cluster& cluster, const cluster_state& state, const topic_config& wanted) {
  topic_route route{wanted.topic, {}, {}};
  for (const auto* side : {&state.sources, &state.targets})
    for (const auto& broker : *side)
      if (const auto found = broker.topics.find(wanted.topic); found != broker.topics.end()) {
        const auto& one = found->second;
        route.queues.push_back({broker.name, one.read_queues, one.write_queues,
                                side == &state.sources ? wanted.perm & ~permission::write
                                                       : opened_permission(state, one, wanted)});
      }
  const remote::call what{static_cast<request_code>(remoting::name_server_code::register_topic),
                          {{"topic", wanted.topic.value}},
                          remoting::route_body(route)};
  bool is_done = true;
  for (const auto& address : cluster.options().name_servers) {
    const auto response = cluster.calls().attempt(address, what);
    if (response.code == response_code::request_code_not_supported)
      is_done = false;
    else if (response.code != response_code::success)
      throw_refusal(address, "change the route of topic " + wanted.topic.value, response);
  }
  return is_done;
}

/// Producers follow an order configuration whatever the permissions say.
void move_order_config(live_cluster& cluster, const cluster_state& state, const topic_name& topic) {
  std::string value;
  for (const auto& target : state.targets)
    value.append(value.empty() ? "" : ";")
      .append(target.name.value + ":" + std::to_string(target.topics.at(topic).write_queues));
  const remote::call query{request_code::get_kv_config,
                           {{"key", topic.value}, {"namespace", order_topic_namespace}}};
  for (const auto& address : cluster.options().name_servers)
    if (cluster.calls().attempt(address, query).code == response_code::success)
      put_kv(cluster, address, order_topic_namespace, topic.value, value);
}

void close_sources(live_cluster& cluster, const cluster_state& state, const topic_config& wanted) {
  for (const auto& source : state.sources)
    if (source.topics.contains(wanted.topic))
      set_topic(cluster, source, wanted, wanted.perm & ~permission::write);
}

/// Returns whether the sources are closed. Apache accepts sends to a closed topic, so producers
/// with an old route do not fail. CafMQ refuses them, so it leaves the routes first.
bool switch_writes(live_cluster& cluster, const cluster_state& state, const topic_config& wanted) {
  const auto& topic = wanted.topic;
  for (const auto& target : state.targets)
    start_groups(cluster, state, target, target.topics.at(topic));
  // A key's queue depends on the list of writable queues. Only with one broker on each side and
  // equal counts does it keep its number while both are in that list.
  const auto& old = state.sources.front().topics;
  const bool keeps_queues =
    state.sources.size() == 1 && state.targets.size() == 1
    && old.at(topic).write_queues == state.targets.front().topics.at(topic).write_queues;
  if (state.ordered.contains(topic) && !keeps_queues) switch_route(cluster, state, wanted);
  for (const auto& target : state.targets)
    set_topic(cluster, target, wanted, opened_permission(state, target.topics.at(topic), wanted));
  move_order_config(cluster, state, topic);
  if (cluster.options().is_reverse && switch_route(cluster, state, wanted)) return false;
  close_sources(cluster, state, wanted);
  return true;
}

void note_keys(live_cluster& cluster, const std::string& key, const std::string& value) {
  for (const auto& address : cluster.options().name_servers)
    put_kv(cluster, address, live_cluster::progress_namespace, key, value);
}

void set_permission(live_cluster& cluster, master& broker, const topic_name& topic,
                    std::int32_t perm) {
  set_topic(cluster, broker, broker.topics.at(topic), perm);
  broker.topics.at(topic).perm = perm;
}

/// Returns how many it has sent.
std::int64_t copy_keys_of_sources(live_cluster& cluster, const cluster_state& state,
                                  const topic_name& topic) {
  std::int64_t sent = 0;
  for (const auto& source : state.sources) {
    if (!source.topics.contains(topic)) continue;
    const auto now = keys_of(source, topic);
    auto done =
      source.copied_keys.contains(topic) ? source.copied_keys.at(topic) : key_copy_progress{};
    if (done.messages > now.messages) done = {}; // the topic was created again
    sent += copy_keys(cluster, source, state.targets.front(), topic, done);
    note_keys(cluster, cluster.key_of_keys(topic, source.name),
              key_copy_progress{std::max(now.time, done.time), now.messages}.text());
  }
  return sent;
}

std::int64_t move_keys(live_cluster& cluster, cluster_state state, const topic_name& topic) {
  auto& target = state.targets.front();
  const auto before = target.topics.at(topic).perm;
  // A topic that nobody may write to takes no copies either.
  set_permission(cluster, target, topic, before | permission::write);
  const auto sent = copy_keys_of_sources(cluster, state, topic);
  set_permission(cluster, target, topic, before);
  return sent;
}

/// Apache's broker takes the copies although the topic is closed.
std::int64_t move_keys_back(live_cluster& cluster, const cluster_state& state,
                            topic_config wanted) {
  const auto& topic = wanted.topic;
  if (state.paused.contains(topic)) wanted.perm |= state.paused.at(topic);
  note_keys(cluster, cluster.key_of_keys(topic), std::to_string(wanted.perm));
  auto before = state;
  set_permission(cluster, before.targets.front(), topic, permission::read);
  close_sources(cluster, before, wanted);
  auto closed = with_target_of(cluster.read(), topic);
  closed.ordered = state.ordered;
  auto& target = closed.targets.front();
  const auto sent = copy_keys_of_sources(cluster, closed, topic);
  start_groups(cluster, closed, target, target.topics.at(topic));
  set_permission(cluster, target, topic,
                 wanted.writable() ? opened_permission(closed, target.topics.at(topic), wanted)
                                   : wanted.perm);
  move_order_config(cluster, closed, topic);
  note_keys(cluster, cluster.key_of_keys(topic), "0");
  return sent;
}

void copy_user(live_cluster& cluster, const master& source, const master& target,
               const std::string& name, const change_listener& report, copy_mode mode) {
  auto& calls = cluster.calls();
  const remote::call query{request_code::get_user, {{"username", name}}};
  const bool is_new = calls.ask(target.address, query, "show user " + name).body.empty();
  if (is_new) {
    const auto user = calls.ask_json(source.address, query, "show user " + name);
    if (!has_password(user))
      return report("warning", name,
                    "is not copied, because broker " + source.name.value
                      + " does not show its password; create it on broker " + target.name.value);
    if (mode == copy_mode::write)
      calls.ask(target.address, {request_code::create_user, query.fields, user.dump()},
                "create user " + name);
    report("user", name, "copied to " + target.name.value);
  }
  const remote::call policies{request_code::get_acl, {{"subject", "User:" + name}}};
  const auto has_entries = [](const nlohmann::json& acl) {
    return std::ranges::any_of(remoting::list_at(acl, "policies"), [](const auto& one) {
      return !remoting::list_at(one, "entries").empty();
    });
  };
  const auto action = "show the policies of user " + name;
  const auto wanted = calls.ask_json(source.address, policies, action);
  const bool is_there = !is_new || mode == copy_mode::write;
  if (!has_entries(wanted)
      || (is_there && has_entries(calls.ask_json(target.address, policies, action))))
    return;
  if (mode == copy_mode::write)
    calls.ask(target.address, {request_code::create_acl, policies.fields, wanted.dump()},
              "set the policies of user " + name);
  report("user", name, "policies copied to " + target.name.value);
}

void copy_request_modes(live_cluster& cluster, const master& source, const master& target) {
  const auto modes =
    read_java_json(cluster.calls().attempt(source.address, {get_request_modes}).body);
  for (const auto& of_topic : member(modes, "messageRequestModeMap"))
    for (const auto& mode : of_topic)
      if (target.topics.contains({remoting::text_at(mode, "topic")}))
        cluster.calls().ask(
          target.address, {request_code::set_message_request_mode, {}, mode.dump()},
          "set the request mode of group " + remoting::text_at(mode, "consumerGroup"));
}

} // namespace

void copy_users(live_cluster& cluster, const cluster_state& state, const change_listener& report,
                copy_mode mode) {
  for (const auto& source : state.sources)
    for (const auto& user : users_of(cluster, source))
      for (const auto& target : state.targets)
        copy_user(cluster, source, target, user.first, report, mode);
}

/// A target may have made a group by itself, with default settings, so existing ones are updated.
void copy_groups(live_cluster& cluster, const cluster_state& state, const change_listener& report,
                 copy_mode mode) {
  auto& calls = cluster.calls();
  const auto groups_of = [&](const master& broker) {
    return member(calls.ask_json(broker.address, {request_code::get_all_groups}, "list its groups"),
                  "subscriptionGroupTable");
  };
  auto wanted = nlohmann::json::object();
  for (const auto& source : state.sources) {
    const auto groups = groups_of(source);
    for (const auto& item : groups.items())
      if (is_application_group(item.key())) wanted.emplace(item.key(), item.value());
  }
  for (const auto& target : state.targets) {
    const auto known = groups_of(target);
    for (const auto& item : wanted.items()) {
      const auto& before = member(known, item.key());
      auto settings = item.value();
      const auto agrees = [&](const auto& one) {
        return !before.contains(one.key()) || before.at(one.key()) == one.value();
      };
      const auto fields = settings.items();
      if (!before.empty() && std::all_of(fields.begin(), fields.end(), agrees)) continue;
      auto changes = nlohmann::json::object();
      for (const auto& attribute : member(settings, "attributes").items())
        changes["+" + attribute.key()] = attribute.value();
      settings["attributes"] = changes;
      if (mode == copy_mode::write)
        calls.ask(target.address, {request_code::update_group, {}, settings.dump()},
                  "set group " + item.key());
      report("group", item.key(), "copied to " + target.name.value);
    }
    for (const auto& source : state.sources)
      if (mode == copy_mode::write) copy_request_modes(cluster, source, target);
  }
}

void carry_out(live_cluster& cluster, const cluster_state& whole, const step& what,
               const change_listener& report) {
  const bool has_keys = is_compacted(whole, what.topic);
  const auto narrowed = has_keys ? with_target_of(whole, what.topic) : cluster_state{};
  const auto& state = has_keys ? narrowed : whole;
  const auto wanted = final_config(state, what.topic);
  const auto say = [&](const std::string& text) { report("topic", what.topic.value, text); };
  const bool is_ordered = state.ordered.contains(what.topic);
  switch (what.kind) {
    case step_kind::copy_keys:
      return say(std::to_string(state.is_reverse ? move_keys_back(cluster, state, wanted)
                                                 : move_keys(cluster, state, what.topic))
                 + " keys copied to " + state.targets.front().name.value);
    case step_kind::copy:
      for (const auto& source : state.sources)
        if (source.copied_keys.contains(what.topic)) // to a topic that is gone
          note_keys(cluster, cluster.key_of_keys(what.topic, source.name), "0");
      for (const auto& target : state.targets)
        if (!target.topics.contains(what.topic)) {
          const auto withheld = is_ordered ? permission::read_write : permission::write;
          set_topic(cluster, target, wanted, wanted.perm & ~withheld);
          say("copied to " + target.name.value);
        }
      return;
    case step_kind::switch_writes:
      return say(std::string{switch_writes(cluster, state, wanted)
                               ? "producers moved, and the old queues closed for writing"
                               : "producers moved"}
                 + (is_ordered ? "; its consumers wait until the old queues are empty" : ""));
    case step_kind::close:
      close_sources(cluster, state, wanted);
      return say("the old queues closed for writing");
    case step_kind::release:
    case step_kind::release_source:
      for (const auto& broker : what.kind == step_kind::release ? state.targets : state.sources)
        if (const auto found = broker.topics.find(what.topic); found != broker.topics.end())
          set_topic(cluster, broker, wanted, found->second.perm | permission::read);
      return say("consumers released");
  }
}

void note_change(live_cluster& cluster, wall_time_ms now) {
  for (const auto& address : cluster.options().name_servers)
    put_kv(cluster, address, live_cluster::progress_namespace, cluster.options().cluster,
           std::to_string(now));
}

} // namespace cafmq::migration
