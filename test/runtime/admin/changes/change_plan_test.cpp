#include <doctest/doctest.h>

#include "runtime/admin/changes/backoff_text.hpp"
#include "runtime/admin/changes/change_plan.hpp"
#include "runtime/admin/changes/plan_views.hpp"
#include "test/support/mutated_text.hpp"

namespace change_plan_test {

using namespace cafmq;

change_plan deletion(std::map<std::string, std::int64_t> groups) {
  plan_loss loss{"unread", "unread messages will be deleted", 0};
  for (const auto& [group, count] : groups)
    loss.count = std::max(*loss.count, count);
  loss.groups = std::move(groups);
  return {"delete topic orders", {{"topic orders", "broker-a", "", "exists", ""}}, {loss}};
}

bool covers(const change_plan& shown, change_plan current) {
  return check_approval(approval_of(shown), current);
}

TEST_CASE("change_plan: an approval covers the same steps and a smaller loss") {
  const auto shown = deletion({{"billing", 30}});
  CHECK(covers(shown, shown));
  CHECK(covers(shown, deletion({{"billing", 2}})));
  CHECK(covers(shown, deletion({})));
  CHECK_FALSE(covers(shown, deletion({{"billing", 31}})));
  CHECK_FALSE(covers(shown, deletion({{"billing", 30}, {"audit", 1}})));
  auto other = shown;
  SUBCASE("a step") { other.steps.front().broker = "broker-b"; }
  SUBCASE("a value") { other.steps.front().before = "unknown"; }
  SUBCASE("a warning") { other.warnings = {"broker-b is missing"}; }
  SUBCASE("an assumption") { other.assumptions["master"] = "2"; }
  SUBCASE("an unknown count") { other.losses.front().count.reset(); }
  CHECK_FALSE(covers(shown, other));
}

TEST_CASE("change_plan: after a refusal, only the losses that were shown may grow") {
  auto second = deletion({{"billing", 35}});
  REQUIRE_FALSE(check_approval(approval_of(deletion({{"billing", 30}})), second));
  CHECK(cautions_of(second).back().starts_with("messages are still arriving"));
  CHECK(covers(second, deletion({{"billing", 5'000}})));
  CHECK_FALSE(covers(second, deletion({{"billing", 35}, {"audit", 1}})));
}

TEST_CASE("change_plan: a result is done only if each broker has the change") {
  using enum change_state;
  const auto state = [](const std::vector<change_state>& parts) {
    change_result outcome;
    for (const auto one : parts)
      outcome.brokers.push_back({"broker", one});
    return outcome.state();
  };
  CHECK(state({done, done}) == done);
  CHECK(state({done, not_done}) == partly_done);
  CHECK(state({done, unknown}) == partly_done);
  CHECK(state({not_done, unknown}) == unknown);
  CHECK(state({not_done}) == not_done);
  CHECK(change_result{.error = failure{errc::request_timeout, "late"}}.state() == unknown);
  CHECK(change_result{.error = failure{errc::no_permission, "no"}}.state() == not_done);
}

TEST_CASE("backoff_text: each form is read back") {
  for (const auto* text : {"default", "30s", "100ms..2h", "1s..5mx3", "10s,1m,1h"})
    CHECK(backoff_text(parse_backoff(text).value()) == text);
  CHECK(parse_backoff("10s,1m")->customized_ms
        == std::vector<std::int64_t>{10'000, 10'000, 10'000, 60'000});
  for (const auto* text : {"", "5", "0s", "-1s", "25h", "2s..1s", "1s..", "1s,", "1s..2sx0"})
    CHECK_FALSE(parse_backoff(text));
}

TEST_CASE("backoff_text, plan_views: damaged text is refused, or is read as what it says") {
  const auto token = approval_token(approval_of(deletion({{"billing", 30}})));
  REQUIRE(approval_token(parse_approval_token(token).value()) == token);
  for (unsigned seed = 0; seed < 3'000; ++seed) {
    CAPTURE(seed);
    if (const auto read = parse_approval_token(test::mutated_text(token, seed)))
      CHECK(parse_approval_token(approval_token(*read)).value().losses == read->losses);
    for (const auto* text : {"100ms..2hx3", "10s,1m,1h"})
      if (const auto read = parse_backoff(test::mutated_text(text, seed)))
        CHECK(parse_backoff(backoff_text(*read)) == read);
  }
}

} // namespace change_plan_test
