#include <doctest/doctest.h>
#include <set>

#include "messages/capabilities.hpp"
#include "messages/message_list.hpp"
#include "messages/name_server.hpp"
#include "messages/request_rows.hpp"

namespace request_rows_test {

using namespace cafmq;

TEST_CASE("request_rows: each request is found by its name and by its message") {
  for (const auto& row : request_rows()) {
    CHECK(find_request_row(row.name) == &row);
    CHECK(find_request_row(detail::carry_as_message({*row.request}).content()) == &row);
  }
  CHECK(find_request_row("cafmq::register_broker") == nullptr);
  CHECK(find_request_row(make_message(register_broker{}).content()) == nullptr);
  CHECK(find_request_row(caf::make_message(1).content()) == nullptr);
}

TEST_CASE("request_rows: only these requests need no user") {
  std::set<std::string_view> open;
  for (const auto& row : request_rows())
    if (row.senders == request_senders::anyone) open.insert(row.name);
  CHECK(open
        == std::set<std::string_view>{"cafmq::describe_topics", "cafmq::get_cluster_info",
                                      "cafmq::get_name_server_status", "cafmq::get_site",
                                      "cafmq::subscribe_routes"});
}

TEST_CASE("request_rows: each role keeps the capabilities of release 1.3") {
  constexpr std::uint32_t released = (1U << 15U) - 1;
  CHECK((capabilities_of(request_receiver::broker).bits() & released) == 0b101'0010'1111'1001);
  CHECK((capabilities_of(request_receiver::controller).bits() & released) == 0b000'1000'0000'0100);
  CHECK((capabilities_of(request_receiver::name_server).bits() & released) == 0b010'0101'0000'0010);
  CHECK(broker_capabilities[1] == capability::definitions);
}

} // namespace request_rows_test
