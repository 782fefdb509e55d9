#include <doctest/doctest.h>

#include "runtime/console/cluster_users.hpp"

namespace cluster_users_test {

using namespace cafmq;

TEST_CASE("cluster_login: each cluster must accept the password, and no address replaces it") {
  access_list rules;
  rules.users["anna"] = {.secret = "s",
                         .entries = {{"Cluster:a", may_get}, {"Topic:t", may_publish}}};
  rules.users["gone"] = {.secret = "s", .is_enabled = false};
  const auto shared = [&] { return gateway::shared_rules{std::make_shared<access_list>(rules)}; };
  const auto login = [&](const char* name, const char* password) {
    return web::cluster_login::make({{"a", shared()}}, name, password, {0x0A000001});
  };
  for (const std::string trusted : {"", "10.0.0.1"}) {
    rules.trusted_sources = trusted;
    CHECK_FALSE(login("anna", "old"));
    CHECK_FALSE(login("gone", "s"));
    CHECK_FALSE(login("unknown", "s"));
    const auto anna = login("anna", "s");
    if (!anna) {
      FAIL("the right password is refused");
      return;
    }
    CHECK_FALSE(anna->check_page("topics"));
    CHECK(anna->check_page("access"));
    CHECK(anna->client_for_changes({}).access_key == "anna");
    CHECK(anna->obstacle_to_changes().empty() == trusted.empty());
  }
  CHECK_FALSE(web::cluster_login::make({{"a", shared()}, {"b", {std::make_shared<access_list>()}}},
                                       "anna", "s", {}));
}

TEST_CASE("cluster_login: a user with only Get and List has read-only access") {
  auto rules = std::make_shared<access_list>();
  rules->users["reader"] = {
    .secret = "s", .entries = {{"*", may_get | may_list}, {"Topic:t", may_all, {}, false}}};
  rules->users["sender"] = {.secret = "s", .entries = {{"Topic:t", may_publish}}};
  rules->users["manager"] = {.secret = "s", .entries = {{"Cluster:a", may_update}}};
  const auto rights = [&](const char* name) -> std::string {
    const auto login = web::cluster_login::make({{"a", {rules}}}, name, "s", {});
    if (!login) return "none";
    if (!login->obstacle_to_changes().empty()) return "read";
    return login->may_administer() ? "administer" : "change";
  };
  CHECK(rights("reader") == "read");
  CHECK(rights("sender") == "change");
  CHECK(rights("manager") == "administer");
  rules->applies_policies = false;
  CHECK(rights("reader") == "administer");
}

} // namespace cluster_users_test
