#include <doctest/doctest.h>

#include "runtime/console/cluster_history.hpp"
#include "runtime/console/traffic_rates.hpp"

namespace cluster_history_test {

using namespace cafmq;
using namespace cafmq::web;

namespace {

broker_report broker(const char* address, broker_duty duty, std::int64_t in) {
  broker_status status;
  status.replication.duty = duty;
  status.messages_in.total = in;
  status.started_at = 7;
  return {{{"shops"}, {"broker-a"}, 0, address}, status};
}

std::string last_event(const cluster_history& history) {
  return history.events().empty() ? "" : history.events().back().what;
}

} // namespace

TEST_CASE("cluster_history: rates and latencies of what happened between two looks") {
  cluster_history history;
  auto one = broker("a:1", broker_duty::leading, 100);
  one.status->work.sends.counts = {10, 0, 0};
  history.add({{one}, {}}, 10'000);
  CHECK(history.activities().empty());
  one.status->messages_in.total = 300;
  one.status->messages_out.total = 50;
  one.status->work.sends.counts = {10, 100, 0}; // from 20 to 50 us
  history.add({{one}, {}}, 12'000);
  REQUIRE(history.activities().size() == 1);
  CHECK(history.activities()[0].in == doctest::Approx(100));
  CHECK(history.activities()[0].out == doctest::Approx(25));
  CHECK(history.activities()[0].half_ms == doctest::Approx(0.035));
  CHECK(history.activities()[0].worst_ms == doctest::Approx(0.0497));
  one.status->started_at = 8; // it was started again, and counts from 0
  one.status->messages_in.total = 5;
  history.add({{one}, {}}, 14'000);
  CHECK(history.activities()[1].in == 0);
  CHECK(last_event(history) == "broker-a at a:1 was restarted");
}

TEST_CASE("cluster_history: tells what happened to masters, slaves and missing brokers") {
  cluster_history history;
  const auto master = broker("a:1", broker_duty::leading, 0);
  const auto slave = broker("a:2", broker_duty::following, 0);
  history.add({{master, slave}, {}}, 1'000);
  CHECK(history.events().empty()); // nothing has happened, as far as anybody knows
  history.add({{broker("a:2", broker_duty::leading, 0)}, {{{"shops"}, {"broker-a"}, 0, "a:1", 5}}},
              2'000);
  REQUIRE(history.events().size() == 2);
  CHECK(history.events()[0].what == "broker-a at a:1, the master, disappeared");
  CHECK(history.events()[0].is_bad);
  CHECK(last_event(history) == "broker-a at a:2 is the master");
  history.add(
    {{broker("a:1", broker_duty::following, 0), broker("a:2", broker_duty::leading, 0)}, {}},
    3'000);
  CHECK(last_event(history) == "broker-a at a:1 has joined");
  history.add(
    {{{{{"shops"}, {"broker-a"}, 0, "a:2"}, failure{errc::request_timeout, "silent"}}}, {}}, 4'000);
  CHECK(history.events()[3].what == "broker-a at a:1 disappeared");
  CHECK(last_event(history) == "broker-a at a:2 does not respond");
  auto refusing = broker("a:2", broker_duty::leading, 0);
  refusing.status->store.accepts_messages = false;
  history.add({{refusing}, {}}, 5'000);
  CHECK(last_event(history) == "broker-a at a:2 is not accepting messages");
}

TEST_CASE("quantile_ms: between the limits, and beyond the last one") {
  CHECK(quantile_ms({}, 0.5) == 0);
  duration_counts late;
  late.counts.assign(duration_counts::limits_us.size() + 1, 0);
  late.counts.back() = 3;
  CHECK(quantile_ms(late, 0.5) == doctest::Approx(30'000));
}

TEST_CASE("traffic_rates: a broker that begins anew has no negative rate") {
  traffic_rates rates;
  const traffic_rates::time_point start{std::chrono::hours{1}};
  using std::chrono::seconds;
  const auto counted = [](std::int64_t in, std::int64_t out) {
    return broker_traffic{
      {{{"orders"}, {}, in, 0}, {{"orders"}, {"mail"}, out, 0}, {{"orders"}, {"pay"}, 5, 0}}};
  };
  rates.add({{"a:1", counted(100, 10)}}, start);
  CHECK(rates.of({"orders"}).in == 0);
  rates.add({{"a:1", counted(120, 20)}}, start + seconds{2});
  CHECK(rates.of({"orders"}).in == doctest::Approx(10));
  CHECK(rates.of({"orders"}).out == doctest::Approx(5));
  rates.add({{"a:1", counted(1, 0)}}, start + seconds{4});
  CHECK(rates.of({"orders"}).in == 0);
  CHECK(rates.of({"unknown"}).out == 0);
}

TEST_CASE("traffic_rates: a broker that was silent for a while makes no peak") {
  traffic_rates rates;
  const traffic_rates::time_point start{std::chrono::hours{1}};
  using std::chrono::seconds;
  const auto stored = [](std::int64_t count) {
    return broker_traffic{{{{"orders"}, {}, count, 0}}};
  };
  rates.add({{"a:1", stored(1'000'000)}, {"b:1", stored(50)}}, start);
  rates.add({{"b:1", stored(70)}}, start + seconds{2});
  CHECK(rates.of({"orders"}).in == doctest::Approx(10));
  rates.add({{"a:1", stored(1'000'040)}, {"b:1", stored(90)}}, start + seconds{4});
  CHECK(rates.of({"orders"}).in == doctest::Approx(20));
  rates.add({{"a:1", stored(2'000'000)}}, start + std::chrono::minutes{20}); // it was forgotten
  CHECK(rates.of({"orders"}).in == 0);
}

} // namespace cluster_history_test
