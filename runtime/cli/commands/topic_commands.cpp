#include <CLI/CLI.hpp>
#include <cstdio>
#include <map>
#include <memory>
#include <set>

#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "messages/topic_retention.hpp"
#include "messages/topic_size_limit.hpp"
#include "runtime/admin/compacted_topic.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/cli/loss_prompt.hpp"
#include "runtime/cli/spoken_log.hpp"
#include "runtime/cli/topic_update.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct topic_options : client_options {
  std::string topic;
  std::string pattern;
  std::string cluster;
  std::string broker;
  int queues = 0; ///< 0: not given; likewise below
  int read_queues = 0;
  int write_queues = 0;
  std::string permission;
  std::string type;
  std::string retention;
  std::string size_limit;
  std::string at_limit;
  std::string deduplicate;
  bool order = false;
  bool compacted = false;
  bool all = false;
  bool drop_unread = false;
  bool yes = false;
};

std::string permission_text(std::int32_t perm) {
  std::string text;
  if ((perm & permission::read) != 0) text += 'r';
  if ((perm & permission::write) != 0) text += 'w';
  return text.empty() ? "-" : text;
}

std::int32_t permission_of(const std::string& text) {
  if (text == "r" || text == "4") return permission::read;
  if (text == "w" || text == "2") return permission::write;
  if (text == "rw" || text == "wr" || text == "6") return permission::read_write;
  throw command_failed(exit_code::wrong_use, "--perm is r, w, rw, or RocketMQ's 4, 2, 6");
}

std::chrono::seconds window_of(const std::string& text) {
  if (text == "none") return {};
  const auto window = parse_deduplication_window(text);
  if (!window)
    throw command_failed(
      exit_code::wrong_use,
      "--deduplicate is a time from 1s to 72h with its unit, such as 10m or 1h, or none");
  return *window;
}

/// What the options say of a topic's shape.
topic_alteration wanted_change(const topic_options& options) {
  topic_alteration change;
  if (options.queues > 0) change.read_queues = change.write_queues = options.queues;
  if (options.read_queues > 0) change.read_queues = options.read_queues;
  if (options.write_queues > 0) change.write_queues = options.write_queues;
  if (!options.permission.empty()) change.perm = permission_of(options.permission);
  if (options.order) change.order = true;
  if (!options.retention.empty()) {
    change.retention =
      options.retention == "default" ? std::chrono::seconds{0} : parse_retention(options.retention);
    if (!change.retention || (change.retention->count() == 0 && options.retention != "default"))
      throw command_failed(
        exit_code::wrong_use,
        "--retention is a time such as 30m, 12h or 90d, of at most 10 years, or default");
  }
  if (!options.size_limit.empty()) {
    change.size_limit_bytes =
      options.size_limit == "none" ? 0 : parse_size_limit(options.size_limit);
    if (!change.size_limit_bytes)
      throw command_failed(exit_code::wrong_use,
                           "--size-limit is a size from 1K to 1024T, such as 500M or 10G, or none");
  }
  if (!options.at_limit.empty()) change.expires_at_size_limit = options.at_limit == "expire";
  if (!options.deduplicate.empty()) change.deduplication_window = window_of(options.deduplicate);
  if (options.type.empty()) return change;
  change.type = parse_message_type(options.type);
  if (!change.type)
    throw command_failed(exit_code::wrong_use, "--type is normal, fifo, delay, transaction, "
                                               "priority, lite, or mixed for all of them");
  return change;
}

/// What a topic takes: `all`, or one type.
std::string taken_messages(const topic_config& config) {
  const auto type = type_of(config);
  return type == message_type::any ? "all" : "only " + std::string{name_of(type)};
}

std::string retention_shown(const topic_config& config) {
  const auto own = retention_of(config);
  return own.count() > 0 ? retention_text(own) : "default";
}

const char* at_limit_word(bool expires_oldest) { return expires_oldest ? "expire" : "refuse"; }

