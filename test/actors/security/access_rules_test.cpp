#include <doctest/doctest.h>

#include "actors/security/access_rules.hpp"
#include "config/plain_acl.hpp"

namespace access_rules_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

constexpr std::uint32_t somewhere = 0x0A000001;

access_user user_with(std::vector<access_entry> entries) {
  access_user user;
  user.secret = "s";
  user.entries = std::move(entries);
  return user;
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

} // namespace access_rules_test
