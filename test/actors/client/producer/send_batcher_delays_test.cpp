#include "batching_fixture.hpp"

namespace send_batcher_delays_test {

using namespace cafmq;
using cafmq::test::bodies_of;
using texts = std::vector<std::string>;

struct delays_fixture : cafmq::test::batching_fixture {
  delays_fixture() { sends.show(view_of({"a"}, {"a"}, 1), now); }

  void send_delayed(const std::string& body, std::string_view by, std::string_view delay) {
    message content{{"orders"}, body};
    content.set(by, delay);
    auto run = encoder.encode(content, 1'000);
    REQUIRE(run);
    watch_end(run->sends.front());
    sends.accept(std::move(*run), now);
  }

  /// Acknowledges all requests, and returns the bodies of each, joined.
  texts store_all() {
    texts requests;
    for (auto batches = sends.take_batches(); !batches.empty(); batches = sends.take_batches())
      for (const auto& one : batches) {
        auto& joined = requests.emplace_back();
        for (const auto& body : bodies_of(one))
          joined += body;
        sends.succeeded(one.number, {});
      }
    return requests;
  }
};

TEST_CASE_FIXTURE(delays_fixture, "send_batcher: delayed sends of one class share a request") {
  send_delayed("a", property::delay, "3");
  send_delayed("b", property::delay, "3");
  send_delayed("c", property::delay, "4");
  send_delayed("d", property::delay_seconds, "60");
  send_delayed("e", property::deliver_at, "2000");
  send_delayed("f", property::deliver_at, "1000"); // due
  send_delayed("g", property::deliver_at, "1000");
  send_delayed("h", property::delay, "0");
  sends.accept(one(send_mode::sync, "i"), now);
  CHECK(store_all() == texts{"ab", "c", "de", "f", "g", "hi"});
}

TEST_CASE_FIXTURE(delays_fixture, "send_batcher: a single delayed send that is not supported "
                                  "fails") {
  send_delayed("a", property::delay, "3");
  sends.failed(next_batch().number, make_error(errc::not_supported), now);
  REQUIRE(ends.size() == 1);
  CHECK(ends[0].code == errc::not_supported);
}

} // namespace send_batcher_delays_test
