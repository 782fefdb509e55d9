#include <atomic>
#include <doctest/doctest.h>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "actors/support/log_redirection.hpp"
#include "runtime/client/news_delivery.hpp"

using namespace cafmq;

TEST_CASE("news_delivery: lines and events come in their order, in one other thread") {
  std::vector<std::string> heard;
  const auto here = std::this_thread::get_id();
  {
    news_delivery news{{.log =
                          [&](const log_line& line) {
                            CHECK(std::this_thread::get_id() != here);
                            heard.push_back(line.event);
                          },
                        .event = [&](const client_event&) { heard.emplace_back("event"); }}};
    log::redirection lines{news.log()};
    log::debug("first", "");
    news.events()(broker_lost{"broker-a", "a:1", "it is a test"});
    log::info("last", "");
  }
  CHECK(heard == std::vector<std::string>{"first", "broker-lost", "event", "last"});
}

TEST_CASE("news_delivery: an exception in a callback harms nobody") {
  int heard = 0;
  {
    news_delivery news{{.log =
                          [&](const log_line&) {
                            ++heard;
                            throw std::runtime_error("thrown by a test");
                          },
                        .event = {}}};
    (*news.log())({log::level::info, "one", ""});
    (*news.log())({log::level::info, "two", ""});
  }
  CHECK(heard == 2);
}

TEST_CASE("news_delivery: a callback that is too slow misses lines, and is told how many") {
  std::promise<void> begun, go_on;
  std::vector<log_line> heard;
  {
    news_delivery news{{.log =
                          [&](const log_line& line) {
                            heard.push_back(line);
                            if (heard.size() > 1) return;
                            begun.set_value();
                            go_on.get_future().wait();
                          },
                        .event = {}}};
    (*news.log())({log::level::info, "first", ""});
    begun.get_future().wait();
    for (int i = 0; i < 10'007; ++i)
      (*news.log())({log::level::info, "more", ""});
    go_on.set_value();
  }
  REQUIRE(heard.size() == 10'002);
  CHECK(heard.back().event == "log-lines-dropped");
  CHECK(heard.back().text.starts_with("7 log lines"));
}

TEST_CASE("news_delivery: a callback may let the client go, and hears no more") {
  std::atomic<int> heard{0};
  std::promise<void> made, gone;
  std::unique_ptr<news_delivery> news;
  news = std::make_unique<news_delivery>(client_callbacks{.log =
                                                            [&](const log_line&) {
                                                              made.get_future().wait();
                                                              ++heard;
                                                              news.reset();
                                                              gone.set_value();
                                                            },
                                                          .event = {}});
  const auto log = news->log();
  (*log)({log::level::info, "one", ""});
  (*log)({log::level::info, "two", ""});
  made.set_value();
  gone.get_future().wait();
  (*log)({log::level::info, "three", ""});
  CHECK(heard == 1);
}

TEST_CASE("news_delivery: a line for standard error has its time, origin and severity") {
  const log_line line{
    log::level::warn, "broker-lost", "it is a test",
    std::chrono::system_clock::time_point{std::chrono::milliseconds{1'700'000'000'042}}};
  CHECK(to_text(line) == "2023-11-14T22:13:20.042Z cafmq warning broker-lost: it is a test");
}
