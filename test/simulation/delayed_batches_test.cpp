#include <doctest/doctest.h>

#include "actors/client/remoting/remote_line.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/recall.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "support/producing_stage.hpp"

namespace cafmq::test::delayed_batches_test {

using namespace std::chrono_literals;

message delayed_order(std::string_view by, std::string_view delay) {
  message result{{"orders"}, {}};
  result.set(by, delay);
  return result;
}

void check_results_locate_their_messages(producing_stage& s) {
  for (const auto& result : s.ended->stored) {
    const auto place = parse_offset_message_id(result.offset_msg_id());
    REQUIRE(place);
    const auto found = s.ask<found_messages>(view_message{place->position});
    REQUIRE(found);
    const auto record = check_record(found->records.span()).record;
    CHECK(find_property(record.properties, property::unique_key) == result.msg_id());
    CHECK(record.offset.value == result.queue_offset());
  }
}

TEST_CASE("delayed batches: each result locates its message, and all are delivered in order") {
  producing_stage s;
  SUBCASE("a level") { s.send_async(100, delayed_order(property::delay, "2")); }
  SUBCASE("a timer") { s.send_async(100, delayed_order(property::delay_seconds, "5")); }
  s.system.advance(1s);
  REQUIRE(s.ended->stored.size() == 100);
  CHECK(s.requests.size() < 10);
  check_results_locate_their_messages(s);
  CHECK(s.bodies().empty());
  s.system.advance(10s);
  CHECK(s.bodies() == producing_stage::numbers_below(100));
}

TEST_CASE("delayed batches: one message of a batch is recalled, and the others are delivered") {
  producing_stage s;
  s.send_async(3, delayed_order(property::delay_seconds, "30"));
  s.system.advance(1s);
  REQUIRE(s.requests == std::vector<std::int32_t>{3});
  REQUIRE(s.ended->stored.size() == 3);
  CHECK(s.ask<message_recalled>(recall_message{s.ended->stored[1].msg_id()}));
  s.system.advance(40s);
  CHECK(s.bodies() == std::vector<std::string>{"0", "2"});
}

TEST_CASE("delayed batches: a batch whose response is lost is stored once") {
  producing_stage s;
  s.network.loses = [](auto, auto, const caf::message& sent) {
    return sent.match_elements<send_receipt>();
  };
  s.send_async(10, delayed_order(property::delay_seconds, "30"));
  s.system.advance(200ms);
  REQUIRE(s.requests.size() == 1);
  s.network.loses = nullptr;
  s.kill("a");
  REQUIRE_FALSE(s.start("a"));
  s.system.advance(3s);
  CHECK(s.requests.size() > 1);
  CHECK(s.ended->stored.size() == 10);
  check_results_locate_their_messages(s);
  s.system.advance(40s);
  CHECK(s.bodies() == producing_stage::numbers_below(10));
}

TEST_CASE("delayed batches: the remoting protocol has them, too") {
  client_config application;
  application.protocol = client_protocol::rocketmq;
  int frames = 0;
  producing_stage s{application};
  s.network.watch = [&](auto, auto, const caf::message& sent) {
    frames += sent.match_elements<remote::frames_to_send>() ? 1 : 0;
  };
  SUBCASE("a level") { s.send_async(100, delayed_order(property::delay, "2")); }
  SUBCASE("a timer") { s.send_async(100, delayed_order(property::delay_seconds, "5")); }
  s.system.advance(1s);
  REQUIRE(s.ended->stored.size() == 100);
  CHECK(frames < 20);
  check_results_locate_their_messages(s);
  CHECK(s.bodies().empty());
  s.system.advance(10s);
  CHECK(s.bodies() == producing_stage::numbers_below(100));
}

} // namespace cafmq::test::delayed_batches_test