std::string size_limit_shown(const topic_config& config) {
  const auto limit = size_limit_of(config);
  if (limit.bytes == 0) return "none";
  return size_limit_text(limit.bytes) + ", then " + at_limit_word(limit.expires_oldest);
}

std::string window_shown(const topic_config& config) {
  const auto window = deduplication_window_of(config);
  return window.count() > 0 ? deduplication_window_text(window) : "none";
}

void add_window(json_line& line, const topic_config& config) {
  line.number("deduplicationWindowSeconds", deduplication_window_of(config).count());
}

void add_size_limit(json_line& line, const size_limit& limit) {
  line.number("sizeLimitBytes", limit.bytes);
  if (limit.bytes > 0) line.text("atLimit", at_limit_word(limit.expires_oldest));
}

void warn_of_retention(const topic_alteration& change) {
  if (change.retention && change.retention->count() > 0)
    std::fputs("cafmq: with a retention per topic, brokers copy unexpired messages out of the "
               "segments that they delete. Apache RocketMQ and CafMQ 1.0 cannot read those, so a "
               "return to either would lose them.\n",
               stderr);
}

broker_choice chosen_brokers(const topic_options& options) {
  return {options.cluster, options.broker};
}

json_line config_line(const broker_name& broker, const topic_config& config) {
  json_line line;
  line.text("brokerName", broker.value)
    .text("topic", config.topic.value)
    .number("readQueueNums", config.read_queues)
    .number("writeQueueNums", config.write_queues)
    .text("perm", permission_text(config.perm))
    .text("messageType", name_of(type_of(config)))
    .flag("order", config.order)
    .flag("compacted", is_compacted(config))
    .text("retention", retention_shown(config));
  add_size_limit(line, size_limit_of(config));
  add_window(line, config);
  return line;
}

void warn_unless_routed(bool routed) {
  if (!routed) std::fprintf(stderr, "cafmq: the name server does not show the change yet\n");
}

/// Fails if a broker with the topic has no master.
exit_code end_of_change(admin& cluster, const topic_options& options, const std::string& advice) {
  const auto absent = absent_with_topic(cluster, options.topic, chosen_brokers(options));
  return end_with(absent, ("its topic " + options.topic + " is unchanged; " + advice).c_str());
}

/// Whether a changed limit finds more bytes on a broker than it keeps.
bool expires_by_size(admin& cluster, const topic_options& options, const topic_alteration& change) {
  if (!change.size_limit_bytes && !change.expires_at_size_limit) return false;
  const auto described = value_or_fail(cluster.describe_topic({options.topic}));
  return std::ranges::any_of(described.usage, [&](const auto& one) {
    const auto& [broker, usage] = one;
    const auto limit = change.size_limit_bytes.value_or(usage.limit_bytes);
    const bool is_stricter = !usage.expires_oldest || limit < usage.limit_bytes;
    return (options.broker.empty() || options.broker == broker.value) && limit > 0 && is_stricter
           && change.expires_at_size_limit.value_or(usage.expires_oldest)
           && (usage.bytes < 0 || usage.bytes - usage.pending_bytes > limit);
  });
}

void confirm_update(admin& cluster, const topic_options& options) {
  const auto change = wanted_change(options);
  const auto confirm = [&](std::int32_t first_queue, std::optional<std::chrono::seconds> age,
                           const char* fate) {
    confirm_loss(cluster.unread({{options.topic}, chosen_brokers(options), first_queue, age}), fate,
                 options.yes);
  };
  if (change.perm && (*change.perm & permission::read) == 0) confirm(0, {}, "will be unreadable");
  if (change.read_queues && options.drop_unread)
    confirm(*change.read_queues, {}, "will be removed with their queues");
  if (expires_by_size(cluster, options, change))
    confirm(0, {}, "can expire, because the topic is above that limit");
  if (change.retention)
    confirm_expiry(cluster, {{options.topic}, chosen_brokers(options), 0, change.retention},
                   "will expire", options.yes);
}

// -- create --------------------------------------------------------------------------------------

