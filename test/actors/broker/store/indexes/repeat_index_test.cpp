#include <doctest/doctest.h>

#include "actors/broker/store/indexes/key_holders.hpp"
#include "runtime/storage/memory_directory.hpp"
#include "support/faulty_directory.hpp"
#include "support/keyed_sends.hpp"
#include "support/store_stage.hpp"

namespace cafmq::repeat_index_test {

using namespace std::chrono_literals;
using test::keyed_batch;

struct keyed_store : test::store_stage<test::faulty_directory> {
  std::vector<log_position> positions;

  /// Over several segments, between other messages.
  keyed_store() {
    for (int i = 0; i < 40; ++i) {
      send(test::batch_of("bills", 0, test::numbered(0, 2)));
      positions.push_back(send(keyed_batch({{std::to_string(i)}}, 1h), true).first_position);
    }
  }
  int held() {
    int count = 0;
    for (int i = 0; i < 40; ++i)
      count += static_cast<int>(
        find_key_holders(*store->contents(), {"orders", std::to_string(i), 1h, now}).size());
    return count;
  }
};

TEST_CASE_FIXTURE(keyed_store, "repeat_index: a start finds all keys in the log") {
  SUBCASE("after a crash") {}
  SUBCASE("after a checkpoint and a crash") { flush(true); }
  SUBCASE("after a clean stop") { REQUIRE(store->close()); }
  SUBCASE("without the manifest") {
    REQUIRE(store->close());
    REQUIRE(directory.remove(manifest_path));
  }
  for (int start = 0; start < 2; ++start) {
    open();
    CHECK(held() == 40);
    CHECK(store->repeats().first_key() == positions.front());
    CHECK(store->repeats().shared()->until("orders") > now);
    CHECK(store->repeats().shared()->until("bills") == 0);
  }
}

TEST_CASE_FIXTURE(keyed_store, "repeat_index: a corrupt record costs only its own key") {
  REQUIRE(store->close());
  store.reset();
  directory.flip_bit("commitlog/00000000000000000000", positions[2].value + 3, 0);
  open();
  CHECK(held() >= 39);
}

TEST_CASE_FIXTURE(keyed_store,
                  "repeat_index: a truncation takes its keys, and a start finds later ones") {
  flush(true);
  begin_copy how;
  how.keep_until = positions[10];
  REQUIRE(store->begin_copy(how));
  CHECK(held() == 10);
  CHECK(store->repeats().keys().size() == 10);
  REQUIRE(store->lead(7));
  send(keyed_batch({{"39"}}, 1h), true);
  open();
  CHECK(held() == 11);
}

TEST_CASE_FIXTURE(keyed_store, "repeat_index: retention keeps the log while its keys count") {
  flush(true);
  const auto begin_after = [&](std::chrono::hours time) {
    store->repeats().expire(now + std::chrono::milliseconds{time}.count());
    return store->next_begin(now + std::chrono::milliseconds{100h}.count(), any_delete_hour);
  };
  CHECK(begin_after(0h).value == 0);
  CHECK(begin_after(2h) > positions.front());
  CHECK(store->repeats().keys().size() == 0);
  CHECK(store->repeats().shared()->until("orders") == 0);
  REQUIRE(store->close());
  open();
  CHECK(store->repeats().keys().size() == 0); // it has read nothing
}

} // namespace cafmq::repeat_index_test
