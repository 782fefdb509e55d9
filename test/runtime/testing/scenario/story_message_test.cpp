#include <doctest/doctest.h>

#include "runtime/testing/scenario/story_message.hpp"

using namespace cafmq::scenario;

TEST_CASE("message_of: a body begins with its sender and its number") {
  CHECK(message_of("shop 17") == "shop 17");
  CHECK(message_of("shop 17 ......") == "shop 17");
  CHECK(message_of("another program's body").empty());
  CHECK(message_of("shop 17th").empty());
  CHECK(message_of(" 17").empty());
  CHECK(message_of("shop ").empty());
  CHECK(message_of("").empty());
  CHECK(number_of("shop 17") == 17);
  CHECK(number_of("") == 0);
}

TEST_CASE("message_body: is as long as its sender's role says, and never cut") {
  CHECK(message_body("shop", 17, 0) == "shop 17");
  CHECK(message_body("shop", 17, 8) == "shop 17");
  CHECK(message_body("shop", 17, 10) == "shop 17 ..");
  CHECK(message_of(message_body("shop", 17, 100)) == "shop 17");
}
