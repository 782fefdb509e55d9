#include <doctest/doctest.h>

#include "runtime/console/user_list.hpp"

namespace user_list_test {

using namespace cafmq::web;

namespace {

// openssl passwd -6 -salt sea secret
constexpr const char* secret_hash =
  "$6$sea$hM5chn4nStwVyPcOMihRA.w6zkG3B/6CgWhAb7RlKktBCI4wF/L9Qq8pMGgB9gw8TBhfaIxkHHfBeRqvbr8Xi0";

} // namespace

TEST_CASE("user_list: a user has a role, with the right password alone") {
  user_list users;
  const auto problems = users.read("# the night shift\nanna:operator:" + std::string{secret_hash}
                                   + "\r\n\nben:viewer:" + secret_hash + "\n");
  CHECK(problems.empty());
  CHECK(users.role_of("Basic YW5uYTpzZWNyZXQ=") == role::operator_); // anna:secret
  CHECK(users.role_of("Basic YW5uYTpzZWNyZXQ=") == role::operator_); // known by now
  CHECK(users.role_of("Basic YmVuOnNlY3JldA==") == role::viewer);    // ben:secret
  CHECK(users.role_of("Basic YW5uYTp3cm9uZw==") == role::none);      // anna:wrong
  CHECK(users.role_of("Basic ZXZlOnNlY3JldA==") == role::none);      // eve:secret
  for (const char* strange :
       {"", "Basic", "Basic ", "Basic ====", "Basic YW5uYQ==", "Bearer x", "Basic \x01\xff"})
    CHECK(users.role_of(strange) == role::none);
}

TEST_CASE("user_list: a changed file counts at once, and says which lines are wrong") {
  user_list users;
  users.read("anna:operator:" + std::string{secret_hash});
  REQUIRE(users.role_of("Basic YW5uYTpzZWNyZXQ=") == role::operator_);
  const auto problems = users.read("anna:root:" + std::string{secret_hash}
                                   + "\nanna:operator:secret\n:viewer:$6$a$b\nanna\n");
  CHECK(problems.size() == 4);
  CHECK(problems.front().starts_with("line 1 "));
  CHECK(users.role_of("Basic YW5uYTpzZWNyZXQ=") == role::none);
}

TEST_CASE("user_list: a header names its user") {
  CHECK(name_in("Basic YW5uYTpzZWNyZXQ=") == "anna");
  CHECK(name_in("Basic YW5uYQ==") == "anna");
  CHECK(name_in("Bearer x").empty());
  CHECK(name_in("").empty());
}

TEST_CASE("base64: what browsers send") {
  CHECK(decode_base64("YTpi") == "a:b");
  CHECK(decode_base64("YTpiYw==") == "a:bc");
  CHECK(decode_base64("!") == "");
}

} // namespace user_list_test
