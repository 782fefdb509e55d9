#include <doctest/doctest.h>

#include "actors/rules/lag_sample.hpp"

namespace cafmq::lag_sample_test {

TEST_CASE("lag_sample: a lag is 0 only when all was read, and a moved offset is read again") {
  lag_sample sample;
  group_queue queue{{}, {}, {100}, {300}, {0}, 5'000, 90'000};
  const auto read_up_to = [&](std::int64_t end) {
    const auto read = sample.next_read(queue, {}, {});
    REQUIRE(read);
    pulled_messages found;
    found.status = pull_status::no_matched_message;
    found.next = {end};
    sample.take(*read, found);
    auto corrected = queue;
    sample.correct(corrected);
    CHECK(corrected.unmoved_ms == 0);
    return std::pair{read->from.value, corrected.lag() - corrected.excluded};
  };
  using result = std::pair<std::int64_t, std::int64_t>;
  CHECK(read_up_to(200) == result{100, 1});
  CHECK(read_up_to(300) == result{200, 0});
  CHECK_FALSE(sample.next_read(queue, {}, {}));
  queue.committed = {50};
  CHECK(read_up_to(300) == result{50, 0});
}

} // namespace cafmq::lag_sample_test
