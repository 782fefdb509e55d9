#include <doctest/doctest.h>

#include "runtime/console/lag_history.hpp"

namespace lag_history_test {

using namespace cafmq;
using web::lag_moment;

namespace {

group_summary consumers(const char* name, std::int64_t lag) {
  group_summary group;
  group.group = {name};
  group.lag = lag;
  return group;
}

} // namespace

TEST_CASE("lag history: a value every ten seconds, for each group of consumers") {
  web::lag_history lags;
  auto producers = consumers("shop", 0);
  producers.consumers = false;
  lags.add({consumers("billing", 5), producers}, 100'000);
  lags.add({consumers("billing", 6)}, 109'999);
  lags.add({consumers("billing", 7), consumers("mail", 1)}, 110'000);
  CHECK(lags.of({"billing"}, 0) == std::vector<lag_moment>{{100'000, 5}, {110'000, 7}});
  CHECK(lags.of({"billing"}, 100'000) == std::vector<lag_moment>{{110'000, 7}});
  CHECK(lags.of({"shop"}, 0).empty());
  lags.add({consumers("mail", 2)}, 120'000); // billing was deleted
  CHECK(lags.of({"billing"}, 0).empty());
  CHECK(lags.of({"mail"}, 0).size() == 2);
}

TEST_CASE("lag history: it keeps an hour") {
  web::lag_history lags;
  for (int i = 0; i < 400; ++i)
    lags.add({consumers("billing", i)}, 10'000 * (i + 1));
  const auto kept = lags.of({"billing"}, 0);
  CHECK(kept.size() == 360);
  CHECK(kept.back().lag == 399);
}

} // namespace lag_history_test
