#include <doctest/doctest.h>

#include "config/plain_acl.hpp"

using namespace cafmq;

TEST_CASE("plain_acl: Apache's own example") {
  const auto rules = read_plain_acl(R"(
globalWhiteRemoteAddresses:
  - 10.10.103.*
  - 192.168.0.*
accounts:
  - accessKey: RocketMQ
    secretKey: 12345678
    whiteRemoteAddress:
    admin: false
    defaultTopicPerm: DENY
    defaultGroupPerm: SUB
    topicPerms:
      - topicA=DENY
      - topicB=PUB|SUB
    groupPerms:
      - groupA=DENY
  - accessKey: rocketmq2
    secretKey: 87654321
    whiteRemoteAddress: 192.168.1.*
    admin: true
)");
  REQUIRE(rules);
  CHECK(rules->trusted_sources == "10.10.103.*;192.168.0.*");
  REQUIRE(rules->users.size() == 2);
  const auto& user = rules->users.at("RocketMQ");
  CHECK(user.secret == "12345678");
  CHECK_FALSE(user.is_super);
  CHECK(user.trusted_sources.empty());
  CHECK(rules->users.at("rocketmq2").is_super);
  CHECK(rules->users.at("rocketmq2").trusted_sources == "192.168.1.*");
}

TEST_CASE("plain_acl: a file that is wrong names its line") {
  for (const auto* text :
       {"accounts:\n  - accessKey: a\n", "accounts:\n  - secretKey: a\n", "accounts: [\n",
        "accounts:\n  - accessKey: a\n    secretKey: b\n    topicPerms: [orders]\n",
        "accounts:\n  - accessKey: a\n    secretKey: b\n    defaultTopicPerm: WRITE\n",
        "globalWhiteRemoteAddresses: [here]\n"}) {
    const auto rules = read_plain_acl(text);
    REQUIRE_MESSAGE(!rules, text);
    CHECK_MESSAGE(sentence(rules.error()).find("line ") != std::string::npos, text);
  }
  CHECK(read_plain_acl(""));
}

TEST_CASE("plain_acl: what would be ignored or misread is refused") {
  for (const std::string line :
       {"topicPerms: wages=DENY", "topicperms: [wages=DENY]", "topicPerms: [wages=deny]",
        "topicPerms: [wages=ANY]", "topicPerms: [wages=PUB|DENY]", "topicPerms: [wage*=DENY]",
        "topicPerms: [wages: DENY]", "secretKey: again", "admin: perhaps", "<<: *self",
        "whiteRemoteAddress: {a: b}"}) {
    const auto rules = read_plain_acl(
      "accounts:\n  - &self\n    accessKey: a\n    secretKey: b\n    " + line + "\n");
    REQUIRE_MESSAGE(!rules, line);
    CHECK_MESSAGE(sentence(rules.error()).starts_with(line == "<<: *self" ? "line 2" : "line 5"),
                  line, ": ", sentence(rules.error()));
  }
  CHECK_FALSE(
    read_plain_acl("accounts: [{accessKey: a, secretKey: b}, {accessKey: a, secretKey: c}]"));
  CHECK_FALSE(read_plain_acl("accounts:\n---\naccounts:\n"));
  CHECK(read_plain_acl("dataVersion: [{counter: 1}]\nglobalWhiteRemoteAddresses: ['fd00::*']\n"));
}
