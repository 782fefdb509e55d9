#include <algorithm>
#include <charconv>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>

#include "actors/rules/client_software.hpp"
#include "actors/rules/definition_rules.hpp"
#include "config/config_show.hpp"
#include "config/field_table.hpp"
#include "config/version.hpp"
#include "messages/admin/lag_report.hpp"
#include "messages/codec/shallow_json.hpp"
#include "messages/deduplication.hpp"
#include "messages/message_type.hpp"
#include "messages/names.hpp"
#include "runtime/admin/node_requests.hpp"
#include "runtime/admin/reports/group_report.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/tier_settings.hpp"
#include "runtime/admin/topic_browsing.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/log_sink.hpp"

// What the pages show of the cluster: its brokers, topics, groups, clients and settings.

namespace cafmq::web {

const std::string& page_request::field(const std::string& name) const {
  const auto found = fields.find(name);
  if (found == fields.end() || found->second.empty())
    throw page_refused(status::bad_request, "the request needs the field " + name);
  return found->second;
}

std::string page_request::field_or(const std::string& name, const std::string& otherwise) const {
  const auto found = fields.find(name);
  return found == fields.end() || found->second.empty() ? otherwise : found->second;
}

std::vector<std::string> page_request::list(const std::string& name) const {
  std::vector<std::string> words;
  const auto text = field_or(name, "");
  constexpr const char* separators = ",; \t\n";
  for (auto begin = text.find_first_not_of(separators); begin != std::string::npos;) {
    const auto end = text.find_first_of(separators, begin);
    words.push_back(text.substr(begin, end - begin));
    begin = text.find_first_not_of(separators, end);
  }
  return words;
}

int status_of(errc code) {
  switch (code) {
    case errc::topic_not_exist:
    case errc::group_not_exist:
    case errc::message_not_found: return status::not_found;
    case errc::no_permission: return status::forbidden;
    case errc::invalid_parameter:
    case errc::subscription_parse_failed: return status::bad_request;
    default: return status::refused;
  }
}

std::int64_t page_request::number_or(const std::string& name, std::int64_t otherwise) const {
  const auto text = field_or(name, "");
  if (text.empty()) return otherwise;
  std::int64_t number = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (failed != std::errc{} || end != text.data() + text.size())
    throw page_refused(status::bad_request, name + " is \"" + text + "\", but must be an integer");
  return number;
}

namespace {

constexpr std::size_t rows_max = 200;

template <class T, class Show>
std::string array_of(const T& values, Show show) {
  std::vector<std::string> items;
  for (const auto& value : values)
    items.push_back(show(value));
  return json_array(items);
}

std::shared_ptr<const cluster_look> look(page_ground& ground) {
  auto seen = ground.watch.latest();
  if (!seen->problem.empty()) throw page_refused(status::unavailable, seen->problem);
  return seen;
}

std::string json_of_event(const cluster_event& event) {
  return json_line{}
    .number("at", event.at)
    .flag("bad", event.is_bad)
    .text("what", event.what)
    .str();
}

std::string json_of_activity(const activity& one) {
  return json_line{}
    .number("at", one.at)
    .real("in", one.in)
    .real("out", one.out)
    .real("half", one.half_ms)
    .real("worst", one.worst_ms)
    .str();
}

std::string json_of_finding(const symptom& one) {
  return json_line{}
    .text("weight", name_of(one.how_bad))
    .text("what", one.what)
    .text("wayOut", one.way_out)
    .text("group", one.group)
    .str();
}

/// Adds the worst of them, and how many there are of each weight: each of thousands of groups may
/// be in trouble.
void add_findings(json_line& to, std::vector<symptom> all) {
  constexpr std::size_t shown_max = 20;
  json_line counts;
  for (const auto weight : {symptom::weight::trouble, symptom::weight::risk, symptom::weight::note})
    counts.number(name_of(weight), std::ranges::count(all, weight, &symptom::how_bad));
  if (all.size() > shown_max) all.resize(shown_max);
  to.raw("findingCounts", counts.str()).raw("findings", array_of(all, json_of_finding));
}

/// What the pages ask first.
std::string show_self(page_ground&, const page_request& request) {
  return json_line{}
    .text("version", version())
    .flag("mayChange", request.may_change)
    .flag("mayAdminister", request.may_administer)
    .str();
}

std::string json_of_tiers(const cluster_report& report) {
  std::vector<std::string> tiers;
  for (const auto& one : report.brokers)
    if (const auto& shown = report.settings_of(one.broker);
        is_master(one) && !tier_in(shown).empty())
      tiers.push_back(json_line{}
                        .text("brokerName", one.broker.name.value)
                        .text("location", tier_in(shown))
                        .text("retention", retention_text(default_retention_in(shown)))
                        .str());
  return json_array(tiers);
}

/// All that the first page needs. `since`: activities after this time only.
std::string show_cluster(page_ground& ground, const page_request& request) {
  const auto seen = look(ground);
  const auto history = ground.watch.history();
  const auto since = request.number_or("since", 0);
  std::vector<std::string> activities;
  for (const auto& one : history.activities())
    if (one.at > since) activities.push_back(json_of_activity(one));
  const auto& report = seen->cluster.report;
  const auto plain = [](const auto& one) { return json_of(one); };
  json_line line;
  add_findings(line, examine(seen->cluster));
  return line.text("version", version())
    .text("commit", build_commit())
    .number("at", seen->at)
    .raw("brokers", array_of(report.brokers, plain))
    .raw("missing", array_of(report.missing, plain))
    .raw("stopped", array_of(stopped_replicas_of(report), plain))
    .raw("tiers", json_of_tiers(report))
    .raw("nameServers", array_of(name_servers_of(report),
                                 [](const name_server_view& one) {
                                   return json_line{}
                                     .text("address", one.address)
                                     .flag("answers", one.is != name_server_view::state::down)
                                     .str();
                                 }))
    .raw("controllers", array_of(report.controllers, plain))
    .raw("events", array_of(history.events(), json_of_event))
    .raw("activities", json_array(activities))
    .str();
}

std::int32_t queues_of(const topic_summary& topic) {
  std::int32_t queues = 0;
  for (const auto& on_broker : topic.queues)
    queues += std::max(on_broker.read_queues, on_broker.write_queues);
  return queues;
}

/// `order`: in, out, queues, length of the name; else by name, as they come.
void sort_topics(std::vector<topic_summary>& topics, const std::string& order,
                 const traffic_rates& rates) {
  const auto by = [&](auto value) { std::ranges::stable_sort(topics, std::greater{}, value); };
  if (order == "in") by([&](const topic_summary& one) { return rates.of(one.topic).in; });
  if (order == "out") by([&](const topic_summary& one) { return rates.of(one.topic).out; });
  if (order == "queues") by(queues_of);
  if (order == "length") // the shortest is the nearest to what somebody has typed
    std::ranges::stable_sort(topics, {},
                             [](const topic_summary& one) { return one.topic.value.size(); });
}

std::string show_topics(page_ground& ground, const page_request& request) {
  auto like = request.field_or("like", "");
  if (!like.empty() && like.find_first_of("*?") == std::string::npos) like = "*" + like + "*";
  auto topics =
    value_of(ground.watch.cluster().topic_summaries(like, request.field_or("all", "") == "true"));
  const auto rates = ground.watch.rates();
  const auto total = topics.size();
  sort_topics(topics, request.field_or("sort", "name"), rates);
  const auto first =
    static_cast<std::size_t>(std::max<std::int64_t>(request.number_or("from", 0), 0));
  std::vector<std::string> rows;
  for (auto i = first; i < std::min(topics.size(), first + rows_max); ++i) {
    const auto& topic = topics[i];
    const auto flow = rates.of(topic.topic);
    rows.push_back(json_line{}
                     .text("topic", topic.topic.value)
                     .number("queues", queues_of(topic))
                     .number("brokers", std::ssize(topic.queues))
                     .number("missingBrokers", std::ssize(topic.missing))
                     .real("in", flow.in)
                     .real("out", flow.out)
                     .str());
  }
  return json_line{}
    .number("total", static_cast<std::int64_t>(total))
    .raw("topics", json_array(rows))
    .raw("unreachable", unreachable_masters(ground))
    .str();
}

std::vector<std::string> size_limits_in(const topic_description& topic) {
  std::vector<std::string> rows;
  for (const auto& [broker, usage] : topic.usage)
    if (usage.limit_bytes > 0)
      rows.push_back(json_line{}
                       .text("brokerName", broker.value)
                       .number("bytes", usage.bytes)
                       .number("unconsumedBytes", usage.unconsumed_bytes)
                       .number("limitBytes", usage.limit_bytes)
                       .flag("expiresOldest", usage.expires_oldest)
                       .str());
  return rows;
}

std::string broker_retention(const cluster_report& report, const broker_name& name) {
  for (const auto& one : report.brokers)
    if (const auto& shown = report.settings_of(one.broker);
        one.broker.name == name && one.broker.id == 0 && !shown.lines.empty())
      return has_retention_in(shown) ? retention_text(default_retention_in(shown))
                                     : "until consumed";
  return "unknown";
}

/// Each is a list, because the brokers of a topic may differ; an empty one is unknown.
void add_topic_settings(json_line& line, admin& cluster, const topic_name& topic,
                        const cluster_report& report) {
  std::set<std::string> windows, types, retentions;
  if (const auto settings = cluster.topic_settings(topic))
    for (const auto& [broker, config] : *settings) {
      const auto window = deduplication_window_of(config);
      windows.insert(window.count() > 0 ? deduplication_window_text(window) : "none");
      types.emplace(type_of(config) == message_type::any ? "mixed" : name_of(type_of(config)));
      const auto own = retention_of(config);
      retentions.insert(own.count() > 0 ? retention_text(own) : broker_retention(report, broker));
    }
  line.texts("deduplicationWindows", {windows.begin(), windows.end()})
    .texts("types", {types.begin(), types.end()})
    .texts("retentions", {retentions.begin(), retentions.end()});
}

std::string show_topic(page_ground& ground, const page_request& request) {
  const topic_name topic{request.field("topic")};
  const auto found = value_of(ground.watch.cluster().describe_topic(topic));
  const auto queues = array_of(found.queues, [](const topic_queue& one) {
    return queue_line(one.queue)
      .number("minOffset", one.bounds.min.value)
      .number("maxOffset", one.bounds.max.value)
      .number("firstStored", one.bounds.min_timestamp)
      .number("lastStored", one.bounds.max_timestamp)
      .number("perm", one.perm)
      .str();
  });
  std::vector<std::string> groups;
  const auto seen = look(ground);
  for (const auto& group : seen->cluster.groups.groups)
    for (const auto& lag : group.topics)
      if (lag.topic == topic)
        groups.push_back(
          json_line{}
            .text("group", group.group.value)
            .number("lag", lag.messages)
            .number("waitingSince", lag.waiting_since)
            .number("members", group.members)
            .text("lagAccuracy",
                  accuracy_name(details_of(seen->cluster.groups.details, group).accuracy))
            .str());
  const auto flow = ground.watch.rates().of(topic);
  json_line line;
  add_topic_settings(line, ground.watch.cluster(), topic, seen->cluster.report);
  return line.text("topic", topic.value)
    .number("at", seen->at)
    .real("in", flow.in)
    .real("out", flow.out)
    .raw("queues", queues)
    .raw("sizeLimits", json_array(size_limits_in(found)))
    .raw("unreachable", array_of(found.unreachable,
                                 [](const unreachable_queues& one) {
                                   return json_line{}
                                     .text("brokerName", one.queues.broker.value)
                                     .text("problem", one.problem)
                                     .str();
                                 }))
    .raw("groups", json_array(groups))
    .str();
}

/// Apart from `show_topic`, because it reads messages.
std::string show_topic_size(page_ground& ground, const page_request& request) {
  const auto size = value_of(measure_topic(ground.watch.link(), {request.field("topic")}));
  return json_line{}.number("bytes", size.bytes).flag("isExact", size.is_exact).str();
}

/// Those in trouble first, or by lag, by the age of the oldest message, or by length of the name.
std::string show_groups(page_ground& ground, const page_request& request) {
  const auto seen = look(ground);
  auto groups = seen->cluster.groups.groups;
  auto like = request.field_or("like", "");
  if (like.find_first_of("*?") == std::string::npos) like = "*" + like + "*";
  std::erase_if(groups,
                [&](const group_summary& group) { return !matches(group.group.value, like); });
  const auto sort = request.field_or("sort", "trouble");
  const auto& details = seen->cluster.groups.details;
  sort_by_trouble(groups, seen->at, details);
  if (sort == "lag") std::ranges::stable_sort(groups, std::greater{}, &group_summary::lag);
  if (sort == "age")
    std::ranges::stable_sort(groups, {}, [](const group_summary& group) {
      return group.waiting_since == 0 ? INT64_MAX : group.waiting_since;
    });
  if (sort == "length")
    std::ranges::stable_sort(groups, {},
                             [](const group_summary& group) { return group.group.value.size(); });
  const auto total = std::ssize(groups);
  const auto first = std::clamp<std::int64_t>(request.number_or("from", 0), 0, total);
  groups.erase(groups.begin(), groups.begin() + first);
  if (groups.size() > rows_max) groups.resize(rows_max);
  return json_line{}
    .number("total", total)
    .number("at", seen->at)
    .raw("groups", array_of(groups,
                            [&](const auto& one) {
                              return json_of(one, seen->at, details_of(details, one));
                            }))
    .raw("unreachable", unreachable_masters(ground))
    .str();
}

std::string show_group(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  const auto group = value_of(cluster.describe_group({request.field("group")}));
  const auto now = system_wall_clock()();
  return json_line{}
    .flag("isPaused", group.is_paused)
    .number("at", now)
    .raw("group", json_of(group, now))
    .raw("lags", array_of(ground.watch.lags(group.summary.group, request.number_or("since", 0)),
                          [](const lag_moment& one) {
                            return json_array({std::to_string(one.at), std::to_string(one.lag)});
                          }))
    .raw("troubles", array_of(troubles_of(group.summary, now, {}, group.details),
                              [](const auto& one) { return json_text(one.sentence); }))
    .str();
}

/// A client is known only to the brokers that it uses.
std::map<client_id, client_software>
software_at_masters(admin& cluster, const cluster_report& report, std::vector<client_id> clients) {
  std::map<client_id, client_software> known;
  for (const auto& one : report.brokers) {
    if (clients.empty() || one.broker.id != 0 || !one.status) continue;
    if (auto response =
          ask_as_node<client_software_list>(cluster, one.broker, get_client_software{clients}))
      known.merge(response->known);
    std::erase_if(clients, [&](const client_id& client) { return known.contains(client); });
  }
  return known;
}

std::string show_clients(page_ground& ground, const page_request& request) {
  struct membership {
    std::vector<std::string> consumes, produces;
  };
  const auto seen = look(ground);
  const auto like = "*" + request.field_or("like", "") + "*";
  std::map<client_id, membership> clients;
  for (const auto& group : seen->cluster.groups.groups)
    for (const auto& client : group.clients)
      if (matches(client.value, like))
        (group.consumers ? clients[client].consumes : clients[client].produces)
          .push_back(group.group.value);
  std::vector<client_id> shown;
  auto first = std::max<std::int64_t>(request.number_or("from", 0), 0);
  for (const auto& one : clients)
    if (first-- <= 0 && shown.size() < rows_max) shown.push_back(one.first);
  auto software = software_at_masters(ground.watch.cluster(), seen->cluster.report, shown);
  std::vector<std::string> rows;
  for (const auto& client : shown) {
    const auto& groups = clients.at(client);
    rows.push_back(json_line{}
                     .text("client", client.value)
                     .text("language", software[client].language)
                     .text("version", software[client].version)
                     .texts("consumes", groups.consumes)
                     .texts("produces", groups.produces)
                     .str());
  }
  return json_line{}
    .number("total", std::ssize(clients))
    .raw("clients", json_array(rows))
    .raw("unreachable", unreachable_masters(ground))
    .str();
}

/// A line for each replica that cannot be asked, because it is not registered.
std::vector<std::string> absent_replica_lines(const cluster_report& report) {
  std::vector<std::string> lines;
  const auto add = [&](const broker_name& name, const std::string& address,
                       const std::string& state) {
    lines.push_back(json_line{}
                      .text("brokerName", name.value)
                      .text("address", address)
                      .text("problem", name.value + " at " + address + " is " + state)
                      .str());
  };
  for (const auto& one : report.missing)
    add(one.broker, one.address, "missing");
  for (const auto& one : stopped_replicas_of(report))
    add(one.broker, one.address, state_text(one));
  return lines;
}

/// Only its broker knows the values of the broker's keys.
void add_own_settings(json_line& line, const page_ground& ground) {
  const bool has_broker = ground.own.has("broker");
  const auto in_effect = has_broker && ground.own_broker ? ground.own_broker() : broker_settings{};
  std::vector<std::string> own;
  for (const auto& field : field_table()) {
    if (is_secret_key(field.key) || field.section == "client") continue;
    const auto key = field.path();
    if (field.section == "broker" || field.section == "store") {
      if (const auto value = setting_in(in_effect, key)) own.push_back(key + "=" + *value);
    } else if (key == "node.logLevel") {
      own.push_back(key + "=" + setting_in(in_effect, key).value_or(current_log_level()));
    } else if (field.section == "node" || ground.own.has(field.section)) {
      own.push_back(key + "=" + to_text(field.get(ground.own)));
    }
  }
  line.texts("node", own).flag("isOwnBrokerSilent", has_broker && in_effect.lines.empty());
}

/// Each key of the brokers, with its default and what it does.
std::string show_settings(page_ground& ground, const page_request&) {
  const settings defaults;
  std::vector<std::string> keys;
  for (const auto& field : field_table())
    keys.push_back(json_line{}
                     .text("key", field.path())
                     .text("default", to_text(field.get(defaults)))
                     .text("unit", field.unit)
                     .text("sentence", field.sentence)
                     .str());
  const auto seen = ground.watch.latest(); // this node has settings also without a cluster
  auto brokers = absent_replica_lines(seen->cluster.report);
  for (const auto& one : seen->cluster.report.brokers) {
    json_line line;
    line.text("brokerName", one.broker.name.value).text("address", one.broker.address);
    if (!one.status)
      line.text("problem", one.status.message()); // else each of them would take its time here
    else if (const auto found = ground.watch.cluster().settings(one.broker))
      line.texts("lines", found->lines);
    else
      line.text("problem", found.message());
    brokers.push_back(line.str());
  }
  json_line line;
  add_own_settings(line, ground);
  if (!seen->problem.empty()) line.text("clusterProblem", seen->problem);
  return line.raw("keys", json_array(keys)).raw("brokers", json_array(brokers)).str();
}

/// The same list, without secrets.
std::string without_passwords(const std::string& users) {
  if (users.empty()) return "[]";
  auto all = parse_shallow_json(users);
  for (auto& user : all)
    if (user.is_object()) user.erase("password");
  return all.dump();
}

bool has_authentication_off(admin& cluster, const broker_info& broker) {
  const auto shown = cluster.settings(broker);
  const auto is_on = [&](const char* key) { return setting_in(*shown, key) == "true"; };
  return shown && !is_on("broker.aclEnable") && !is_on("broker.authenticationEnabled")
         && !is_on("broker.authorizationEnabled");
}

/// Users and policies, as RocketMQ's tools get them from each broker.
std::string show_access(page_ground& ground, const page_request&) {
  constexpr std::int32_t list_users = 3'005, list_policies = 3'010;
  const auto seen = look(ground);
  auto brokers = absent_replica_lines(seen->cluster.report);
  for (const auto& one : seen->cluster.report.brokers) {
    json_line line;
    line.text("cluster", one.broker.cluster.value)
      .text("brokerName", one.broker.name.value)
      .text("address", one.broker.address);
    if (one.status) {
      const auto users = ground.watch.cluster().access(one.broker, {list_users});
      const auto policies = ground.watch.cluster().access(one.broker, {list_policies});
      if (users && policies && (users->code != 0 || policies->code != 0))
        line.text("problem", users->code != 0 ? users->remark : policies->remark);
      else if (users && policies)
        line.raw("users", without_passwords(users->body))
          .raw("policies", policies->body.empty() ? "[]" : policies->body);
      else
        line.text("problem", users ? policies.message() : users.message())
          .flag("isAuthenticationOff", has_authentication_off(ground.watch.cluster(), one.broker));
    } else {
      line.text("problem",
                one.broker.name.value + " at " + one.broker.address + " does not respond");
    }
    brokers.push_back(line.str());
  }
  return json_line{}.raw("brokers", json_array(brokers)).str();
}

} // namespace

std::string unreachable_masters(page_ground& ground) {
  return json_of(ground.watch.latest()->cluster.groups.unreachable);
}

std::string json_of(const std::vector<unreachable_broker>& brokers) {
  return array_of(brokers, [](const unreachable_broker& one) { return json_text(one.problem); });
}

std::vector<page> cluster_pages() {
  return {{"self", show_self},       {"cluster", show_cluster},
          {"topics", show_topics},   {"topic", show_topic},
          {"groups", show_groups},   {"group", show_group},
          {"clients", show_clients}, {"settings", show_settings},
          {"access", show_access},   {"topic-size", show_topic_size}};
}

} // namespace cafmq::web
