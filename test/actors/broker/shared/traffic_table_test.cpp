#include <doctest/doctest.h>

#include "actors/broker/shared/load.hpp"
#include "messages/admin/traffic.hpp"

namespace traffic_table_test {

using namespace cafmq;

namespace {

struct fixture {
  broker_counters counters;
  std::shared_ptr<topic_meter> orders = counters.topics.of({"orders"});

  void pull(const group_name& group, std::int32_t count) {
    local_pull pull;
    pull.group = group;
    pulled_messages found;
    found.count = count;
    found.records = byte_block{{1, 2, 3, 4, 5}};
    counters.count_pulled(pull, found, orders.get(), now);
  }
  topic_meter::time_point now{};
  auto all() const { return counters.topics.all().topics; }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "traffic_table: what was stored, and what each group was given") {
  CHECK(all().empty());
  orders->count_in(message_type::normal, {{3}, 300}, now);
  orders->count_in(message_type::delay, {{1}, 100}, now);
  pull({"mail"}, 0); // no line for nothing
  CHECK(all().size() == 2);
  pull({"mail"}, 2);
  REQUIRE(all().size() == 3);
  CHECK(all()[0].messages == 3);
  CHECK(all()[1].type == message_type::delay);
  CHECK(all()[2].group.value == "mail");
  CHECK(all()[2].bytes == 5);
}

TEST_CASE_FIXTURE(fixture, "traffic_table: deleted topics and groups do not come back") {
  pull({"mail"}, 2);
  pull({"pay"}, 2);
  counters.topics.forget(group_name{"mail"});
  REQUIRE(all().size() == 1);
  CHECK(all()[0].group.value == "pay");
  counters.topics.forget(topic_name{"orders"});
  orders->count_in(message_type::normal, {{1}, 1}, now); // a late one
  pull({"pay"}, 1);
  CHECK(all().empty());
  CHECK(counters.topics.find({"orders"}) == nullptr);
}

TEST_CASE_FIXTURE(fixture, "traffic_table: the rate of bytes follows the sizes of that time") {
  using namespace std::chrono_literals;
  orders->count_in(message_type::normal, {{1}, 1'000}, now);
  pull({"mail"}, 1);
  now += 10min;
  orders->count_in(message_type::normal, {{2}, 20}, now);
  pull({"mail"}, 2);
  CHECK(orders->stored().bytes.counts(now).minute == 20);
  CHECK(orders->stored().bytes.counts(now).hour == 1'020);
  CHECK(orders->stored().messages.counts(now).minute == 2);
  CHECK(orders->delivered({"mail"}).messages.counts(now).minute == 2);
  CHECK(orders->delivered({"mail"}).bytes.counts(now).hour == 10);
  CHECK(orders->delivered({"pay"}).messages.total() == 0);
}

TEST_CASE_FIXTURE(fixture, "traffic_table: those who only look count for nothing") {
  pull({"TOOLS_CONSUMER"}, 2);
  CHECK(all().empty());
  CHECK(counters.messages_out == 0);
}

TEST_CASE("duration_meter: a limit belongs to the class below it") {
  using namespace std::chrono_literals;
  duration_meter meter;
  for (const auto us : {20, 21, 50})
    meter.count(std::chrono::microseconds{us});
  meter.count(1h);
  const auto counts = meter.counts();
  CHECK(counts.counts[0] == 1);
  CHECK(counts.counts[1] == 2);
  CHECK(counts.counts.back() == 1);
  CHECK(counts.total_us == 3'600'000'091);
}

TEST_CASE_FIXTURE(fixture, "traffic_table: a group has also got past what its filter leaves out") {
  local_pull request;
  request.group = {"mail"};
  request.queue = {2};
  pulled_messages nothing;
  nothing.next = {40};
  counters.count_pulled(request, nothing, orders.get(), now);
  CHECK(orders->given({"mail"}, {2}).value == 40);
  CHECK(orders->given({"mail"}, {1}).value == 0);
  CHECK(orders->given({"pay"}, {2}).value == 0);
}

} // namespace traffic_table_test
