#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "runtime/testing/scenario/report/report_page.hpp"
#include "runtime/testing/scenario/sample_run.hpp"

namespace report_page_test {

using namespace cafmq::scenario;
using namespace std::chrono_literals;

namespace {

const run_origin origin{"broker-crash.json", "cafmq scenario run broker-crash.json --seed 7", false,
                        7};

bool has(const std::string& page, std::string_view text) {
  return page.find(text) != std::string::npos;
}

std::string between(const std::string& page, std::string_view begin, std::string_view end) {
  const auto from = page.find(begin);
  REQUIRE(from != std::string::npos);
  return page.substr(from + begin.size(), page.find(end, from) - from - begin.size());
}

nlohmann::json numbers_of(const std::string& page) {
  return nlohmann::json::parse(
    between(page, "<script type=\"application/json\" id=\"run\">", "</script>"));
}

std::size_t count(const std::string& page, std::string_view text) {
  std::size_t found = 0;
  for (auto at = page.find(text); at != std::string::npos; at = page.find(text, at + 1))
    ++found;
  return found;
}

} // namespace

TEST_CASE("report_page: it begins with the outcome, the story's sentence and how to repeat it") {
  const cafmq::test::sample_run sample;
  const auto page = report_page(sample.story, sample.played, origin);
  CHECK(page.starts_with("<!doctype html>"));
  CHECK(
    has(page, "All 8 checks passed</p>\n<h1>A broker is killed under load and comes back.</h1>"));
  CHECK(has(page, ">cafmq scenario run broker-crash.json --seed 7</code>"));
  CHECK(has(page, "seed 7"));
  CHECK(has(page, "<dd>1,900</dd>"));
  CHECK(has(page, "<span>broker-a was killed</span>"));
}

TEST_CASE("report_page: broken promises come first and lead to where they broke") {
  cafmq::test::sample_run sample;
  sample.played.verdicts[5] = {"all brokers tell the same of topics", false,
                               "broker-b has 3 queues", 1002ms, "broker-b"};
  const auto page = report_page(sample.story, sample.played, origin);
  CHECK(has(page, "1 of 8 checks failed"));
  const auto list = between(page, "<ul class=\"verdicts\"", "</ul>");
  CHECK(list.find("all brokers tell") < list.find("nothing acknowledged is lost"));
  CHECK(has(list, "<a href=\"#at=1.002&amp;lane=broker-b\">"));
}

TEST_CASE("report_page: text from outside stays text") {
  const std::string evil = "</script><script>alert('1')</script><!-- \" & \xFF";
  cafmq::test::sample_run sample;
  sample.story.says = evil;
  sample.story.brokers[0].name = evil;
  sample.played.verdicts[0] = {evil, false, evil, 1s, evil};
  sample.played.description = evil;
  for (auto& event : sample.played.run.events) {
    if (event.who == "broker-a") event.who = evil;
    if (!event.text.empty()) event.text = evil;
  }
  const auto page = report_page(sample.story, sample.played, {evil, evil, true, 1});
  CHECK_FALSE(has(page, "alert('1')</script>"));
  CHECK(count(page, "<script") == 2);
  CHECK(count(page, "</script>") == 2);
  CHECK(count(page, "<!--") == 0);
  CHECK(numbers_of(page)["lanes"][1]["name"].get<std::string>().starts_with("</script><script>"));
}

TEST_CASE("report_page: it needs nothing else") {
  const cafmq::test::sample_run sample;
  const auto page = report_page(sample.story, sample.played, origin);
  CHECK_FALSE(has(page, " src="));
  CHECK_FALSE(has(page, "<link"));
  CHECK_FALSE(has(page, "@import"));
  CHECK(count(page, "https://") == 0);
  CHECK(count(page, "http://") == 1); // the name of SVG, which nobody fetches
}

TEST_CASE("report_page: a run of 100,000 events and 100 members stays below a megabyte") {
  story of;
  of.brokers = {{"broker-a"}};
  of.clients = {{"shop", {}, sender_role{"orders"}}};
  played_story played;
  for (int i = 0; i < 100; ++i)
    of.clients.push_back({"billing-" + std::to_string(i), {}, member_role{"billing", "orders"}});
  for (int i = 0; i < 25'000; ++i) {
    const auto message = "shop " + std::to_string(i);
    const auto at = i * 10ms;
    const auto& member = of.clients[static_cast<std::size_t>(1 + i % 100)].name;
    const message_place place{"orders", "broker-a", i % 4, i / 4};
    played.run.events.push_back({at, happening::sent, "shop", message});
    if (i % 3 == 0)
      played.run.events.push_back(
        {at, happening::refused, "shop", message, {}, "no room " + message});
    else
      played.run.events.push_back({at, happening::acknowledged, "shop", message, place});
    played.run.events.push_back({at, happening::consumed, member, message, place});
    played.run.events.push_back({at, happening::said, member, "", {}, std::string(200, 'x')});
  }
  played.run.ended = 250s;
  const auto page = report_page(of, played, origin);
  CHECK(page.size() < 1'000'000);
  CHECK(has(page, "24,000 more lines were logged"));
}

TEST_CASE("report_page: a run that was stopped shows what everything held") {
  cafmq::test::sample_run sample;
  sample.played.verdicts.clear();
  sample.played.description = "broker-a: 4 queues";
  const auto page = report_page(sample.story, sample.played, origin);
  CHECK(has(page, "Stopped early"));
  CHECK(has(page, "<pre>broker-a: 4 queues</pre>"));
}

TEST_CASE("report_page: a story in which nothing happens has a page, too") {
  const auto page = report_page({}, {}, {});
  CHECK(numbers_of(page)["lanes"].size() == 1); // the name server
}

} // namespace report_page_test
