#include <doctest/doctest.h>

#include "actors/security/access_rules.hpp"
#include "config/plain_acl.hpp"
#include "messages/remoting/signature.hpp"

using namespace cafmq;
using namespace cafmq::gateway;
using remoting::command;

namespace {

constexpr std::uint32_t somewhere = 0x0A000001;

access_user user_with(std::vector<access_entry> entries) {
  access_user user;
  user.secret = "s";
  user.entries = std::move(entries);
  return user;
}

command signed_request(std::int32_t code, remoting::command_fields fields, std::string& signature,
                       std::string_view secret = "s") {
  fields.emplace_back("AccessKey", "anna");
  signature = remoting::signature_of(fields, {}, secret);
  static remoting::command_fields kept;
  kept = fields;
  command request;
  request.code = code;
  for (const auto& [name, value] : kept)
    request.fields.emplace_back(name, value);
  request.fields.emplace_back("Signature", signature);
  return request;
}

} // namespace

TEST_CASE("access_rules: the closer entry counts, and a refusal before a permission") {
  const auto user = user_with({{"Topic:*", may_publish},
                               {"Topic:pay*", may_publish, {}, false},
                               {"Topic:payments", may_publish},
                               {"Topic:orders", may_publish},
                               {"Topic:orders", may_publish, {}, false},
                               {"Topic:near", may_publish, "192.168.0.0/16", false}});
  CHECK(may(user, {"Topic:bills", may_publish}, somewhere));
  CHECK_FALSE(may(user, {"Topic:paychecks", may_publish}, somewhere));
  CHECK(may(user, {"Topic:payments", may_publish}, somewhere));
  CHECK_FALSE(may(user, {"Topic:orders", may_publish}, somewhere));
  CHECK(may(user, {"Topic:near", may_publish}, somewhere));
  CHECK_FALSE(may(user, {"Topic:near", may_publish}, 0xC0A80001));
  CHECK_FALSE(may(user, {"Topic:bills", may_subscribe}, somewhere));
  CHECK(may(user, {"Topic:bills", may_subscribe | may_publish}, somewhere)); // one is enough
  CHECK_FALSE(may(user, {"Group:bills", may_publish}, somewhere));
}

TEST_CASE("access_rules: a user of plain_acl.yml may what stands there") {
  const auto rules = read_plain_acl("accounts:\n  - accessKey: anna\n    secretKey: s\n"
                                    "    defaultTopicPerm: PUB\n    topicPerms: [orders=SUB]\n"
                                    "    groupPerms: [billing=SUB]\n");
  REQUIRE(rules);
  const auto& user = rules->users.at("anna");
  CHECK(may(user, {"Topic:bills", may_publish}, somewhere));
  CHECK_FALSE(may(user, {"Topic:orders", may_publish}, somewhere));
  CHECK(may(user, {"Topic:orders", may_subscribe}, somewhere));
  CHECK(may(user, {"Group:billing", may_subscribe}, somewhere));
  CHECK_FALSE(may(user, {"Group:other", may_subscribe}, somewhere));
  CHECK_FALSE(may(user, {"Topic:orders", may_delete}, somewhere));
  CHECK(may(user, {"Cluster:*", may_get}, somewhere)); // to look is free
}

TEST_CASE("access_rules: who asks must be known, and sign") {
  access_list rules;
  rules.users["anna"] = user_with({{"Topic:orders", may_publish}});
  std::string signature;
  const auto check = [&](const command& request) {
    return check_access(rules, request, somewhere) ? "refused" : "may";
  };
  CHECK(check(signed_request(10, {{"topic", "orders"}}, signature)) == "may");
  CHECK(check(signed_request(10, {{"topic", "bills"}}, signature)) == "refused");
  CHECK(check(signed_request(10, {{"topic", "orders"}}, signature, "other")) == "refused");
  CHECK(check(signed_request(10, {{"topic", "RMQ_SYS_TRACE_TOPIC"}}, signature)) == "may");
  CHECK(check(command{}) == "refused");
  rules.users["anna"].is_enabled = false;
  CHECK(check(signed_request(10, {{"topic", "orders"}}, signature)) == "refused");
  rules.trusted_sources = "10.0.0.*";
  CHECK(check(command{}) == "may");
}

TEST_CASE("access_rules: what requests need") {
  command request;
  request.fields = {{"topic", "orders"}, {"consumerGroup", "billing"}, {"b", "bills"}};
  request.code = 11;
  CHECK(
    needs_of(request)
    == std::vector<access_need>{{"Topic:orders", may_subscribe}, {"Group:billing", may_subscribe}});
  request.code = 310;
  CHECK(needs_of(request) == std::vector<access_need>{{"Topic:bills", may_publish}});
  request.code = 34;
  request.body = R"({"clientID":"c","consumerDataSet":[{"groupName":"billing","subscriptionDataSet":
    [{"topic":"orders"},{"topic":"%RETRY%billing"}]}]})";
  CHECK(
    needs_of(request)
    == std::vector<access_need>{{"Group:billing", may_subscribe}, {"Topic:orders", may_subscribe}});
  request.code = 25; // what nobody knows changes the cluster
  CHECK(needs_of(request) == std::vector<access_need>{{"Cluster:*", may_update}});
}

TEST_CASE("access_rules: nobody reads by a detour what he may not consume") {
  const auto rules =
    read_plain_acl("accounts:\n  - accessKey: anna\n    secretKey: s\n"
                   "    topicPerms: [orders=SUB]\n    groupPerms: [billing=SUB]\n");
  REQUIRE(rules);
  std::string signature;
  const auto is_refused = [&](std::int32_t code, remoting::command_fields fields) {
    return static_cast<bool>(
      check_access(*rules, signed_request(code, std::move(fields), signature), somewhere));
  };
  CHECK_FALSE(is_refused(12, {{"topic", "orders"}}));
  CHECK(is_refused(12, {{"topic", "salaries"}}));
  CHECK_FALSE(is_refused(11, {{"topic", "%RETRY%billing"}, {"consumerGroup", "billing"}}));
  CHECK(is_refused(11, {{"topic", "%RETRY%other"}, {"consumerGroup", "billing"}}));
  CHECK(is_refused(310, {{"b", "%RETRY%other"}}));
  CHECK_FALSE(check_reading(*rules, "anna", somewhere, "orders"));
  CHECK(check_reading(*rules, "anna", somewhere, "salaries"));
  CHECK(check_reading(*rules, "", somewhere, "orders"));
}
