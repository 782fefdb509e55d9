#include <doctest/doctest.h>

#include "messages/remoting/access_bodies.hpp"

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("access_bodies: a user and its policies, as Apache's tools write them") {
  access_user user;
  REQUIRE_FALSE(read_user(R"({"username":"anna","password":"p","userType":"Normal"})", user));
  CHECK(user.secret == "p");
  CHECK_FALSE(user.is_super);
  REQUIRE_FALSE(
    read_policies(R"({"subject":"User:anna","policies":[{"policyType":"Custom","entries":
    [{"resource":"Topic:orders","actions":["Pub","Sub"],"sourceIps":["10.0.0.0/8"],
      "decision":"Allow"}]}]})",
                  user));
  REQUIRE(user.entries.size() == 1);
  CHECK(user.entries[0]
        == access_entry{"Topic:orders", may_publish | may_subscribe, "10.0.0.0/8", true, false});
  // The same resource again: the new entry takes the place of the first.
  REQUIRE_FALSE(read_policies(
    R"({"policies":[{"entries":[{"resource":"Topic:orders","actions":["All"],"decision":"Deny"}]}]})",
    user));
  REQUIRE(user.entries.size() == 1);
  CHECK_FALSE(user.entries[0].allows);
  access_list rules;
  rules.users["anna"] = user;
  const auto again = read_access_file(access_file(rules));
  REQUIRE(again);
  CHECK(*again == rules);
}

TEST_CASE("access_bodies: what is wrong is refused in a sentence, and changes nothing") {
  access_user user;
  CHECK(read_user("{}", user)); // no password
  CHECK(read_user("x", user));
  for (
    const auto* body :
    {"{}", R"({"policies":[{"entries":[{"resource":"orders","decision":"Allow"}]}]})",
     R"({"policies":[{"entries":[{"resource":"Topic:a","actions":["Fly"],"decision":"Allow"}]}]})",
     R"({"policies":[{"entries":[{"resource":"Topic:a","actions":["Pub"],"decision":"?"}]}]})",
     R"({"policies":[{"entries":[{"resource":"Topic:a","sourceIps":["x"],"decision":"Deny"}]}]})"})
    CHECK_MESSAGE(read_policies(body, user), body);
  CHECK(user.entries.empty());
}

TEST_CASE("access_bodies: keywords are read in any case, and unknown ones are refused") {
  access_user user{"p"};
  REQUIRE_FALSE(read_user(R"({"password":"","userType":"SUPER","userStatus":"Disable"})", user));
  CHECK(user == access_user{"p", true, false});
  CHECK(read_user(R"({"userStatus":"disabled"})", user));
  CHECK(read_user(R"({"userType":"root"})", user));
  const auto policy = [](const std::string& resource) {
    return R"({"policies":[{"policyType":"DEFAULT","entries":[{"actions":["PUB"],"decision":"deny",
      "sourceIps":["fd00::/8"],"resource":")"
           + resource + R"("}]}]})";
  };
  for (const auto* resource : {"Topic:", "Topic: a", "Topic:a*b", "Topic:a,Topic:b"})
    CHECK_MESSAGE(read_policies(policy(resource), user), resource);
  REQUIRE_FALSE(read_policies(policy("topic:a"), user));
  CHECK(policy_text(user.entries.at(0)) == "deny Pub on Topic:a from fd00::/8 by default");
  REQUIRE_FALSE(delete_policies("TOPIC:a", "default", user));
  CHECK(user.entries.empty());
  CHECK(user_body("anna", user).find("password") == std::string::npos);
  CHECK_FALSE(check_user_name("jürgen@shop"));
  for (const auto* name : {"a b", "a\n", "\xFF"})
    CHECK(check_user_name(name));
}
