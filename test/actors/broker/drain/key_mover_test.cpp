#include <doctest/doctest.h>

#include "actors/broker/drain/key_mover.hpp"
#include "actors/broker/store/indexes/key_holders.hpp"
#include "config/broker_config.hpp"
#include "messages/codec/repeat_records.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/keyed_sends.hpp"
#include "support/store_stage.hpp"

namespace cafmq::key_mover_test {

using namespace std::chrono_literals;

TEST_CASE("key_mover: the target gets each key that still counts, and no other") {
  test::store_stage<memory_directory> source, target;
  broker_config config;
  config.broker_name = "a";
  config.store = source.config;
  key_mover mover{source.store->view(), source.store->repeats().shared(), config};
  source.send(test::batch_of("orders", 0, test::numbered(0, 3)));
  CHECK(mover.is_done());
  source.send(test::keyed_batch({{"expired"}}, 1s));
  source.send(test::keyed_batch({{"deleted"}}, 1h, "bills"));
  REQUIRE(source.store->remove_topic({"bills"}));
  source.now += 2'000;
  std::vector<send_receipt> receipts;
  receipts.reserve(100);
  for (int i = 0; i < 100; ++i)
    receipts.push_back(source.send(test::keyed_batch({{std::to_string(i)}}, 1h)));
  int moved = 0;
  while (!mover.is_done()) {
    auto step = mover.read();
    REQUIRE(step);
    moved += step->batch.count;
    local_send batch{std::move(step->batch)};
    batch.was_accepted = true;
    if (batch.count > 0) target.send(batch);
    mover.advance(step->next);
  }
  CHECK(moved == 100);
  target.open();
  for (std::size_t i = 0; i < receipts.size(); ++i) {
    const auto found =
      find_key_holders(*target.store->contents(), {"orders", std::to_string(i), 1h, source.now});
    REQUIRE(found.size() == 1);
    CHECK(first_copy_of(found[0].record).offset == receipts[i].first_offset);
  }
}

} // namespace cafmq::key_mover_test
