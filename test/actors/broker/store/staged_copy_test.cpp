#include <doctest/doctest.h>

#include "actors/broker/store/staged_copy.hpp"
#include "support/retention_stage.hpp"

namespace staged_copy_test {

using namespace cafmq;
using namespace cafmq::test;
using namespace std::chrono_literals;
using texts = std::vector<std::string>;

TEST_CASE("staged_copy: the former copy is served until the retained records are all here") {
  retention_stage master, learner;
  master.put_timer("pending", master.now + 300 * day_ms);
  master.expire();
  learner.put("orders", "former");
  auto& store = *learner.store;
  const auto other = master.store->view()->compare(store.extent());
  const auto piece = master.store->view()->read_retained({}, other.log.begin).value();
  const staged_copy::time_point start{};
  staged_copy staged;
  CHECK(staged.add(store, other.log, {}, start).value() == log_position{});
  const auto end = staged.add(store, other.log, piece.bytes.span(), start).value();
  CHECK(learner.all("orders") == texts{"former"});
  CHECK_FALSE(staged.add(store, other.log, piece.bytes.span(), start));

  begin_copy how{{}, 0, 0, other.log.epochs, true, other.log.begin, other.queue_starts, {}};
  texts expected;
  SUBCASE("after a short pause it resumes") {
    CHECK(staged.add(store, other.log, {}, start + 1min).value() == end);
    expected = {"pending"};
  }
  SUBCASE("after a long one it begins again") {
    CHECK(staged.add(store, other.log, {}, start + 1h).value() == log_position{});
  }
  SUBCASE("another log gets none of them") { ++how.epochs.back().number; }
  REQUIRE(store.begin_copy(how));
  REQUIRE(staged.install(store, how));
  CHECK(learner.all(timer_topic) == expected);
  CHECK(learner.directory.files("staged").value().empty());
}

} // namespace staged_copy_test
