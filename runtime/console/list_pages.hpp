#pragma once

#include <string>
#include <vector>

#include "runtime/admin/message_cursor.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/format/json_line.hpp"

// Pages with lists of messages. `paging.js` draws what they share.

namespace cafmq::web {

/// A message in a list, with the beginning of its body.
std::string message_row(const received_message& message);

/// The keys messages, gaps and examined; before the last page also next, reached and isCut.
json_line page_line(const page_end& end, const std::vector<std::string>& rows);

using row_writer = std::function<std::string(const listed_message&)>;

struct listed_page {
  page_end end;
  std::vector<std::string> rows;
  bool is_forbidden = false; ///< the user may read none of the messages that were examined
};

/// The page at the request's field "after", of the messages that the user may read. Throws
/// page_refused.
listed_page read_page(page_ground& ground, const page_request& request, message_query query,
                      const row_writer& write_row);

page_refused unreadable_message();

/// By id, key, filter, place or time; without any of these the newest of the topic.
std::string find_messages(page_ground& ground, const page_request& request);
/// The next ones to be delivered; with "all", every one, page by page.
std::string find_scheduled(page_ground& ground, const page_request& request);

} // namespace cafmq::web
