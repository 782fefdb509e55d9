#include <doctest/doctest.h>

#include "actors/client/outage_watch.hpp"
#include "messages/errors.hpp"

namespace outage_watch_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const outage_watch::time_point start{std::chrono::hours{1}};

/// A topic on broker-a, whose link is up or down. Any handle will do for a link.
topic_view view(const std::string& topic, bool linked) {
  topic_view result;
  result.topic = {topic};
  result.addresses[{"broker-a"}] = "a:10911";
  if (!linked) return result;
  result.brokers.try_emplace({"broker-a"});
  result.readers.try_emplace({"broker-a"});
  return result;
}

topic_view unserved(const std::string& topic, errc why, const std::string& sentence) {
  topic_view result;
  result.topic = {topic};
  result.problem = static_cast<std::uint8_t>(why);
  result.problem_sentence = sentence;
  return result;
}

} // namespace

TEST_CASE("outage_watch: says once that no broker can be reached, and once that it is over") {
  outage_watch watch{client_role::consumer, "billing"};
  watch.show(view("orders", true), start);
  CHECK(watch.next_tick() == outage_watch::time_point::max());
  watch.show(view("orders", false), start);
  CHECK(watch.next_tick() == start + 1s);
  CHECK(watch.tick(start + 999ms).empty());
  auto news = watch.tick(start + 1s);
  REQUIRE(news.size() == 1);
  const auto& away = std::get<brokers_away>(news[0]);
  CHECK(away.topics == std::vector<std::string>{"orders"});
  CHECK(away.reason
        == "no broker of topic orders can be reached (broker-a at a:10911); group billing waits");
  watch.show(view("orders", false), start + 5s);
  CHECK(watch.tick(start + 10s).empty());

  watch.add_waiting({{"orders"}, {"broker-a"}, {0}}, 7); // before its return this is no news
  watch.show(view("orders", true), start + 12s);
  CHECK(watch.is_returning());
  watch.add_waiting({{"orders"}, {"broker-a"}, {0}}, 30);
  watch.add_waiting({{"orders"}, {"broker-a"}, {0}}, 500); // a later word about the same queue
  watch.add_waiting({{"orders"}, {"broker-a"}, {1}}, 4);
  CHECK(watch.tick(start + 12s).empty());
  news = watch.tick(watch.next_tick());
  REQUIRE(news.size() == 1);
  const auto& back = std::get<brokers_back>(news[0]);
  CHECK(back.away == 12s);
  CHECK(back.waiting == 34);
  CHECK(watch.next_tick() == outage_watch::time_point::max());
}

TEST_CASE("outage_watch: a short interruption is not worth a word") {
  outage_watch watch{client_role::producer, "shop"};
  watch.show(view("orders", false), start);
  watch.show(view("orders", true), start + 900ms);
  CHECK(watch.next_tick() == outage_watch::time_point::max());
  CHECK(watch.tick(start + 10s).empty());
}

TEST_CASE("outage_watch: brokers that go again at once were never back") {
  outage_watch watch{client_role::producer, "shop"};
  watch.show(view("orders", false), start);
  CHECK(watch.tick(start + 1s).size() == 1);
  watch.show(view("orders", true), start + 2s);
  watch.show(view("orders", false), start + 2100ms);
  CHECK(watch.tick(start + 9s).empty());
  watch.show(view("orders", true), start + 10s);
  CHECK(std::get<brokers_back>(watch.tick(start + 11s).at(0)).away == 10s);
}

TEST_CASE("outage_watch: topics that share their fate share an event") {
  outage_watch watch{client_role::producer, "shop"};
  watch.show(view("bills", false), start);
  watch.show(view("orders", false), start + 3ms);
  auto news = watch.tick(start + 1s);
  REQUIRE(news.size() == 1);
  CHECK(std::get<brokers_away>(news[0]).topics == std::vector<std::string>{"bills", "orders"});
  watch.show(view("bills", true), start + 5s);
  watch.show(view("orders", true), start + 5s);
  news = watch.tick(start + 6s);
  REQUIRE(news.size() == 1);
  CHECK(std::get<brokers_back>(news[0]).topics.size() == 2);
}

TEST_CASE("outage_watch: a topic that nobody serves is news for consumers, and no answer is none") {
  const auto missing = unserved("ordrs", errc::topic_not_exist, "topic ordrs does not exist");
  outage_watch consumer{client_role::consumer, "billing"};
  topic_view unanswered;
  unanswered.topic = {"ordrs"};
  consumer.show(unanswered, start);
  CHECK(consumer.tick(start + 5s).empty());
  consumer.show(missing, start);
  CHECK(std::get<brokers_away>(consumer.tick(start + 1s).at(0)).reason == missing.problem_sentence);
  outage_watch producer{client_role::producer, "shop"}; // each send says so
  producer.show(missing, start);
  CHECK(producer.tick(start + 1s).empty());
  producer.show(unserved("ordrs", errc::no_name_server, "no name server responds"), start);
  CHECK(producer.tick(start + 1s).size() == 1);
}

TEST_CASE(
  "outage_watch: with a slave in the master's place consumers go on, and producers do not") {
  auto orders = view("orders", true);
  outage_watch consuming{client_role::consumer, "billing"}, sending{client_role::producer, "shop"};
  orders.brokers.clear();
  consuming.show(orders, start);
  sending.show(orders, start);
  CHECK(consuming.tick(start + 2s).empty());
  CHECK(sending.tick(start + 2s).size() == 1);
}

} // namespace outage_watch_test
