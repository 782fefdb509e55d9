#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <memory>

#include "messages/codec/base64.hpp"
#include "messages/received_message.hpp"
#include "runtime/cli/command.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/message_text.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/format/time_text.hpp"

namespace cafmq::program {

namespace {

struct message_options : client_options {
  std::string id;
  std::string topic;
  std::string key;
  std::string unique_key;
  std::string begin;
  std::string end;
  std::string broker;
  int queue = -1;
  std::int64_t offset = -1;
  int count = 32;
};

constexpr const char* scheduled_gap = "its scheduled messages are not searched";

std::string body_cell(const received_message& message) {
  constexpr std::size_t body_columns = 40;
  return shortened(is_utf8(message.body()) ? message.body() : "(bytes)", body_columns);
}

/// It has all fields of `message_line`, because `message find` prints both kinds. The queue is the
/// one that the message will enter, where it has no offset yet.
std::string scheduled_line(const received_message& message, const topic_name& topic,
                           wall_time_ms due, bool can_be_recalled) {
  json_line properties;
  for (const auto& [name, value] : message.properties())
    properties.text(name, value);
  std::int32_t queue = -1;
  const auto queue_text = message.property("REAL_QID");
  std::from_chars(queue_text.data(), queue_text.data() + queue_text.size(), queue);
  const bool is_text = is_utf8(message.body());
  return json_line{}
    .text("msgId", message.msg_id())
    .text("offsetMsgId", message.offset_msg_id())
    .text("topic", topic.value)
    .text("broker", message.broker())
    .text("keys", message.keys())
    .text("tags", message.tags())
    .number("storeTimestamp", message.store_timestamp())
    .number("due", due)
    .flag("canBeRecalled", can_be_recalled)
    .text(is_text ? "body" : "bodyBase64",
          is_text ? std::string{message.body()} : base64(message.body()))
    .text("brokerName", message.broker())
    .number("queueId", queue)
    .number("queueOffset", -1)
    .raw("properties", properties.str())
    .number("bornTimestamp", message.born_timestamp())
    .text("bornHost", message.born_host())
    .number("reconsumeTimes", message.reconsume_times())
    .str();
}

void print_scheduled(const message_options& options, const scheduled_list& found) {
  text_table table{{"scheduled for", "topic", "broker", "message id", "keys", "tags", "body"}};
  for (const auto& [message, topic, due, can_be_recalled] : found.messages) {
    if (options.json) print(scheduled_line(message, topic, due, can_be_recalled) + "\n");
    table.add({readable_time(due), topic.value, message.broker(), message.msg_id(),
               std::string{message.keys()}, std::string{message.tags()}, body_cell(message)});
  }
  if (!options.json) print(table.render());
  if (found.has_more)
    std::fputs("cafmq: more messages are scheduled; raise --count to see them\n", stderr);
}

exit_code print_found(const message_options& options, const std::vector<received_message>& found,
                      const std::string& wanted) {
  if (found.empty()) throw command_failed(exit_code::not_found, "nothing found: " + wanted);
  text_table table{{"broker", "queue", "offset", "message id", "keys", "tags", "stored", "body"}};
  for (const auto& message : found) {
    if (options.json) print(message_line(message) + "\n");
    table.add({message.broker(), std::to_string(message.queue_id()),
               std::to_string(message.queue_offset()), message.msg_id(),
               std::string{message.keys()}, std::string{message.tags()},
               readable_time(message.store_timestamp()), body_cell(message)});
  }
  if (!options.json) print(table.render());
  return exit_code::ok;
}

wall_time_ms time_or(const std::string& text, wall_time_ms otherwise, const char* option) {
  if (text.empty()) return otherwise;
  if (const auto time = parse_time(text)) return *time;
  throw command_failed(
    exit_code::wrong_use,
    std::string{option} + ": '" + text
      + "' is not a time; write milliseconds since 1970, 2026-11-25T15:04:05, or "
        "yyyyMMddHHmmss");
}

exit_code show_message(const message_options& options) {
  const auto found = value_or_fail(open_admin(options).view_message(options.id, {options.topic}));
  if (options.json)
    print(message_line(found) + "\n");
  else
    print(message_text(found));
  return exit_code::ok;
}

/// A search leaves out what a broker cannot read. Call it afterwards: it may have found that.
void warn_of_unreadable(admin& cluster) {
  const auto brokers = cluster.brokers();
  if (!brokers) return;
  for (const auto& broker : *brokers) {
    if (broker.id != 0) continue;
    const auto found = cluster.findings(broker);
    const auto has = [&](store_finding::type kind) {
      return found && std::ranges::count(*found, kind, &store_finding::kind) > 0;
    };
    if (has(store_finding::type::tier))
      std::fprintf(stderr,
                   "cafmq: the tier of broker %s has a problem, so older messages may be missing; "
                   "run cafmq doctor\n",
                   broker.name.value.c_str());
    if (has(store_finding::type::damage))
      std::fprintf(stderr,
                   "cafmq: broker %s has corrupt messages, which are not shown; run cafmq doctor\n",
                   broker.name.value.c_str());
  }
}

exit_code find_by_offset(admin& cluster, const message_options& options) {
  const message_queue queue{{options.topic}, {options.broker}, {options.queue}};
  const auto found = value_or_fail(cluster.messages_at(queue, options.offset, options.count));
  warn_of_unreadable(cluster);
  return print_found(options, found,
                     "queue " + std::to_string(options.queue) + " has no message at offset "
                       + std::to_string(options.offset));
}

/// A missing broker may have what is looked for.
void warn_of_missing(admin& cluster, const message_options& options) {
  for (const auto& topic : value_or_fail(cluster.topic_summaries(options.topic, true)))
    for (const auto& queues : topic.missing)
      std::fprintf(stderr,
                   "cafmq: broker %s is missing; its messages of topic %s are not searched\n",
                   queues.broker.value.c_str(), topic.topic.value.c_str());
}

/// A message that is delivered between the two searches is found by both, and shown once.
exit_code find_by_key(admin& cluster, const message_options& options, wall_time_ms begin,
                      wall_time_ms end) {
  const auto& key = options.key.empty() ? options.unique_key : options.key;
  auto listed = cluster.scheduled_messages(
    {.topic = {options.topic}, .key = key, .count_max = static_cast<std::size_t>(options.count)});
  const auto stored =
    value_or_fail(cluster.query_messages({options.topic}, key, options.count, begin, end));
  warn_of_unreadable(cluster);
  if (!listed)
    std::fprintf(stderr, "cafmq: scheduled messages are not searched: %s\n",
                 listed.message().c_str());
  auto waiting = listed ? std::move(*listed) : scheduled_list{};
  end_with(waiting.unreachable, scheduled_gap);
  std::erase_if(waiting.messages, [&](const scheduled_message& one) {
    const auto is_its_delivery = [&](const received_message& other) {
      return other.msg_id() == one.message.msg_id() && other.store_timestamp() >= one.due;
    };
    return one.message.store_timestamp() < begin || one.message.store_timestamp() > end
           || std::ranges::any_of(stored, is_its_delivery);
  });
  if (!stored.empty() || waiting.messages.empty())
    print_found(options, stored, "topic " + options.topic + " has no message with the key " + key);
  if (!waiting.messages.empty()) print_scheduled(options, waiting);
  return exit_code::ok;
}

exit_code find_by_time(admin& cluster, const message_options& options, wall_time_ms begin,
                       wall_time_ms end) {
  const auto found =
    value_or_fail(cluster.messages_between({options.topic}, begin, end, options.count));
  warn_of_unreadable(cluster);
  return print_found(options, found,
                     "topic " + options.topic + " has no message in this time range");
}

exit_code find_messages(const message_options& options) {
  const bool by_key = !options.key.empty() || !options.unique_key.empty();
  const bool by_offset = options.queue >= 0 && options.offset >= 0;
  const bool by_time = !options.begin.empty() || !options.end.empty();
  if (by_offset == (by_key || by_time) || by_offset != (options.queue >= 0 || options.offset >= 0))
    throw command_failed(
      exit_code::wrong_use,
      "specify which messages: --begin TIME, --key KEY, or --queue and --offset");
  const auto begin = time_or(options.begin, 0, "--begin");
  const auto end = time_or(options.end, INT64_MAX, "--end");
  auto cluster = open_admin(options);
  try {
    if (by_offset) return find_by_offset(cluster, options);
    warn_of_missing(cluster, options);
    return (by_key ? find_by_key : find_by_time)(cluster, options, begin, end);
  } catch (const command_failed& failed) {
    if (failed.code != exit_code::not_found) throw;
    const auto absent =
      absent_with_topic(cluster, options.topic, {.broker = by_offset ? options.broker : ""});
    if (absent.empty()) throw;
    throw command_failed(failed.code, "no reachable broker has such a message; but "
                                        + absent.front().problem
                                        + ", so try again when it is back");
  }
}

/// Throws command_failed if all masters have responded, and have none.
scheduled_list scheduled_or_fail(admin& cluster, const message_options& options,
                                 std::size_t count_max) {
  auto found = value_or_fail(cluster.scheduled_messages({{options.topic},
                                                         options.key,
                                                         time_or(options.begin, 0, "--begin"),
                                                         time_or(options.end, INT64_MAX, "--end"),
                                                         count_max}));
  if (found.messages.empty() && found.unreachable.empty())
    throw command_failed(exit_code::not_found, "nothing found: no such message is scheduled");
  return found;
}

exit_code show_scheduled(const message_options& options) {
  auto cluster = open_admin(options);
  const auto found = scheduled_or_fail(cluster, options, static_cast<std::size_t>(options.count));
  print_scheduled(options, found);
  return end_with(found.unreachable, scheduled_gap);
}

void print_recalled(const message_options& options, const std::string& id,
                    const message_recalled& recalled) {
  if (options.json)
    print(json_line{}
            .text("msgId", id)
            .text("topic", recalled.topic.value)
            .number("due", recalled.due)
            .str()
          + "\n");
  else
    print("message " + printable_line(id) + " is recalled; it would have been delivered to topic "
          + recalled.topic.value + " at " + readable_time(recalled.due) + "\n");
}

/// One that cannot be recalled does not stop the others.
exit_code recall_by_key(const message_options& options) {
  auto cluster = open_admin(options);
  const auto found = scheduled_or_fail(cluster, options, SIZE_MAX);
  auto outcome = end_with(found.unreachable, scheduled_gap);
  for (const auto& one : found.messages) {
    if (const auto recalled = cluster.recall_scheduled(one)) {
      print_recalled(options, one.message.msg_id(), *recalled);
    } else {
      std::fprintf(stderr, "cafmq: %s\n", printable_line(recalled.message()).c_str());
      outcome = exit_code::failed;
    }
  }
  return outcome;
}

exit_code recall(const message_options& options) {
  if (options.id.empty() == options.key.empty() || options.key.empty() != options.topic.empty())
    throw command_failed(exit_code::wrong_use,
                         "specify which messages: an ID, or --topic and --key");
  if (options.id.empty()) return recall_by_key(options);
  print_recalled(options, options.id,
                 value_or_fail(open_admin(options).recall_message(options.id)));
  return exit_code::ok;
}

void add_scheduled_commands(CLI::App& message, action& chosen,
                            const std::shared_ptr<message_options>& options) {
  auto* list = message.add_subcommand("scheduled", "List messages that wait for their time");
  list->add_option("TOPIC", options->topic, "Their topic; default: all, without retries");
  list->add_option("--key", options->key, "A key of the message, or its id");
  list->add_option("--begin", options->begin, "Due at this time or later")->type_name("TIME");
  list->add_option("--end", options->end, "Due at this time or earlier")->type_name("TIME");
  list->add_option("--count", options->count, "Maximum number of messages to show")
    ->check(above_zero);
  add_client_options(*list, *options);
  list->footer("The next to be delivered come first. TIME is as for message find.\n"
               "Exits with 3 if nothing was found.");
  list->callback([&chosen, options] { chosen = [options] { return show_scheduled(*options); }; });

  auto* cancel = message.add_subcommand("recall", "Cancel the delivery of a scheduled message");
  cancel->add_option("ID", options->id,
                     "The id of a message sent with --delay or --at, from its send result");
  cancel->add_option("--topic", options->topic, "The topic, with --key");
  cancel->add_option("--key", options->key, "Instead of an ID: all messages with this key");
  add_client_options(*cancel, *options);
  cancel->footer("Exits with 3 if no such message is scheduled, and with 1 if one remains.");
  cancel->callback([&chosen, options] { chosen = [options] { return recall(*options); }; });
}

} // namespace

void add_message_commands(CLI::App& app, action& chosen) {
  auto* message = app.add_subcommand("message", "Find, show, trace and recall stored messages");
  message->require_subcommand(1);
  auto options = std::make_shared<message_options>();

  auto* show = message->add_subcommand("show", "Show all fields of one message");
  show
    ->add_option("ID", options->id,
                 "Its offset message id or unique key; that of a repeat finds its first copy")
    ->required();
  show->add_option("--topic", options->topic,
                   "The topic to search for a unique key; default: all topics");
  add_client_options(*show, *options);
  show->footer("Exits with 3 if there is no such message.");
  show->callback([&chosen, options] { chosen = [options] { return show_message(*options); }; });

  add_scheduled_commands(*message, chosen, options);
  add_trace_command(*message, chosen);

  auto* find = message->add_subcommand("find", "Find messages of a topic by time, key or offset");
  find->add_option("TOPIC", options->topic, "The topic")->required();
  find->add_option("--key", options->key, "A key of the message");
  find->add_option("--unique-key", options->unique_key, "Its unique key (msgId)");
  find->add_option("--begin", options->begin, "Stored at this time or later")->type_name("TIME");
  find->add_option("--end", options->end, "Stored at this time or earlier")->type_name("TIME");
  find->add_option("--queue", options->queue, "Queue id, with --offset")->check(zero_or_more);
  find->add_option("--offset", options->offset, "Queue offset of the first message")
    ->check(zero_or_more);
  find->add_option("-b,--broker", options->broker, "Only on this broker, with --queue");
  find->add_option("--count", options->count, "Maximum number of messages to show")
    ->check(above_zero);
  add_client_options(*find, *options);
  find->footer("The oldest messages come first; --begin alone finds the first ones since then.\n"
               "A search by key also finds scheduled messages.\n"
               "TIME is milliseconds since 1970, 2026-11-25T15:04:05[Z], or yyyyMMddHHmmss.\n"
               "Exits with 3 if nothing was found, also if a missing broker may have the message.");
  find->callback([&chosen, options] { chosen = [options] { return find_messages(*options); }; });
}

} // namespace cafmq::program
