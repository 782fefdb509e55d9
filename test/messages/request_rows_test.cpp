#include <doctest/doctest.h>
#include <set>

#include "messages/message_carrier.hpp"
#include "messages/name_server.hpp"
#include "messages/requests/request_rows.hpp"

namespace request_rows_test {

using namespace cafmq;

TEST_CASE("request_rows: each request is found by its name and by its message") {
  for (const auto& row : request_rows()) {
    CHECK(find_request_row(row.name) == &row);
    CHECK(find_request_row(detail::carry_as_message({*row.request}).content()) == &row);
  }
  CHECK(find_request_row("register_broker") == nullptr);
  CHECK(find_request_row(make_message(register_broker{}).content()) == nullptr);
  CHECK(find_request_row(caf::make_message(1).content()) == nullptr);
}

TEST_CASE("request_rows: only these requests need no user") {
  std::set<std::string_view> open;
  for (const auto& row : request_rows())
    if (row.senders == request_senders::anyone) open.insert(row.name);
  CHECK(open
        == std::set<std::string_view>{"describe_topics", "get_cluster_info",
                                      "get_name_server_status", "get_site", "subscribe_routes"});
}

} // namespace request_rows_test
