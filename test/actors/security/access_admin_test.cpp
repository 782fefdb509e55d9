#include <doctest/doctest.h>

#include "actors/security/access_admin.hpp"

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

} // namespace access_admin_test
