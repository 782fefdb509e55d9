#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include "actors/rules/advised_command.hpp"
#include "messages/compaction.hpp"
#include "messages/deduplication.hpp"
#include "runtime/admin/changes/topic_plans.hpp"
#include "runtime/admin/changes/topic_values.hpp"
#include "runtime/cli/change_command.hpp"
#include "runtime/cli/topic_update.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq::program {

namespace {

struct topic_options : change_options {
  std::string topic;
  std::string pattern;
  broker_choice where;
  typed_topic_settings settings;
  bool compacted = false;
  bool all = false;
  bool drop_unread = false;
};

topic_alteration wanted_change(const topic_options& options) {
  const auto change = parse_topic_settings(options.settings);
  if (!change) throw command_failed(exit_code::wrong_use, "--" + change.message());
  return *change;
}

exit_code create_topic(const topic_options& options) {
  const topic_creation request{
    {options.topic}, wanted_change(options), options.where, options.compacted};
  auto cluster = open_admin(options);
  return run_change(options, [&] { return plan_topic_creation(cluster, request); });
}

exit_code update_existing(const topic_options& options) {
  const topic_update request{{options.topic},
                             wanted_change(options),
                             options.where,
                             options.drop_unread ? unread_policy::give_up : unread_policy::keep};
  removal_progress progress;
  auto cluster = open_admin(options);
  return run_change(options, [&] {
    auto change = plan_topic_update(cluster, request,
                                    [&](const auto& unread) { return progress.wait(unread); });
    change.apply = [&progress, apply = std::move(change.apply)] {
      auto outcome = apply();
      progress.finish();
      return outcome;
    };
    return change;
  });
}

exit_code remove_topic(const topic_options& options) {
  auto cluster = open_admin(options);
  return run_change(options, [&] {
    return plan_topic_deletion(cluster, {{options.topic}, options.where});
  });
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

/// After its restart, a name server knows no topic of a missing broker, not even the one with the
/// broker's name.
std::vector<unreachable_broker> with_unknown_topics(admin& cluster,
                                                    std::vector<unreachable_broker> absent) {
  std::erase_if(absent, [&](const unreachable_broker& one) {
    return !value_or_fail(cluster.topic_summaries(one.broker.value, true)).empty();
  });
  return absent;
}

exit_code show_topics(const topic_options& options) {
  auto cluster = open_admin(options);
  const auto topics = value_or_fail(cluster.topic_summaries(options.pattern, options.all));
  const auto absent = cluster.absent_masters();
  const auto masterless = absent ? *absent : std::vector<unreachable_broker>{};
  const auto unknown = with_unknown_topics(cluster, masterless);
  const auto* const consequence = "its topics are unknown, and are not listed";
  if (topics.empty())
    return unknown.empty() ? explain_empty_list(options, cluster) : end_with(unknown, consequence);
  std::map<broker_name, std::int64_t> missing;
  for (const auto& broker : value_or_fail(cluster.missing_brokers()))
    missing.emplace(broker.broker, broker.missing_ms);
  text_table table{{"topic", "broker", "read queues", "write queues", "permission", "state"}};
  std::string lines; // JSON; with one write, since there may be thousands
  const auto add = [&](const topic_name& topic, const queue_route& queues,
                       const std::int64_t* missing_ms) {
    const bool has_master =
      std::ranges::count(masterless, queues.broker, &unreachable_broker::broker) == 0;
    if (options.json) lines += list_line(topic, queues, missing_ms);
    table.add({topic.value, queues.broker.value, std::to_string(queues.read_queues),
               std::to_string(queues.write_queues), permission_text(queues.perm),
               missing_ms != nullptr ? missing_text(*missing_ms)
               : has_master          ? "serving"
                                     : "no master"});
  };
  for (const auto& topic : topics) {
    for (const auto& queues : topic.queues)
      add(topic.topic, queues, nullptr);
    for (const auto& queues : topic.missing)
      add(topic.topic, queues, &missing[queues.broker]);
  }
  print(options.json ? lines : table.render());
  return end_with(unknown, consequence);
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
  return text + "the windows differ, so repeats can be stored; run "
         + advised_command("topic update", {topic},
                           "--deduplicate " + deduplication_window_text(*windows.rbegin()))
         + "\n";
}

std::string kept_text(const broker_name& broker,
                      const std::map<broker_name, topic_config>& settings) {
  const auto own = settings.find(broker);
  const auto begin = "retention on " + broker.value + ": ";
  if (own == settings.end()) return begin + "unknown; message types: unknown\n";
  return begin + retention_shown(own->second) + "; message types: " + taken_messages(own->second)
         + "\n";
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
    if (const auto own = settings.find(queue.broker); own != settings.end())
      line.number("deduplicationWindowSeconds", deduplication_window_of(own->second).count())
        .text("messageType", name_of(type_of(own->second)))
        .text("retention", retention_shown(own->second));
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
    text.append(usage_text(broker, usage)).append(kept_text(broker, settings));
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
  if (run == show_topics || run == show_topic)
    add_client_options(*command, *options);
  else
    add_change_options(*command, *options);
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
  add_text(command, "-c,--cluster", options.where.cluster, "Only on brokers of this cluster");
  add_text(command, "-b,--broker", options.where.broker, "Only on this broker");
}

void add_shape(CLI::App& command, typed_topic_settings& options) {
  const CLI::Range count{1, typed_queues_max};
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
  for (auto* command : {create, update})
    add_shape(*command, options->settings);
  add(*topic, "list", "List all topics with their queues", options, chosen, show_topics)
    ->add_flag("--all", options->all, "Include system topics");
  add(*topic, "show",
      "Show the queues of a topic with their offsets, and its size, retention and type", options,
      chosen, show_topic)
    ->footer("Exits with 1 if a broker of the topic is missing or does not respond.");
}

} // namespace cafmq::program
