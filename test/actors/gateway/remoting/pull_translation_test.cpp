#include <doctest/doctest.h>

#include "actors/gateway/remoting/pull_translation.hpp"

namespace pull_translation_test {

using namespace cafmq;
using remoting::response_code;

namespace {

remoting::command pull(std::string_view flags) {
  remoting::command request;
  request.code = 11;
  request.fields = {
    {"consumerGroup", "g"}, {"topic", "T"},        {"queueId", "1"},
    {"queueOffset", "70"},  {"maxMsgNums", "32"},  {"sysFlag", flags},
    {"commitOffset", "60"}, {"subscription", "a"}, {"suspendTimeoutMillis", "15000"}};
  return request;
}

} // namespace

TEST_CASE("pull_translation: the bits of a pull say what counts in it") {
  const auto plain = gateway::read_pull(pull("0"));
  REQUIRE(plain);
  CHECK(plain->letter.from == queue_offset{70});
  CHECK(plain->letter.suspend.count() == 0);
  CHECK(plain->committed == no_offset);
  CHECK_FALSE(plain->has_filter);
  const auto full = gateway::read_pull(pull("7"));
  REQUIRE(full);
  CHECK(full->letter.suspend == std::chrono::seconds{15});
  CHECK(full->committed == queue_offset{60});
  CHECK(full->filter.codes == std::vector<std::int32_t>{'a'});
  auto wrong = pull("4");
  wrong.fields.emplace_back("expressionType", "SQL92");
  wrong.fields[7].second = "a >";
  CHECK(code_of(gateway::read_pull(wrong).error()) == errc::subscription_parse_failed);
}

TEST_CASE("pull_translation: each outcome has its code, and all have the offsets") {
  pulled_messages pulled{pull_status::found, {8}, {1}, {9}, 1, {}};
  const auto found = gateway::answer_of(pulled);
  CHECK(found.code == response_code::success);
  CHECK(found.fields[1] == std::pair<std::string_view, std::string>{"nextBeginOffset", "8"});
  const auto code = [&](pull_status status) {
    pulled.status = status;
    return gateway::answer_of(pulled).code;
  };
  CHECK(code(pull_status::no_new_message) == response_code::pull_not_found);
  CHECK(code(pull_status::no_matched_message) == response_code::pull_retry_immediately);
  CHECK(code(pull_status::offset_illegal) == response_code::pull_offset_moved);
  CHECK(code(pull_status::history_changed) == response_code::pull_offset_moved);
}

} // namespace pull_translation_test