const char* word_for(topic_outcome outcome) {
  switch (outcome) {
    case topic_outcome::created: return "created";
    case topic_outcome::was_there: return "unchanged";
    case topic_outcome::differs: return "differs";
    case topic_outcome::failed: break;
  }
  return "failed";
}

std::string text_of(const ensured_topic::on_broker& part) {
  switch (part.outcome) {
    case topic_outcome::created: return "created";
    case topic_outcome::was_there: return "already exists";
    case topic_outcome::differs: return "exists with different settings";
    case topic_outcome::failed: break;
  }
  return part.missing_ms ? "broker " + missing_text(*part.missing_ms) : part.problem;
}

/// The options that say a topic's shape, as they were typed.
std::string shape_text(const topic_options& options) {
  std::string text;
  if (options.queues > 0) text += " --queues " + std::to_string(options.queues);
  if (options.read_queues > 0) text += " --read-queues " + std::to_string(options.read_queues);
  if (options.write_queues > 0) text += " --write-queues " + std::to_string(options.write_queues);
  if (!options.permission.empty()) text += " --perm " + options.permission;
  if (!options.type.empty()) text += " --type " + options.type;
  if (!options.retention.empty()) text += " --retention " + options.retention;
  if (!options.size_limit.empty()) text += " --size-limit " + options.size_limit;
  if (!options.at_limit.empty()) text += " --at-limit " + options.at_limit;
  if (!options.deduplicate.empty()) text += " --deduplicate " + options.deduplicate;
  return text + (options.order ? " --order" : "");
}

/// What the user can do about brokers that do not have the topic as it was wanted.
std::string advice_for(const ensured_topic& ensured, const topic_options& options) {
  const auto any = [&](topic_outcome outcome) {
    return std::ranges::any_of(
      ensured.brokers, [&](const auto& broker) { return broker.second.outcome == outcome; });
  };
  std::string advice;
  if (any(topic_outcome::differs) && options.compacted)
    advice += "Compaction and the queues of a compacted topic are fixed at its creation.\n";
  else if (any(topic_outcome::differs))
    advice +=
      "To change it there: cafmq topic update " + options.topic + shape_text(options) + "\n";
  if (any(topic_outcome::failed))
    advice +=
      "When that is solved, repeat this command; it changes nothing where the topic exists.\n";
  return advice;
}

result<ensured_topic> ensure_as_wanted(const topic_options& options) {
  const auto change = wanted_change(options);
  if (!options.compacted)
    return open_admin(options).ensure_topic({options.topic}, change, chosen_brokers(options));
  const client shared{client_settings(options).client, spoken_log()};
  return compacted_topic{shared, {options.topic}}.create(change, chosen_brokers(options));
}

exit_code create_topic(const topic_options& options) {
  warn_of_retention(wanted_change(options));
  const auto ensured = value_or_fail(ensure_as_wanted(options));
  warn_unless_routed(ensured.routed);
  text_table table{{"broker", "read queues", "write queues", "permission", "messages", "result"}};
  for (const auto& [broker, part] : ensured.brokers) {
    const auto& config = part.config;
    const bool failed = part.outcome == topic_outcome::failed;
    if (options.json) {
      auto line = failed ? json_line{}.text("brokerName", broker.value).text("topic", options.topic)
                         : config_line(broker, config);
      line.text("outcome", word_for(part.outcome));
      if (failed) line.text("problem", part.problem);
      print(line.str() + "\n");
    }
    if (failed)
      table.add({broker.value, "", "", "", "", text_of(part)});
    else
      table.add({broker.value, std::to_string(config.read_queues),
                 std::to_string(config.write_queues), permission_text(config.perm),
                 taken_messages(config), text_of(part)});
  }
  if (!options.json) print(table.render() + advice_for(ensured, options));
  return ensured.is_complete() ? exit_code::ok : exit_code::failed;
}

// -- update, delete ------------------------------------------------------------------------------

std::string update_advice(const topic_options& options) {
  if (!options.broker.empty()) return "update it again when the broker is back";
  const auto change = wanted_change(options);
  return std::string{"it takes the change from the other brokers when it is back"}
         + (change.read_queues || change.write_queues
              ? ", except that fewer queues need this command again"
              : "");
}

