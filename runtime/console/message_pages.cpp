#include <algorithm>
#include <map>

#include "messages/names.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/reports/message_story.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/format/time_text.hpp"

// What the pages show of single messages: found ones, their life, dead letters, transactions.

namespace cafmq::web {

std::string beginning_of(const received_message& message) {
  constexpr std::size_t shown_bytes = 300;
  auto body = message.body().substr(0, shown_bytes);
  while (!body.empty() && !is_utf8(body) && body.size() + 4 > shown_bytes)
    body.remove_suffix(1); // a character may be cut
  return is_utf8(body) ? std::string{body} : std::string{};
}

wall_time_ms time_in(const page_request& request, const std::string& name, wall_time_ms otherwise) {
  const auto text = request.field_or(name, "");
  if (text.empty()) return otherwise;
  if (const auto time = parse_time(text)) return *time;
  throw page_refused(status::bad_request, name + " is \"" + text + "\", but must be a time");
}

namespace {

constexpr int found_max = 100;
constexpr std::size_t found_bytes_max = std::size_t{16} << 20;

std::string listed(const received_message& message) {
  return place_line(message)
    .number("storeTimestamp", message.store_timestamp())
    .number("bodyBytes", static_cast<std::int64_t>(message.body().size()))
    .text("body", beginning_of(message))
    .text("from", message.property(property::retry_topic))
    .str();
}

page_refused unreadable_message() {
  return {status::forbidden,
          "the user lacks the SUB or GET permission on the topic of this message"};
}

std::string list_of(const page_request& request, const std::vector<received_message>& messages) {
  std::vector<std::string> rows;
  for (const auto& message : messages)
    if (request.may_read(message)) rows.push_back(listed(message));
  if (rows.empty() && !messages.empty()) throw unreadable_message();
  return json_line{}.raw("messages", json_array(rows)).str();
}

/// Reads only the queues that can have one of the newest messages, and keeps no bodies.
std::string newest_of(admin& cluster, const page_request& request, const topic_name& topic) {
  constexpr std::int64_t of_each = 20;
  auto queues = value_of(cluster.describe_topic(topic)).queues;
  std::ranges::stable_sort(queues, std::greater{},
                           [](const auto& one) { return one.bounds.max_timestamp; });
  queues.resize(std::min<std::size_t>(queues.size(), found_max));
  std::multimap<wall_time_ms, std::string, std::greater<>> newest;
  bool has_unreadable = false;
  for (const auto& one : queues) {
    const auto from = std::max(one.bounds.min.value, one.bounds.max.value - of_each);
    if (from == one.bounds.max.value) continue;
    for (const auto& message : value_of(cluster.messages_at(one.queue, from, of_each)))
      if (request.may_read(message))
        newest.emplace(message.store_timestamp(), listed(message));
      else
        has_unreadable = true;
  }
  if (newest.empty() && has_unreadable) throw unreadable_message();
  std::vector<std::string> rows;
  for (auto one = newest.begin(); one != newest.end() && std::ssize(rows) < found_max; ++one)
    rows.push_back(std::move(one->second));
  return json_line{}.raw("messages", json_array(rows)).str();
}

/// By id, by key, by place, or by time; without any of these the newest of the topic.
std::string find_messages(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  const topic_name topic{request.field_or("topic", "")};
  if (const auto id = request.field_or("id", ""); !id.empty())
    return list_of(request, {value_of(cluster.view_message(id, topic))});
  const topic_name within{request.field("topic")};
  const auto begin = time_in(request, "begin", 0), end = time_in(request, "end", INT64_MAX);
  if (const auto key = request.field_or("key", ""); !key.empty())
    return list_of(request, value_of(cluster.query_messages(within, key, found_max, begin, end)));
  const auto count =
    static_cast<int>(std::clamp<std::int64_t>(request.number_or("count", found_max), 1, found_max));
  if (request.fields.contains("queue"))
    return list_of(request, value_of(cluster.messages_at(
                              {within,
                               {request.field_or("broker", "")},
                               {static_cast<std::int32_t>(request.number_or("queue", 0))}},
                              request.number_or("offset", 0), count)));
  if (begin != 0 || end != INT64_MAX)
    return list_of(
      request, value_of(cluster.messages_between(within, begin, end, found_max, found_bytes_max)));
  return newest_of(cluster, request, within);
}

std::string show_message(page_ground& ground, const page_request& request) {
  const auto life =
    value_of(ground.watch.cluster().life_of(request.field("id"), {request.field_or("topic", "")}));
  if (!request.may_read(life.message)) throw unreadable_message();
  std::vector<std::string> moments, groups;
  for (const auto& [at, who, what] : moments_of(life))
    moments.push_back(json_line{}.number("at", at).text("who", who).text("what", what).str());
  for (const auto& mark : life.groups)
    groups.push_back(json_line{}
                       .text("group", mark.group.value)
                       .text("state", name_of(mark.state))
                       .text("what", text_of(mark))
                       .str());
  return json_line{}
    .raw("message", message_line(life.message))
    .raw("moments", json_array(moments))
    .raw("groups", json_array(groups))
    .str();
}

std::string show_dead_letters(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  if (const auto group = request.field_or("group", ""); !group.empty())
    return list_of(request, value_of(cluster.dead_letters({group}, found_max,
                                                          request.field_or("resent", "") == "true",
                                                          found_bytes_max)));
  std::vector<std::string> rows;
  const auto found = value_of(cluster.dead_letter_counts());
  for (const auto& count : found.groups)
    rows.push_back(json_of(count));
  return json_line{}
    .raw("groups", json_array(rows))
    .raw("unreachable", json_of(found.unreachable))
    .str();
}

} // namespace

std::vector<page> message_pages() {
  return {
    {"messages", find_messages}, {"message", show_message}, {"dead-letters", show_dead_letters}};
}

} // namespace cafmq::web
