#include <doctest/doctest.h>

#include "actors/client/client_news.hpp"

namespace client_news_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

const message_queue queue{{"orders"}, {"broker-a"}, {3}};

std::string sentence_of(const client_event& event) { return describe(event).sentence; }

} // namespace

TEST_CASE("client_news: each event is a line with a stable id and a sentence") {
  CHECK(sentence_of(broker_connected{"broker-a", "a:1", 0ms})
        == "connected to broker broker-a at a:1");
  CHECK(sentence_of(broker_connected{"broker-a", "a:1", 12'345ms})
        == "connected to broker broker-a at a:1 again after 12 s");
  CHECK(sentence_of(broker_lost{"broker-a", "a:1", "the connection was lost"})
        == "lost the connection to broker broker-a at a:1: the connection was lost");
  CHECK(sentence_of(brokers_back{client_role::producer, "shop", {"orders"}, 1'234ms, 1})
        == "topic orders can be reached again after 1.2 s; 1 message waited to be sent");
  CHECK(sentence_of(brokers_back{client_role::consumer, "billing", {"a", "b"}, 600s, 40})
        == "topics a, b can be reached again after 10 min; 40 messages waited for group billing");
  CHECK(sentence_of(queues_gained{"billing", {queue}})
        == "this consumer of group billing consumes 1 queue: orders/broker-a/3");
  CHECK(describe(queue_released{"billing", queue}).event == "queue-released");
}

TEST_CASE("client_news: many topics and queues make no endless line") {
  const std::vector<std::string> topics(1'000, "orders");
  CHECK(sentence_of(brokers_back{client_role::producer, "shop", topics, 1s, 0})
        == "1000 topics can be reached again after 1.0 s");
  CHECK(sentence_of(brokers_away{client_role::producer, "shop", topics, "no name server responds"})
        == "no name server responds; 999 other topics are also unreachable");
  CHECK(sentence_of(queues_lost{"billing", std::vector<message_queue>(1'000, queue)}).size() < 300);
}

TEST_CASE("client_news: the end of a trouble is as severe as its beginning") {
  CHECK(describe(broker_lost{}).severity == log::level::warn);
  CHECK(describe(broker_connected{{}, {}, 1s}).severity == log::level::warn);
  CHECK(describe(broker_connected{}).severity == log::level::info);
  CHECK(describe(brokers_away{}).severity == describe(brokers_back{}).severity);
  CHECK(describe(queue_held_up{}).severity == describe(queue_released{}).severity);
}

} // namespace client_news_test
