#include <doctest/doctest.h>
#include <random>

#include "actors/gateway/leased_rules.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/security/shared_rules.hpp"
#include "messages/errors.hpp"
#include "messages/requests/request_rows.hpp"

namespace shared_rules_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

std::shared_ptr<const access_list> rules_with(const std::string& secret) {
  const access_entry denied{"Topic:wages", may_publish | may_list, "10.0.0.0/8", false, true};
  return std::make_shared<const access_list>(access_list{
    "10.1.*.*", {{"ann", {secret, false, false, "::1", {denied}}}, {"1 2", {"", true}}}, false});
}

} // namespace

TEST_CASE("shared_rules: a proxy gets the rules once, and again after each change") {
  shared_rules at_broker;
  const auto first = rules_with("3 a b");
  const auto known = rules_in(share_rules({}, first, at_broker), {});
  REQUIRE(known.rules);
  CHECK(*known.rules == *first);
  const auto unchanged = share_rules({known.digest}, first, at_broker);
  CHECK_FALSE(unchanged.rules);
  CHECK(rules_in(unchanged, known).rules == known.rules);
  const auto second = rules_with("another");
  CHECK(*rules_in(share_rules({known.digest}, second, at_broker), known).rules == *second);
}

TEST_CASE("shared_rules: once a change is confirmed, no proxy has a lease on older rules") {
  using std::chrono::milliseconds;
  std::mt19937 random{1};
  shared_rules at_broker;
  granted_leases granted;
  leased_rules proxy;
  granted_leases::time_point now{};
  int version = 0, leased_reads = 0;
  auto rules = rules_with("0");
  std::vector<granted_leases::time_point> confirmed{now}; // by version
  for (int step = 0; step < 5'000; ++step) {
    now += milliseconds{random() % 40};
    if (random() % 8 == 0) {
      rules = rules_with(std::to_string(++version));
      confirmed.push_back(std::max(now, granted.stale_until(rules)));
    }
    const auto* found = proxy.find("a", now);
    if (found != nullptr) {
      ++leased_reads;
      for (auto later = std::stoul(found->rules->users.at("ann").secret) + 1;
           later < confirmed.size(); ++later)
        REQUIRE(now < confirmed[later]);
    }
    if (found != nullptr && !proxy.claim_renewal("a", now)) continue;
    const auto asked = std::exchange(now, now + milliseconds{random() % 40});
    granted.grant(rules, now);
    const auto known = proxy.last();
    REQUIRE(proxy.take("a", share_rules({known.digest}, rules, at_broker), known, asked).rules);
  }
  CHECK(leased_reads > 4'000);
}

TEST_CASE("shared_rules: clients cannot ask for them") {
  CHECK(find_request_row(make_message(get_access_rules{}).content()) == nullptr);
}

} // namespace shared_rules_test