exit_code update_existing(const topic_options& options) {
  warn_of_retention(wanted_change(options));
  stop_signal stop;
  auto cluster = open_admin(options);
  confirm_update(cluster, options);
  const auto changed = update_until_complete(stop, [&, change = wanted_change(options)] {
    return value_or_fail(
      cluster.update_topic({options.topic}, change, chosen_brokers(options),
                           options.drop_unread ? unread_policy::give_up : unread_policy::keep));
  });
  warn_unless_routed(changed.routed);
  text_table table{{"broker", "topic", "read queues", "write queues", "permission", "messages",
                    "retention", "size limit", "deduplication"}};
  for (const auto& [broker, config] : changed.brokers) {
    if (options.json) print(config_line(broker, config).str() + "\n");
    table.add({broker.value, config.topic.value, std::to_string(config.read_queues),
               std::to_string(config.write_queues), permission_text(config.perm),
               taken_messages(config), retention_shown(config), size_limit_shown(config),
               window_shown(config)});
  }
  if (!options.json) print("updated\n" + table.render());
  return end_of_change(cluster, options, update_advice(options));
}

/// Delayed messages and undecided transactions are in no queue of their topic yet.
void confirm_pending_loss(admin& cluster, const topic_options& options) {
  constexpr std::size_t listed_max = 100, requests_max = 20;
  constexpr std::int32_t transactions_max = 1'000;
  const topic_name topic{options.topic};
  const auto described = cluster.describe_topic(topic);
  if (!described) return;
  std::set<std::string> brokers;
  for (const auto& [broker, usage] : described->usage)
    if ((options.broker.empty() || options.broker == broker.value)
        && (usage.bytes < 0 || usage.pending_bytes > 0))
      brokers.insert(broker.value);
  if (brokers.empty()) return;
  std::int64_t count = 0;
  const auto delayed = cluster.scheduled_messages(
    {.topic = topic, .count_max = listed_max, .requests_max = requests_max});
  bool is_exact = delayed && !delayed->has_more && !delayed->is_partial;
  if (delayed)
    for (const auto& one : delayed->messages)
      count += brokers.contains(std::string{one.message.broker()}) ? 1 : 0;
  for (const auto& undecided : {cluster.open_transactions(transactions_max),
                                cluster.parked_transactions(transactions_max)}) {
    is_exact &= undecided && undecided->open == std::ssize(undecided->transactions);
    if (!undecided) continue;
    for (const auto& one : undecided->transactions)
      count += one.facts.queue.topic == topic && brokers.contains(one.broker.value) ? 1 : 0;
  }
  if (count == 0 && is_exact) return;
  confirm_loss((count == 0 ? "any" : (is_exact ? "" : "at least ") + grouped(count))
                 + " delayed or undecided transactional messages will be deleted",
               options.yes);
}

exit_code remove_topic(const topic_options& options) {
  auto cluster = open_admin(options);
  value_or_fail(cluster.brokers());
  const auto unread = cluster.unread({{options.topic}, chosen_brokers(options)});
  // What has refused the count usually refuses the deletion, too.
  const bool warns_afterwards = !unread && !asks_before_loss(options.yes);
  if (!warns_afterwards) confirm_loss(unread, "will be deleted", options.yes);
  confirm_pending_loss(cluster, options);
  if (options.broker.empty())
    for (const auto& one : absent_with_topic(cluster, options.topic, chosen_brokers(options)))
      confirm_loss("any unread messages on broker " + one.broker.value
                     + " will be deleted when it is back, and they cannot be counted",
                   options.yes);
  const auto deleted =
    value_or_fail(cluster.delete_topic({options.topic}, chosen_brokers(options)));
  if (warns_afterwards) confirm_loss(unread, "were deleted", true);
  warn_unless_routed(deleted.routed);
  for (const auto& [broker, config] : deleted.brokers)
    if (options.json)
      print(json_line{}.text("brokerName", broker.value).text("topic", options.topic).str() + "\n");
    else
      print("deleted " + options.topic + " on " + broker.value + "\n");
  return end_of_change(cluster, options, "it deletes the topic when it is back");
}

