#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <sstream>

#include "actors/rules/subscription_expression.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/retry_origin.hpp"
#include "messages/errors.hpp"
#include "messages/filter/property_filter.hpp"
#include "messages/names.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/reports/message_story.hpp"
#include "runtime/admin/topic_browsing.hpp"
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
    .text("from",
          has_trusted_origin(message.queue_topic()) ? message.property(property::retry_topic) : "")
    .str();
}

page_refused unreadable_message() {
  return {status::forbidden,
          "the user lacks the SUB or GET permission on the topic of this message"};
}

/// The fields "tags" and "filter" select as in `cafmq consume`, and "text" is a part of the body.
class page_filter {
public:
  explicit page_filter(const page_request& request)
      : tags_(parsed(subscription_expression::parse(request.field_or("tags", "")))),
        text_(request.field_or("text", "")) {
    if (const auto sql = request.field_or("filter", ""); !sql.empty())
      condition_ = parsed(property_filter::parse(sql));
  }

  static bool is_in(const page_request& request) {
    return std::ranges::any_of(std::array{"tags", "filter", "text"}, [&](const char* name) {
      return !request.field_or(name, "").empty();
    });
  }

  bool accepts(const received_message& message) const {
    return tags_.accepts(message.tags()) && (!condition_ || condition_->accepts(block_of(message)))
           && (text_.empty() || message.body().find(text_) != std::string_view::npos);
  }

private:
  template <class T>
  static T parsed(caf::expected<T> outcome) {
    if (!outcome) throw page_refused(status::bad_request, sentence(outcome.error()));
    return std::move(*outcome);
  }

  static std::string block_of(const received_message& message) {
    std::string block;
    for (const auto& [name, value] : message.properties())
      append_property(block, name, value);
    return block;
  }

  subscription_expression tags_;
  std::optional<property_filter> condition_;
  std::string text_;
};

std::string list_of(const page_request& request, const std::vector<received_message>& messages,
                    const std::vector<std::string>& missing = {}) {
  if (!messages.empty() && std::ranges::none_of(messages, request.may_read))
    throw unreadable_message();
  const page_filter filter{request};
  std::vector<std::string> rows;
  for (const auto& message : messages)
    if (request.may_read(message) && filter.accepts(message)) rows.push_back(listed(message));
  json_line line;
  if (!missing.empty()) line.texts("missing", missing);
  return line.raw("messages", json_array(rows)).str();
}

/// Why a search of all masters is incomplete.
std::vector<std::string> missing_masters(admin& cluster) {
  std::vector<std::string> problems;
  if (const auto absent = cluster.absent_masters({}))
    for (const auto& one : *absent)
      problems.push_back(one.problem);
  return problems;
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

std::string text_of_place(const topic_place& place) {
  return std::to_string(place.stored) + " " + std::to_string(place.queue) + " "
         + std::to_string(place.offset) + " " + place.broker;
}

topic_place place_in_text(const std::string& text) {
  topic_place place;
  std::istringstream words{text};
  words >> place.stored >> place.queue >> place.offset;
  if (!std::getline(words.ignore(), place.broker) || place.stored < 0)
    throw page_refused(status::bad_request,
                       "before is \"" + text + "\", but must be the field next of an earlier page");
  return place;
}

/// The newest matches. "next" is the "before" of the page with older ones.
std::string matches_of(page_ground& ground, const page_request& request, const topic_name& topic,
                       wall_time_ms begin, wall_time_ms end) {
  const page_filter filter{request};
  bool has_readable = false;
  browse_query query{topic,
                     [&](const received_message& message) -> std::optional<std::string> {
                       if (!request.may_read(message)) return std::nullopt;
                       has_readable = true;
                       if (!filter.accepts(message)) return std::nullopt;
                       return listed(message);
                     },
                     begin};
  if (end != INT64_MAX) query.before.stored = std::max<wall_time_ms>(end + 1, 0);
  if (const auto before = request.field_or("before", ""); !before.empty())
    query.before = std::min(query.before, place_in_text(before));
  query.broker = request.field_or("broker", "");
  if (request.fields.contains("queue"))
    query.queue = static_cast<std::int32_t>(request.number_or("queue", 0));
  query.first_offset = request.number_or("offset", 0);
  query.count_max = found_max;
  const auto found = value_of(browse_topic(ground.watch.link(), query));
  if (found.examined > 0 && !has_readable) throw unreadable_message();
  std::vector<std::string> unreachable;
  unreachable.reserve(found.unreachable.size());
  for (const auto& one : found.unreachable)
    unreachable.push_back(one.queues.broker.value);
  json_line line;
  if (found.next)
    line.text("next", text_of_place(*found.next)).number("reached", found.next->stored);
  return line.raw("messages", json_array(found.selected))
    .number("examined", found.examined)
    .texts("unreachable", unreachable)
    .str();
}

/// By id, by key, by a filter, by place, or by time; without any of these the newest of the topic.
std::string find_messages(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  const topic_name topic{request.field_or("topic", "")};
  if (const auto id = request.field_or("id", ""); !id.empty())
    return list_of(request, {value_of(cluster.view_message(id, topic))});
  const topic_name within{request.field("topic")};
  const auto begin = time_in(request, "begin", 0), end = time_in(request, "end", INT64_MAX);
  if (const auto key = request.field_or("key", ""); !key.empty())
    return list_of(request, value_of(cluster.query_messages(within, key, found_max, begin, end)),
                   missing_masters(cluster));
  if (page_filter::is_in(request)) return matches_of(ground, request, within, begin, end);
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
      request, value_of(cluster.messages_between(within, begin, end, found_max, found_bytes_max)),
      missing_masters(cluster));
  return newest_of(cluster, request, within);
}

std::string show_message(page_ground& ground, const page_request& request) {
  const auto life =
    value_of(ground.watch.cluster().life_of(request.field("id"), {request.field_or("topic", "")}));
  if (!request.may_read(life.message)) throw unreadable_message();
  std::vector<std::string> moments, groups;
  for (const auto& one : moments_of(life))
    moments.push_back(
      json_line{}.number("at", one.at).text("who", one.who).text("what", one.what).str());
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
