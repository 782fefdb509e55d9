#include <doctest/doctest.h>
#include <string>

#include "actors/rules/client_software.hpp"
#include "messages/admin/users.hpp"

namespace cafmq::client_software_test {

TEST_CASE("client_software: an announcement arrives bounded, and on one line") {
  const auto read = announced_in(announcement_of({"a@1"}, {"GO\n", std::string(500, '5')}));
  REQUIRE(read);
  CHECK(read->first.value == "a@1");
  CHECK(read->second == client_software{"GO?", std::string(64, '5')});
  CHECK_FALSE(announced_in(announcement_of({}, own_software())));
  CHECK_FALSE(announced_in(announcement_of({std::string(256, 'a')}, own_software())));
}

TEST_CASE("client_software: a response names the known clients of its query") {
  const auto query = software_query({{"c"}, {"a"}, {"b"}});
  const auto known = software_in(query, software_response({{"JAVA", "5.5.1"}, {}, {"CPP", ""}}));
  REQUIRE(known.size() == 2);
  CHECK(known.at({"a"}) == client_software{"JAVA", "5.5.1"});
  CHECK(known.at({"c"}) == client_software{"CPP", ""});
  CHECK(software_in(query, {3, "not supported", "JAVA\n5\n"}).empty());
  CHECK(software_in(query, {0, {}, "JAVA"}).empty());
}

TEST_CASE("client_software: brokers of earlier releases get no announcement") {
  capability_set of_1_2;
  of_1_2.add(capability::scheduled_listing);
  CHECK_FALSE(takes_announcements(of_1_2));
  CHECK(takes_announcements(capability_set::all()));
}

} // namespace cafmq::client_software_test