// -- list, show ----------------------------------------------------------------------------------

std::string list_line(const topic_name& topic, const queue_route& queues,
                      const std::int64_t* missing_ms) {
  json_line line;
  line.text("topic", topic.value)
    .text("brokerName", queues.broker.value)
    .number("readQueueNums", queues.read_queues)
    .number("writeQueueNums", queues.write_queues)
    .text("perm", permission_text(queues.perm));
  if (missing_ms != nullptr) line.number("missingMs", *missing_ms);
  return line.str() + "\n";
}

/// Why there are no topics to list.
exit_code explain_empty_list(const topic_options& options, admin& cluster) {
  if (!options.pattern.empty())
    throw command_failed(exit_code::not_found, "no topic matches '" + options.pattern + "'");
  if (value_or_fail(cluster.brokers()).empty())
    throw command_failed(exit_code::failed, "no broker is registered; start one");
  if (!options.json) print("no topics yet; cafmq topic create creates one\n");
  return exit_code::ok;
}

exit_code show_topics(const topic_options& options) {
  auto cluster = open_admin(options);
  const auto topics = value_or_fail(cluster.topic_summaries(options.pattern, options.all));
  if (topics.empty()) return explain_empty_list(options, cluster);
  std::map<broker_name, std::int64_t> missing;
  for (const auto& broker : value_or_fail(cluster.missing_brokers()))
    missing.emplace(broker.broker, broker.missing_ms);
  text_table table{{"topic", "broker", "read queues", "write queues", "permission", "state"}};
  std::string lines; // JSON; with one write, since there may be thousands
  const auto add = [&](const topic_name& topic, const queue_route& queues,
                       const std::int64_t* missing_ms) {
    if (options.json) lines += list_line(topic, queues, missing_ms);
    table.add({topic.value, queues.broker.value, std::to_string(queues.read_queues),
               std::to_string(queues.write_queues), permission_text(queues.perm),
               missing_ms != nullptr ? missing_text(*missing_ms) : "serving"});
  };
  for (const auto& topic : topics) {
    for (const auto& queues : topic.queues)
      add(topic.topic, queues, nullptr);
    for (const auto& queues : topic.missing)
      add(topic.topic, queues, &missing[queues.broker]);
  }
  print(options.json ? lines : table.render());
  return exit_code::ok;
}

void add_unreachable(const topic_options& options, const unreachable_queues& part,
                     text_table& table) {
  const auto count = std::max(part.queues.read_queues, part.queues.write_queues);
  if (options.json) {
    json_line line;
    line.text("topic", options.topic)
      .text("brokerName", part.queues.broker.value)
      .number("queues", count)
      .text("problem", part.problem);
    if (part.missing_ms) line.number("missingMs", *part.missing_ms);
    print(line.str() + "\n");
  }
  const auto queues =
    count > 1 ? "0-" + std::to_string(count - 1) : std::string{count == 1 ? "0" : "?"};
  table.add({part.queues.broker.value, queues, "", "", "", "",
             "not reachable: "
               + (part.missing_ms ? "broker " + missing_text(*part.missing_ms) : part.problem)});
}

std::string usage_text(const broker_name& broker, const topic_usage& usage) {
  auto text = "size on " + broker.value + ": "
              + (usage.bytes < 0 ? "still being counted" : readable_bytes(usage.bytes))
              + (usage.has_tier ? " without the tier" : "");
  if (usage.bytes >= 0 && usage.pending_bytes > 0)
    text += " (" + readable_bytes(usage.pending_bytes)
            + " in delayed messages, transactions, retries and dead letters)";
  if (usage.limit_bytes == 0) return text + "; no limit\n";
  if (usage.unconsumed_bytes >= 0)
    text += ", of which " + readable_bytes(usage.unconsumed_bytes) + " is not consumed"
            + (usage.has_tier ? " or uploaded" : "");
  return text + "; at the limit of " + readable_bytes(usage.limit_bytes)
         + (usage.expires_oldest ? ", the oldest messages expire\n" : ", sends are refused\n");
}

