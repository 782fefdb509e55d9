#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>

#include "messages/codec/properties.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/admin/message_questions.hpp"
#include "runtime/console/list_pages.hpp"

namespace cafmq::web {

namespace {

bool may_be_message_id(const std::string& text) {
  constexpr std::size_t digits_min = 16;
  return text.size() >= digits_min
         && std::ranges::all_of(text, [](unsigned char one) { return std::isxdigit(one) != 0; });
}

/// A key can look like an id, and then other messages may have it, too.
std::optional<received_message> message_with_id(admin& cluster, const message_query& query) {
  if (!may_be_message_id(query.key)) return std::nullopt;
  const auto found = cluster.view_message(query.key, query.topic);
  if (!found) return std::nullopt; // the search by key says what could not be asked
  bool is_key = false;
  for (const auto& spelling : administration::spellings_of_id(query.key))
    for_each_key(found->keys(), [&](std::string_view key) { is_key |= key == spelling; });
  return is_key ? std::nullopt : std::optional{*found};
}

message_query search_in(const page_request& request) {
  message_query query{.topic = {request.field_or("topic", "")},
                      .key = request.field_or("key", ""),
                      .stored = {time_in(request, "begin", 0), time_in(request, "end", INT64_MAX)},
                      .broker = request.field_or("broker", ""),
                      .first_offset = request.number_or("offset", 0),
                      .tags = request.field_or("tags", ""),
                      .sql = request.field_or("filter", ""),
                      .text = request.field_or("text", "")};
  if (request.fields.contains("queue")) {
    const auto queue = request.number_or("queue", 0);
    if (queue < 0 || queue > INT32_MAX)
      throw page_refused(status::bad_request, "there is no queue " + std::to_string(queue));
    query.queue = static_cast<std::int32_t>(queue);
  }
  const bool is_search =
    !query.key.empty() || !query.tags.empty() || !query.sql.empty() || !query.text.empty();
  const bool has_start = query.queue || query.stored.begin != 0;
  query.order = has_start && !is_search ? list_order::oldest_first : list_order::newest_first;
  return query;
}

} // namespace

std::string find_messages(page_ground& ground, const page_request& request) {
  auto& cluster = ground.watch.cluster();
  auto query = search_in(request);
  if (const auto found = message_with_id(cluster, query)) {
    if (!request.may_read(*found)) throw unreadable_message();
    return page_line({}, {message_row(*found)}).flag("isId", true).str();
  }
  if (query.topic.value.empty()) {
    const auto& key = request.field("key");
    const auto found = value_of(result_of([&] {
      return administration::topics_with_key(requests_of(cluster), key, request.may_read);
    }));
    return page_line({.gaps = found.gaps}, {}).texts("topics", found.topics).str();
  }
  const bool is_newest_first = query.order == list_order::newest_first;
  const auto page = read_page(ground, request, std::move(query),
                              [](const listed_message& one) { return message_row(one.message); });
  if (page.is_forbidden) throw unreadable_message();
  return page_line(page.end, page.rows).flag("isNewestFirst", is_newest_first).str();
}

} // namespace cafmq::web
