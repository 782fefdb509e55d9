#include <algorithm>

#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/reports/message_story.hpp"
#include "runtime/console/list_pages.hpp"

// What the pages show of single messages: found ones, their life, dead letters, transactions.

namespace cafmq::web {

namespace {

constexpr int found_max = 100;
constexpr std::size_t found_bytes_max = std::size_t{16} << 20;

std::string list_of(const page_request& request, const std::vector<received_message>& messages) {
  if (!messages.empty() && std::ranges::none_of(messages, request.may_read))
    throw unreadable_message();
  std::vector<std::string> rows;
  for (const auto& message : messages)
    if (request.may_read(message)) rows.push_back(message_row(message));
  return json_line{}.raw("messages", json_array(rows)).str();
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
  return {{"messages", find_messages},
          {"scheduled", find_scheduled},
          {"message", show_message},
          {"dead-letters", show_dead_letters}};
}

} // namespace cafmq::web
