#include <doctest/doctest.h>
#include <string>

#include "actors/rules/client_software.hpp"
#include "messages/admin/users.hpp"

namespace cafmq::client_software_test {

TEST_CASE("client_software: what a client states is bounded, and on one line") {
  CHECK(stated_software("GO\n", std::string(500, '5'))
        == client_software{"GO?", std::string(64, '5')});
}

} // namespace cafmq::client_software_test
