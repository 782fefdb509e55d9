#include <doctest/doctest.h>

#include "actors/security/authorization.hpp"
#include "actors/security/principal.hpp"
#include "config/plain_acl.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/consuming.hpp"
#include "messages/copying.hpp"
#include "messages/errors.hpp"
#include "messages/groups.hpp"
#include "messages/producing.hpp"
#include "messages/send_receipt.hpp"

namespace authorization_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

caf::expected<principal> log_in(const access_list& rules, std::string_view user = "anna",
                                std::string_view secret = "s") {
  return principal::authenticate(std::make_shared<access_list>(rules),
                                 {user, 0x0A000001, [&](auto known) { return known == secret; }});
}

principal granted(std::vector<access_entry> entries) {
  access_list rules;
  rules.users["anna"] = {.secret = "s", .entries = std::move(entries)};
  return *log_in(rules);
}

template <class Operation>
bool is_allowed(const principal& who, const Operation& operation) {
  return !authorize(who, "shop", operation);
}

send_batch sending_to(const char* topic) {
  send_batch result;
  result.topic.value = topic;
  return result;
}

pull_messages pulling_from(const char* topic, const char* group) {
  pull_messages result;
  result.topic.value = topic;
  result.group.value = group;
  return result;
}

} // namespace

TEST_CASE("principal: a user must be known, enabled and sign, unless its address is trusted") {
  access_list rules;
  rules.users["anna"].secret = "s";
  REQUIRE(log_in(rules));
  CHECK_FALSE(log_in(rules)->is_unrestricted());
  CHECK_FALSE(log_in(rules, "anna", "other"));
  CHECK_FALSE(log_in(rules, "unknown"));
  CHECK_FALSE(log_in(rules, ""));
  rules.users["anna"].is_enabled = false;
  CHECK_FALSE(log_in(rules));
  rules.trusted_sources = "10.0.0.*";
  CHECK(log_in(rules, "")->is_unrestricted());
}

TEST_CASE("principal: what is decided later follows the user's changes") {
  access_list rules;
  rules.users["anna"] = {.secret = "s", .entries = {{"Topic:orders", may_publish}}};
  const auto who = *log_in(rules);
  const auto may_send = [&] {
    return is_allowed(who.renewed(std::make_shared<access_list>(rules)), sending_to("orders"));
  };
  CHECK(may_send());
  SUBCASE("password") { rules.users["anna"].secret = "other"; }
  SUBCASE("status") { rules.users["anna"].is_enabled = false; }
  SUBCASE("policy") { rules.users["anna"].entries.clear(); }
  CHECK_FALSE(may_send());
}

TEST_CASE("authorization: an undeclared operation and an unset principal are refused") {
  CHECK_FALSE(is_allowed(principal::unrestricted(), copy_metadata{}));
  CHECK(is_allowed(granted({}), join_producer_group{}));
  CHECK_FALSE(is_allowed(principal{}, join_producer_group{}));
}

TEST_CASE("authorization: only traces and replies need no permission to send") {
  const auto who = granted({{"Topic:orders", may_publish}});
  for (const auto* topic : {"orders", "RMQ_SYS_TRACE_TOPIC", "shop_REPLY_TOPIC"})
    CHECK_MESSAGE(is_allowed(who, sending_to(topic)), topic);
  for (const auto* topic : {"bills", "wages_REPLY_TOPIC", "%RETRY%other", ""})
    CHECK_FALSE_MESSAGE(is_allowed(who, sending_to(topic)), topic);
  CHECK_FALSE(is_allowed(who, read_message{{"shop_REPLY_TOPIC"}}));
  CHECK(sentence(authorize(who, "shop", sending_to("bills")))
        == "user anna lacks the PUB permission on Topic:bills");
}

TEST_CASE("authorization: a consumer needs its group and each topic, however it reads") {
  const auto who =
    *log_in(*read_plain_acl("accounts:\n  - accessKey: anna\n    secretKey: s\n"
                            "    topicPerms: [orders=SUB]\n    groupPerms: [billing=SUB]\n"));
  CHECK(is_allowed(who, pulling_from("orders", "billing")));
  CHECK(is_allowed(who, pulling_from("%RETRY%billing", "billing")));
  CHECK_FALSE(is_allowed(who, pulling_from("orders", "other")));
  CHECK_FALSE(is_allowed(who, pulling_from("%RETRY%other", "billing")));
  CHECK(is_allowed(who, query_messages{{"orders"}, "key"}));
  CHECK_FALSE(is_allowed(who, query_messages{{"wages"}, "key"}));
  CHECK(is_allowed(who, read_message{{"orders"}}));
  CHECK_FALSE(is_allowed(who, read_message{{"wages"}}));
  CHECK_FALSE(is_allowed(who, delete_topic{{"%RETRY%billing"}}));
  join_consumer_group joining;
  joining.group.value = "billing";
  joining.subscriptions = {{{"orders"}}, {{"%RETRY%billing"}}};
  CHECK(is_allowed(who, joining));
  joining.subscriptions.push_back({{"wages"}});
  CHECK_FALSE(is_allowed(who, joining));
}

TEST_CASE("authorization: a policy may name the cluster") {
  CHECK(is_allowed(granted({{"Cluster:*", may_update}}), administer_broker{}));
  CHECK(is_allowed(granted({{"Cluster:shop", may_update}}), administer_broker{}));
  CHECK_FALSE(is_allowed(granted({{"Cluster:other", may_all}}), administer_broker{}));
  CHECK_FALSE(
    is_allowed(granted({{"*", may_all}, {"Cluster:shop", may_all, {}, false}}), inspect_broker{}));
}

} // namespace authorization_test
