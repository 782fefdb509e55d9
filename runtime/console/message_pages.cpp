#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/redelivery.hpp"
#include "runtime/admin/reports/json_views.hpp"
#include "runtime/admin/reports/message_story.hpp"
#include "runtime/console/list_pages.hpp"

// What the pages show of single messages: their state, and dead letters.

namespace cafmq::web {

namespace {

/// One JSON object with the keys of both. Pre: neither is empty.
std::string with_keys_of(std::string object, const json_line& more) {
  object.back() = ',';
  return object.append(more.str(), 1);
}

std::string show_message(page_ground& ground, const page_request& request) {
  const auto life =
    value_of(ground.watch.cluster().life_of(request.field("id"), {request.field_or("topic", "")}));
  if (!request.may_read(life.message)) throw unreadable_message();
  std::vector<std::string> moments, groups;
  for (const auto& one : moments_of(life))
    moments.push_back(
      json_line{}.number("at", one.at).text("who", one.who).text("what", one.what).str());
  groups.reserve(life.groups.size());
  for (auto mark : life.groups) {
    auto line = json_of(mark);
    mark.due = 0; // the page shows it in the browser's time zone
    groups.push_back(with_keys_of(std::move(line), json_line{}.text("what", text_of(mark))));
  }
  return with_keys_of(state_json(life), json_line{}
                                          .raw("message", message_line(life.message))
                                          .raw("moments", json_array(moments))
                                          .raw("groups", json_array(groups))
                                          .raw("unreachable", json_of(life.unreachable)));
}

std::string dead_letters_of_group(page_ground& ground, const page_request& request,
                                  const group_name& group) {
  const auto index = value_of(result_of([&] {
    return administration::index_dead_letters(requests_of(ground.watch.cluster()), group);
  }));
  const administration::message_choice choice{.key = request.field_or("key", ""),
                                              .tags = request.field_or("tags", ""),
                                              .sql = request.field_or("filter", "")};
  listed_page found;
  if (!index.queues.empty())
    found = read_page(
      ground, request, choice.applied_to(index.query(request.field_or("resent", "") == "true")),
      [&](const listed_message& one) {
        return with_keys_of(
          message_row(one.message),
          json_line{}.text("state", administration::name_of_state(index.state_of(one.message))));
      });
  if (found.is_forbidden) throw unreadable_message();
  index.add_gaps(found.end.gaps);
  return page_line(found.end, found.rows).raw("counts", json_of(index.count())).str();
}

std::string show_dead_letters(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  if (const auto group = request.field_or("group", ""); !group.empty())
    return dead_letters_of_group(ground, request, {group});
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
