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

TEST_CASE("access_rules: a close denial of one action beats a wider permission of another") {
  const auto user =
    user_with({{"Topic:*", may_all}, {"Topic:wages", may_publish | may_subscribe, {}, false}});
  CHECK_FALSE(may(user, {"Topic:wages", may_subscribe | may_get}, somewhere));
  CHECK(may(user, {"Topic:wages", may_delete}, somewhere));
  CHECK_FALSE(may(user, {std::string{all_topics}, may_publish}, somewhere));
  CHECK(may(user, {std::string{all_topics}, may_delete}, somewhere));
}

TEST_CASE("access_rules: plain_acl.yml denies wherever RocketMQ does") {
  const auto rules = read_plain_acl(R"(
limits: &limits {topicPerms: [wages=DENY], defaultTopicPerm: DENY}
accounts:
  - {accessKey: blanks, secretKey: s, defaultTopicPerm: PUB, topicPerms: [" wages = DENY "]}
  - {accessKey: merged, secretKey: s, <<: [*limits], defaultTopicPerm: PUB}
  - {accessKey: twice, secretKey: s, defaultTopicPerm: PUB, topicPerms: [wages=PUB, wages=SUB]}
  - {accessKey: admin, secretKey: s, admin: Yes, defaultTopicPerm: PUB, topicPerms: [wages=DENY]}
)");
  REQUIRE_MESSAGE(rules, sentence(rules.error()));
  for (const auto& one : rules->users) {
    CHECK_FALSE_MESSAGE(may(one.second, {"Topic:wages", may_publish}, somewhere), one.first);
    CHECK_MESSAGE(may(one.second, {"Topic:orders", may_publish}, somewhere), one.first);
    CHECK(may(one.second, {"Topic:wages", may_delete}, somewhere) == (one.first == "admin"));
  }
}

} // namespace access_rules_test
