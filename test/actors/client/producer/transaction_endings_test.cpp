#include <doctest/doctest.h>

#include "actors/client/producer/transaction_endings.hpp"
#include "messages/errors.hpp"
#include "support/deterministic_system.hpp"

using namespace std::chrono_literals;

namespace cafmq::transaction_endings_test {
namespace {

struct fixture {
  test::deterministic_system system;
  std::map<broker_name, broker_handle> links{
    {{"broker-a"}, system.spawn_probe().as<broker_handle>()}};
  transaction_endings endings{{"shop"}, 3s};
  transaction_endings::time_point now{1h};
  std::vector<std::string> outcomes;

  void end(const std::string& key, transaction_state state = transaction_state::commit) {
    endings.accept({{"broker-a"},
                    {key, {0}, state},
                    [=, this](const caf::expected<transaction_end>& how) {
                      outcomes.push_back(
                        key + (how ? " " + std::to_string(static_cast<int>(*how)) : " failed"));
                    }},
                   now);
  }
};

using strings = std::vector<std::string>;

TEST_CASE_FIXTURE(fixture, "transaction_endings: others gather while a request is under way") {
  end("a");
  const auto first = endings.take_requests(links);
  REQUIRE(first.size() == 1);
  CHECK(first[0].content.producer_group.value == "shop");
  end("b");
  end("c");
  CHECK(endings.take_requests(links).empty());
  endings.answered(first[0].number, {{transaction_end::committed}});
  CHECK(outcomes == strings{"a 1"});
  const auto second = endings.take_requests(links);
  REQUIRE(second.size() == 1);
  CHECK(second[0].content.decisions.size() == 2);
  endings.answered(first[0].number, {{transaction_end::gone}}); // an old answer is nobody's
  CHECK(outcomes.size() == 1);
  endings.answered(second[0].number, {{transaction_end::committed, transaction_end::gone}});
  CHECK(outcomes == strings{"a 1", "b 1", "c 4"});
  CHECK(endings.idle());
}

TEST_CASE_FIXTURE(fixture, "transaction_endings: what a broker does not take is said again") {
  end("a");
  end("b");
  auto request = endings.take_requests(links);
  endings.failed(request.at(0).number);
  CHECK(endings.take_requests(links).empty()); // not at once
  endings.tick(now);
  request = endings.take_requests(links);
  REQUIRE(request.at(0).content.decisions.size() == 2);
  endings.answered(request[0].number, {{transaction_end::committed, transaction_end::open}});
  CHECK(outcomes == strings{"a 1"});
  endings.tick(now);
  CHECK(endings.take_requests(links).at(0).content.decisions.at(0).unique_key == "b");
  endings.tick(now + 3s);
  CHECK(outcomes == strings{"a 1", "b failed"});
  CHECK(endings.idle());
}

TEST_CASE_FIXTURE(fixture, "transaction_endings: a broker that lost power tells nobody") {
  end("a");
  CHECK(endings.take_requests(links).size() == 1);
  links[{"broker-a"}] = system.spawn_probe().as<broker_handle>(); // it is back
  CHECK(endings.take_requests(links).empty());
  endings.tick(now);
  CHECK(endings.take_requests(links).at(0).content.decisions.at(0).unique_key == "a");
  endings.tick(now + 3s); // this answer does not come either
  now += 3s;
  end("b");
  CHECK(endings.take_requests(links).at(0).content.decisions.at(0).unique_key == "b");
}

TEST_CASE_FIXTURE(fixture, "transaction_endings: a late answer changes nothing any more") {
  end("a");
  const auto request = endings.take_requests(links);
  endings.tick(now + 3s);
  CHECK(outcomes == strings{"a failed"});
  endings.answered(request.at(0).number, {{transaction_end::open}});
  endings.tick(now + 4s);
  CHECK(endings.take_requests(links).empty());
  end("b");
  endings.abandon();
  CHECK(outcomes == strings{"a failed", "b failed"});
  CHECK(endings.idle());
}

TEST_CASE_FIXTURE(fixture, "X5 transaction_endings: only its master ends an unconfirmed half") {
  endings.accept({.broker = {"broker-a"},
                  .decision = {"unconfirmed", {2}, transaction_state::rollback},
                  .is_confirmed = false,
                  .master = links.begin()->second},
                 now);
  end("confirmed");
  const auto repeat = [&](const std::vector<transaction_endings::request>& lost) {
    endings.failed(lost.at(0).number);
    endings.tick(now);
    return endings.take_requests(links);
  };
  auto requests = repeat(endings.take_requests(links));
  CHECK(requests.at(0).content.decisions.size() == 2);
  links.begin()->second = system.spawn_probe().as<broker_handle>();
  requests = repeat(requests);
  REQUIRE(requests.at(0).content.decisions.size() == 1);
  CHECK(requests[0].content.decisions[0].unique_key == "confirmed");
  endings.answered(requests[0].number, {{transaction_end::committed}});
  CHECK(endings.idle());
}

} // namespace
} // namespace cafmq::transaction_endings_test