/// Each queue's line has them, for the whole topic on that broker.
json_line& add_usage(json_line& line, const topic_usage& usage) {
  if (usage.bytes >= 0) line.number("topicBytes", usage.bytes);
  if (usage.unconsumed_bytes >= 0) line.number("unconsumedBytes", usage.unconsumed_bytes);
  if (usage.bytes >= 0) line.number("pendingBytes", usage.pending_bytes);
  add_size_limit(line, {usage.limit_bytes, usage.expires_oldest});
  return line;
}

std::string windows_text(const std::string& topic,
                         const std::map<broker_name, topic_config>& settings) {
  std::set<std::chrono::seconds> windows;
  std::string text;
  for (const auto& [broker, config] : settings) {
    windows.insert(deduplication_window_of(config));
    text += "deduplication window on " + broker.value + ": " + window_shown(config) + "\n";
  }
  if (windows.empty() || windows.rbegin()->count() == 0) return {};
  if (windows.size() == 1) return text;
  return text + "the windows differ, so repeats can be stored; run cafmq topic update " + topic
         + " --deduplicate " + deduplication_window_text(*windows.rbegin()) + "\n";
}

exit_code show_topic(const topic_options& options) {
  text_table table{
    {"broker", "queue", "min offset", "max offset", "messages", "last stored", "state"}};
  auto cluster = open_admin(options);
  const auto topic = value_or_fail(cluster.describe_topic({options.topic}));
  std::map<broker_name, topic_config> settings;
  if (auto found = cluster.topic_settings({options.topic})) settings = std::move(*found);
  std::set<broker_name> compacted;
  for (const auto& [broker, config] : settings)
    if (is_compacted(config)) compacted.insert(broker);
  for (const auto& [queue, bounds, perm] : topic.queues) {
    json_line line;
    line.text("topic", queue.topic.value)
      .text("brokerName", queue.broker.value)
      .number("queueId", queue.id.value)
      .number("minOffset", bounds.min.value)
      .number("maxOffset", bounds.max.value)
      .number("minTimestamp", bounds.min_timestamp)
      .number("maxTimestamp", bounds.max_timestamp)
      .text("perm", permission_text(perm))
      .flag("compacted", compacted.contains(queue.broker));
    if (settings.contains(queue.broker)) add_window(line, settings.at(queue.broker));
    if (options.json) print(add_usage(line, topic.usage.at(queue.broker)).str() + "\n");
    table.add(
      {queue.broker.value, std::to_string(queue.id.value), grouped(bounds.min.value),
       grouped(bounds.max.value),
       (compacted.contains(queue.broker) ? "at most " : "") + grouped(bounds.max - bounds.min),
       readable_time(bounds.max_timestamp),
       compacted.contains(queue.broker) ? "serving, compacted" : "serving"});
  }
  for (const auto& part : topic.unreachable)
    add_unreachable(options, part, table);
  auto text = table.render();
  for (const auto& [broker, usage] : topic.usage)
    text += usage_text(broker, usage);
  if (!options.json) print(text + windows_text(options.topic, settings));
  return topic.unreachable.empty() ? exit_code::ok : exit_code::failed;
}

using topic_options_ptr = std::shared_ptr<topic_options>;

CLI::App* add(CLI::App& topic, const char* name, const char* about,
              const topic_options_ptr& options, action& chosen,
              exit_code (*run)(const topic_options&)) {
  auto* command = topic.add_subcommand(name, about);
  if (run == show_topics)
    command->add_option("PATTERN", options->pattern,
                        "Only topics that match this pattern: * matches any text, ? one character");
  else
    command->add_option("TOPIC", options->topic, "The topic")->required();
  add_client_options(*command, *options);
  command->callback([&chosen, options, run] { chosen = [options, run] { return run(*options); }; });
  return command;
}

