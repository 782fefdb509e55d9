#include "runtime/console/list_pages.hpp"

#include <algorithm>
#include <utility>

#include "messages/codec/retry_origin.hpp"
#include "runtime/admin/admin_result.hpp"
#include "runtime/format/time_text.hpp"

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

std::string message_row(const received_message& message) {
  return place_line(message)
    .number("storeTimestamp", message.store_timestamp())
    .number("bodyBytes", static_cast<std::int64_t>(message.body().size()))
    .text("body", beginning_of(message))
    .text("from",
          has_trusted_origin(message.queue_topic()) ? message.property(property::retry_topic) : "")
    .str();
}

json_line page_line(const page_end& end, const std::vector<std::string>& rows) {
  std::vector<std::string> gaps;
  gaps.reserve(end.gaps.size());
  for (const auto& gap : end.gaps)
    gaps.push_back(gap.problem);
  json_line line;
  line.raw("messages", json_array(rows)).texts("gaps", gaps).number("examined", end.examined);
  line.flag("isIncomplete", lacks_messages(end.gaps));
  if (!end.is_last())
    line.text("next", end.next)
      .number("reached", end.reached)
      .flag("isCut", end.why == page_end::reason::budget);
  return line;
}

listed_page read_page(page_ground& ground, const page_request& request, message_query query,
                      const row_writer& write_row) {
  bool has_readable = false, has_unreadable = false;
  query.accepts = [&, own = std::move(query.accepts)](const received_message& message) {
    const bool may_read = request.may_read(message);
    (may_read ? has_readable : has_unreadable) = true;
    return may_read && (!own || own(message));
  };
  auto limits = interactive_page;
  limits.count =
    std::clamp<std::int64_t>(request.number_or("count", limits.count), 1, limits.count);
  std::vector<std::string> rows;
  auto end = result_of([&] {
    return message_cursor{requests_of(ground.watch.cluster()), std::move(query),
                          request.field_or("after", "")}
      .read(limits, [&](const listed_message& one) { rows.push_back(write_row(one)); });
  });
  if (end.code() == errc::invalid_parameter || end.code() == errc::subscription_parse_failed)
    throw page_refused(status::bad_request, end.message());
  return {value_of(std::move(end)), std::move(rows), has_unreadable && !has_readable};
}

page_refused unreadable_message() {
  return {status::forbidden,
          "the user lacks the SUB or GET permission on the topic of this message"};
}

} // namespace cafmq::web
