#include <doctest/doctest.h>

#include "actors/client/producer/open_requests.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"

namespace open_requests_test {

using namespace cafmq;
using namespace std::chrono_literals;

namespace {

struct fixture {
  open_requests requests{{"client"}, {"shop"}};
  open_requests::time_point now{1h};
  std::vector<std::string> outcomes;

  message ask(std::chrono::milliseconds timeout = 3s) {
    message question{{"orders"}, "a book"};
    requests.begin(question, "c", timeout, now, [this](const auto& answer) {
      outcomes.emplace_back(answer ? std::string{answer->message().body()}
                                   : describe(code_of(answer.error())));
    });
    return question;
  }
  static take_reply reply(const message& to, const std::string& body) {
    std::string properties;
    std::vector<std::uint8_t> record;
    append_property(properties, property::correlation_id, to.get(property::correlation_id));
    draft answer;
    answer.topic = "c_REPLY_TOPIC";
    answer.body = body;
    answer.properties = properties;
    encode_draft(record, answer);
    return {{"client"}, {"broker-a"}, byte_block{std::move(record)}};
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "open_requests: each answer comes to its question, and once") {
  const auto first = ask(), second = ask();
  CHECK(first.get(property::reply_to_client) == "client");
  CHECK(first.get(property::time_to_live) == "3000");
  requests.take(reply(second, "2"));
  requests.take(reply(second, "again"));
  requests.take(reply({{"orders"}, "x"}, "nobody's"));
  requests.take({{"client"}, {"broker-a"}, {}});
  requests.take(reply(first, "1"));
  CHECK(outcomes == std::vector<std::string>{"2", "1"});
  CHECK(requests.idle());
}

TEST_CASE_FIXTURE(fixture, "open_requests: one without an answer ends at its time") {
  const auto quick = ask(10ms);
  ask();
  requests.expire(now + 9ms);
  CHECK(outcomes.empty());
  requests.expire(now + 10ms);
  CHECK(outcomes == std::vector<std::string>{describe(errc::request_timeout)});
  requests.take(reply(quick, "late"));
  requests.abandon();
  CHECK(outcomes.size() == 2);
  CHECK(outcomes[1] == describe(errc::client_closed));
}

} // namespace open_requests_test