/// An empty value, as from an unset shell variable, would count as an option that was not given.
CLI::Option* add_text(CLI::App& command, const char* name, std::string& value, const char* about) {
  return command.add_option(name, value, about)->check([](const std::string& given) {
    return std::string{given.empty() ? "it is empty" : ""};
  });
}

void add_place(CLI::App& command, topic_options& options) {
  add_text(command, "-c,--cluster", options.cluster, "Only on brokers of this cluster");
  add_text(command, "-b,--broker", options.broker, "Only on this broker");
}

void add_shape(CLI::App& command, topic_options& options) {
  constexpr int queues_max = 65'536;
  const CLI::Range count{1, queues_max};
  command.add_option("--queues", options.queues, "Queues on each broker; a new topic has 4")
    ->check(count);
  command.add_option("--read-queues", options.read_queues, "Number of read queues")->check(count);
  command.add_option("--write-queues", options.write_queues, "Number of write queues")
    ->check(count);
  add_text(command, "--perm", options.permission, "r, w or rw: what clients may do");
  add_text(
    command, "--type", options.type,
    "Only messages of this type: normal, fifo, delay, transaction, priority, lite; mixed: all");
  add_text(command, "--retention", options.retention,
           "How long its messages are kept, such as 12h or 90d; default: as the broker's "
           "fileReservedTime, or with a tier its tieredStoreFileReservedTime")
    ->type_name("TIME");
  add_text(command, "--size-limit", options.size_limit,
           "How much it may store on each broker, such as 500M or 10G; none: no limit. "
           "Consumed messages expire early to stay below it")
    ->type_name("SIZE");
  add_text(command, "--at-limit", options.at_limit,
           "When unconsumed messages fill the size limit: refuse sends, which is the default, "
           "or expire the oldest messages unread")
    ->check(CLI::IsMember({"refuse", "expire"}));
  add_text(command, "--deduplicate", options.deduplicate,
           "For this long, such as 10m or 1h, store only one message with the same property "
           "DEDUP_KEY, or else with the same id; at most 72h; none: store all")
    ->type_name("TIME");
  command.add_flag("--order", options.order, "Mark it as an order topic");
}

} // namespace

void add_topic_commands(CLI::App& app, action& chosen) {
  auto* topic = app.add_subcommand("topic", "Create, update, delete and inspect topics");
  topic->require_subcommand(1);
  auto options = std::make_shared<topic_options>();
  auto* create =
    add(*topic, "create", "Create a topic on every master", options, chosen, create_topic);
  create->add_flag("--compacted", options->compacted,
                   "Keep the newest message of each key beyond the retention; on one broker, with "
                   "one queue by default");
  create->footer(
    "The command can be repeated: an existing topic is not changed. Exits with 1 unless all "
    "masters have it as specified.\n"
    "Masters that join the cluster later get the topic, too, unless it was created with --broker.");
  auto* update = add(*topic, "update",
                     "Change queue counts, permission, retention, size limit or deduplication; "
                     "other settings are kept",
                     options, chosen, update_existing);
  update->add_flag("--drop-unread", options->drop_unread,
                   "Remove queues at once, including unconsumed messages");
  update->footer("With fewer queues, the removed ones accept no more messages, and the command "
                 "waits until every group has consumed them.\n"
                 "It can be interrupted and repeated at any time.\n"
                 "Exits with 3 if no group is consuming them.");
  auto* remove =
    add(*topic, "delete", "Delete a topic with all its messages", options, chosen, remove_topic);
  for (auto* command : {create, update, remove})
    add_place(*command, *options);
  for (auto* command : {update, remove})
    add_yes_flag(*command, options->yes);
  for (auto* command : {create, update})
    add_shape(*command, *options);
  add(*topic, "list", "List all topics with their queues", options, chosen, show_topics)
    ->add_flag("--all", options->all, "Include system topics");
  add(*topic, "show", "Show the queues of a topic with their offsets, and its size", options,
      chosen, show_topic)
    ->footer("Exits with 1 if a broker of the topic is missing or does not respond.");
}

} // namespace cafmq::program
