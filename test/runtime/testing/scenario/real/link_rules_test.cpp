#include <doctest/doctest.h>

#include "runtime/testing/scenario/real/link_rules.hpp"

namespace link_rules_test {

using namespace cafmq::scenario;
using namespace std::chrono_literals;

namespace {

step on(deed what, std::vector<std::string> who = {}) {
  step result;
  result.what = what;
  result.who = std::move(who);
  return result;
}

} // namespace

TEST_CASE("link_rules: a cut concerns both directions, or only what the first end says") {
  link_rules links;
  links.apply(on(deed::cut, {"shop", "broker-a"}));
  CHECK(links.between("shop", "broker-a").is_cut);
  CHECK(links.between("broker-a", "shop").is_cut);
  CHECK_FALSE(links.between("shop", "broker-b").is_cut);
  links.apply(on(deed::heal, {"shop", "broker-a"}));
  auto half = on(deed::cut, {"shop", "broker-a"});
  half.one_way = true;
  links.apply(half);
  CHECK(links.between("shop", "broker-a").is_cut);
  CHECK_FALSE(links.between("broker-a", "shop").is_cut);
}

TEST_CASE(
  "link_rules: a step without ends concerns all links, and later steps change single ones") {
  link_rules links;
  auto late = on(deed::delay, {"shop", "broker-a"});
  late.by = 50ms;
  links.apply(late);
  links.apply(on(deed::cut));
  CHECK(links.between("shop", "broker-a") == link_state{true, 50ms, 0});
  CHECK(links.between("billing", "name-server").is_cut);
  links.apply(on(deed::heal, {"billing", "name-server"}));
  CHECK_FALSE(links.between("billing", "name-server").is_cut);
  CHECK(links.between("billing", "broker-a").is_cut);
  links.apply(on(deed::heal));
  CHECK(links.between("shop", "broker-a") == link_state{});
  CHECK(links.between("billing", "broker-a") == link_state{});
}

} // namespace link_rules_test
