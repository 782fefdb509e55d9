#include <doctest/doctest.h>

#include "actors/broker/reading/rate_limiter.hpp"

using namespace std::chrono_literals;

namespace cafmq::rate_limiter_test {

struct stage {
  rate_limiter limiter;
  rate_limiter::time_point now{1h};
  rate_limiter::ticket last = 0;

  explicit stage(double rate) { limiter.set_rate(rate, now); }

  /// What a request gets at once, of an endless backlog.
  std::int32_t take(std::int32_t count) {
    limiter.add(++last, {{"orders"}, "0", count, now}, now);
    const auto admitted = limiter.next(now).value_or(rate_limiter::admission{}).count;
    if (admitted > 0) limiter.settle(admitted, admitted, now);
    return admitted;
  }

  /// Each source always has a request, which times out after 15 s. Returns their messages.
  std::map<std::string, int> saturate(std::vector<rate_limiter::request> sources,
                                      std::chrono::seconds time) {
    std::map<rate_limiter::ticket, rate_limiter::request> open;
    std::map<std::string, int> result;
    const auto ask = [&](rate_limiter::request one) {
      one.deadline = now + 15s;
      limiter.add(++last, one, now);
      open.emplace(last, std::move(one));
    };
    std::ranges::for_each(sources, ask);
    for (const auto end = now + time; now < end; now = limiter.next_event(now).value_or(end))
      while (const auto admitted = limiter.next(now)) {
        auto one = open.extract(admitted->id).mapped();
        if (admitted->count > 0) {
          result[one.topic.value + one.source] += admitted->count;
          limiter.settle(admitted->count, admitted->count, now);
        }
        ask(std::move(one));
      }
    return result;
  }
};

TEST_CASE("rate limits: a broker gets what the others leave, and at least an equal share") {
  CHECK(rate_share(900, {}) == 900);
  CHECK(rate_share(900, {900, 900}) == 300);
  CHECK(rate_share(900, {900, 100}) == 400);
  CHECK(rate_share(900, {0, 100}) == 800);
}

TEST_CASE("rate limits: topics take turns, and so do their queues, although requests time out") {
  std::vector<rate_limiter::request> sources;
  sources.reserve(33);
  for (int queue = 0; queue < 32; ++queue)
    sources.push_back({{"bulk"}, std::to_string(queue), 32});
  sources.push_back({{"urgent"}, "", 32});
  auto served = stage{1}.saturate(sources, 128s);
  CHECK(served.extract("urgent").mapped() == 64);
  CHECK(served.size() == 32);
  for (const auto& [queue, count] : served)
    CHECK(count == 2);
}

TEST_CASE("rate limits: the limit holds for all batch sizes") {
  for (const int rate : {3, 100, 50'000})
    for (const int batch : {1, 32, 4'096}) {
      const auto served = stage{static_cast<double>(rate)}.saturate({{{"a"}, "", batch}}, 10s);
      CHECK(served.at("a") >= rate * 10 - rate / 10);
      CHECK(served.at("a") <= rate * 11);
    }
}

TEST_CASE("rate limits: a consumer below its limit gets whole batches") {
  for (const int batch : {1, 32, 500}) {
    stage s{10};
    s.take(batch);
    for (int round = 0; round < 5; ++round) {
      s.now += batch * 110ms;
      CHECK(s.take(batch) == batch);
    }
  }
}

TEST_CASE("rate limits: a consumer that waits for messages saves the tokens of one second") {
  stage s{10};
  s.take(500);
  s.limiter.count_long_polls(1, s.now);
  s.now += 1h;
  s.limiter.count_long_polls(-1, s.now);
  CHECK(s.take(500) == 10);
  CHECK(s.take(500) == 0);
}

} // namespace cafmq::rate_limiter_test
