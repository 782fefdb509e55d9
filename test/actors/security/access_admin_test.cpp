#include <doctest/doctest.h>

#include "actors/security/access_admin.hpp"
#include "messages/codec/digest.hpp"

namespace access_admin_test {

using namespace cafmq;
using namespace cafmq::gateway;
using remoting::response_code;

static bool is(const access_answer& answer, response_code code) {
  return answer.code == static_cast<std::int32_t>(code);
}

TEST_CASE("access_admin: users are made, changed and deleted, with Apache's codes") {
  access_list made, others;
  others.users["fixed"].secret = "s";
  const auto ask = [&](std::int32_t code, const char* name, const char* body = "") {
    return administer(made, others, {code, {{"username", name}}, body});
  };
  CHECK(is(ask(3'001, "anna", R"({"password":"p"})"), response_code::success));
  CHECK(is(ask(3'001, "anna", R"({"password":"p"})"), response_code::no_permission));
  CHECK(is(ask(3'001, ""), response_code::invalid_parameter));
  CHECK(is(ask(3'001, "otto", "{}"), response_code::invalid_parameter));
  CHECK_FALSE(made.users.contains("otto"));
  CHECK(is(ask(3'002, "otto", R"({"password":"p"})"), response_code::no_permission));
  CHECK(is(ask(3'002, "anna", R"({"userStatus":"disable"})"), response_code::success));
  CHECK(made.users.at("anna").secret == "p");
  CHECK_FALSE(made.users.at("anna").is_enabled);
  CHECK(is(ask(3'002, "fixed", R"({"password":"p"})"), response_code::no_permission));
  CHECK(ask(3'004, "fixed").body.find("\"fixed\"") != std::string::npos);
  CHECK(ask(3'004, "otto").body.empty());
  CHECK(ask(3'005, "").body.find("anna") != std::string::npos);
  CHECK(is(ask(3'003, "anna"), response_code::success));
  CHECK(made.users.empty());
}

TEST_CASE("access_admin: policies of a user") {
  access_list made;
  made.users["anna"].secret = "p";
  const auto ask = [&](std::int32_t code, const char* subject, const char* body = "") {
    return administer(made, {}, {code, {{"subject", subject}}, body});
  };
  const auto* policy = R"({"policies":[{"policyType":"Custom","entries":
    [{"resource":"Topic:orders","actions":["Pub"],"decision":"Allow"}]}]})";
  CHECK(is(ask(3'006, "User:otto", policy), response_code::no_permission));
  CHECK(is(ask(3'006, "User:anna", policy), response_code::success));
  CHECK(made.users.at("anna").entries.size() == 1);
  CHECK(ask(3'009, "User:anna").body.find("Topic:orders") != std::string::npos);
  CHECK(ask(3'010, "").body.find("User:anna") != std::string::npos);
  CHECK(is(ask(3'008, "User:anna"), response_code::success));
  CHECK(ask(3'010, "").body.empty());
}

TEST_CASE("access_admin: the last enabled super user stays one") {
  access_list made, others;
  made.users["root"] = {.secret = "p", .is_super = true};
  made.users["retired"] = {.secret = "p", .is_super = true, .is_enabled = false};
  const auto before = made;
  const access_request removals[] = {
    {3'003, {{"username", "root"}}},
    {3'002, {{"username", "root"}}, R"({"userStatus":"disable"})"},
    {3'002, {{"subject", "User:root"}}, R"({"password":"q","userType":"normal"})"}};
  for (const auto& request : removals) {
    CHECK(is(administer(made, others, request), response_code::no_permission));
    CHECK(made == before);
  }
  CHECK(administer(made, others, {3'002, {{"username", "root"}}, R"({"password":"q"})"}).code == 0);
  CHECK(administer(made, others, {3'003, {{"username", "retired"}}}).code == 0);
  others.users["fixed"] = {.secret = "s", .is_super = true};
  for (const auto& request : removals) {
    auto copy = made;
    CHECK(administer(copy, others, request).code == 0);
    CHECK(copy != made);
  }
}

TEST_CASE("access_admin: a check changes nothing, and a stale change is refused") {
  access_list made;
  made.users["anna"].secret = "p";
  const auto before = made;
  const auto* policy = R"({"policies":[{"entries":
    [{"resource":"Topic:orders","actions":["Pub"],"decision":"Allow"}]}]})";
  CHECK(
    administer(made, {}, {3'007, {{"username", "anna"}, {only_checks_field, "true"}}, policy}).body
    == "update user anna (allow Pub on Topic:orders)");
  CHECK(is(
    administer(made, {}, {3'007, {{"username", "anna"}, {expected_policies_field, "0"}}, policy}),
    response_code::system_busy));
  const auto create = [&](const char* body) {
    return administer(made, {}, {3'001, {{"username", "anna"}, {may_exist_field, "true"}}, body});
  };
  CHECK(create(R"({"password":"p"})").code == 0);
  CHECK(create(R"({"password":"q"})").code != 0);
  CHECK(made == before);
  const auto seen = sha256_hex(administer(made, {}, {3'009, {{"username", "anna"}}}).body);
  const access_request guarded{
    3'007, {{"username", "anna"}, {expected_policies_field, seen}}, policy};
  CHECK(administer(made, {}, guarded).code == 0);
  CHECK(made.users.at("anna").entries.size() == 1);
  CHECK(administer(made, {}, guarded).code == 0); // a repeat
}

} // namespace access_admin_test
