#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/io/basp/header.hpp>
#include <doctest/doctest.h>
#include <vector>

#include "messages/errors.hpp"
#include "messages/reason_transport.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/refusal.hpp"

namespace error_reasons_test {

using namespace cafmq;

const std::string misleading = "it has a body of 3 lite subscriptions";

/// As BASP writes and reads a payload.
caf::message transmitted(const caf::message& content, bool is_receiver_released = false) {
  caf::actor_system_config config;
  config.set("scheduler.policy", caf::atom("testing"));
  if (!is_receiver_released) register_reason_reader(config);
  caf::actor_system system{config};
  std::vector<char> bytes;
  std::vector<caf::strong_actor_ptr> stages;
  caf::binary_serializer sink{system, bytes};
  sink.skip(caf::io::basp::header_size);
  REQUIRE_FALSE(sink(stages, content));
  const auto payload = std::span{bytes}.subspan(caf::io::basp::header_size);
  if (!is_receiver_released && has_reason_trailer(payload)) select_reason_reader(payload);
  caf::binary_deserializer source{system, payload.data(), payload.size()};
  caf::message result;
  REQUIRE_FALSE(source(stages, result));
  return result;
}

caf::error over_basp(const caf::error& sent, bool is_receiver_released = false) {
  const auto received = transmitted(caf::make_message(sent), is_receiver_released);
  REQUIRE(received.match_elements<caf::error>());
  return received.get_as<caf::error>(0);
}

caf::error received_as(const remoting::answer& answer) {
  remoting::command response;
  response.code = static_cast<std::int32_t>(answer.code);
  response.remark = answer.remark;
  for (const auto& [name, value] : answer.fields)
    response.fields.emplace_back(name, value);
  return remoting::error_in_native(response);
}

caf::error over_remoting(const caf::error& sent) {
  return received_as(remoting::native_failure(sent));
}

TEST_CASE("errors: a reason crosses both transports, whatever the sentence says") {
  for (int i = 1; i <= static_cast<int>(error_reason::static_topic); ++i) {
    const auto reason = static_cast<error_reason>(i);
    const auto sent = make_error(reason, misleading);
    for (const auto& received : {sent, over_basp(over_basp(sent)), over_remoting(sent)}) {
      CHECK(reason_of(received) == reason);
      CHECK(code_of(received) == code_of(sent));
      CHECK(sentence(received) == misleading);
    }
  }
  CHECK(reason_of(caf::error{}) == error_reason::none);
}

TEST_CASE("errors: a released peer gets a context of exactly one string") {
  const auto received = over_basp(make_quota_error("topic t"), true);
  REQUIRE(received.context().match_elements<std::string>());
  CHECK(sentence(received) == "rate quota exceeded: topic t");
}

TEST_CASE("errors: a reason does not displace the values behind its error") {
  const auto received = transmitted(caf::make_message(make_quota_error("topic t"), 7));
  CHECK(received.get_as<int>(1) == 7);
}

TEST_CASE("errors: a sentence that ends like a trailer gives no reason") {
  const std::string text{"busy\0\1", 6};
  for (const auto& sent :
       {make_error(errc::system_busy, text), error_of_released_peer(errc::system_busy, text)}) {
    const auto received = over_basp(sent);
    CHECK(sentence(received) == text);
    CHECK(reason_of(received) == error_reason::none);
  }
}

TEST_CASE("errors: the name of a topic gives no reason") {
  for (const std::string topic : {"body", "properties"})
    CHECK(
      reason_of(error_of_released_peer(errc::message_illegal, "topic " + topic + " needs a key"))
      == error_reason::none);
}

TEST_CASE("errors: a sentence gives a reason only if it comes from release 1.3") {
  for (const auto& original : {make_quota_error("topic t"), make_layout_error("topic t"),
                               make_error(error_reason::body_too_large, misleading)}) {
    const auto code = code_of(original);
    const auto text = sentence(original);
    const auto released = error_of_released_peer(code, text);
    for (const auto& received : {over_basp(over_basp(released)), over_remoting(released),
                                 received_as({remoting::code_of(code), text})})
      CHECK(reason_of(received) == reason_of(original));
    const auto current = make_error(code, text);
    for (const auto& received : {current, over_basp(over_basp(current)), over_remoting(current),
                                 received_as(remoting::refusal_response(current))})
      CHECK(reason_of(received) == error_reason::none);
  }
  CHECK(sentence(make_layout_error("t")) == "the queue layout is changing: t");
}

} // namespace error_reasons_test
