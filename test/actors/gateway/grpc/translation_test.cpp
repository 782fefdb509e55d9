#include <doctest/doctest.h>
#include <functional>

#include "actors/gateway/broker_terms.hpp"
#include "actors/gateway/grpc/call_headers.hpp"
#include "actors/gateway/grpc/client_handles.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/gateway/grpc/wire_values.hpp"
#include "actors/gateway/proxy_routing.hpp"
#include "actors/rules/client_traits.hpp"
#include "messages/client_software.hpp"
#include "messages/codec/base64.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/properties.hpp"

namespace translation_test {

using namespace cafmq;
using namespace cafmq::gateway;
using namespace cafmq::gateway::grpc;
using namespace std::chrono_literals;

namespace {

pb::Code code_after(const std::function<void(pb::Message&, pb::SystemProperties&)>& change) {
  pb::SendMessageRequest request;
  auto& message = *request.add_messages();
  message.mutable_topic()->set_name("orders");
  message.mutable_system_properties()->set_message_id("01");
  message.set_body("body");
  change(message, *message.mutable_system_properties());
  checked_send send;
  const auto found = read_send(request, "peer", send);
  return found.is_ok() ? unpack(send).code : found.code;
}

pb::Message from_record(const draft& content) {
  std::vector<std::uint8_t> bytes;
  encode_draft(bytes, content);
  pb::Message result;
  write(result, check_record(bytes).record);
  return result;
}

} // namespace

TEST_CASE("call_headers: the signature is accepted as each SDK writes it") {
  const std::string right = "EFFCDF6AE5EB2FA2D27416D5F184DF9C259A7C79"; // RFC 2202, test case 2
  const auto signer = [](const std::string& user, const std::string& signature) {
    return caller_of({.path = {},
                      .client = {},
                      .authorization = "MQv2-HMAC-SHA1 Credential=" + user
                                       + ", SignedHeaders=x-mq-date-time, Signature=" + signature,
                      .date_time = "what do ya want for nothing?"});
  };
  CHECK(signer("ann", right).is_signed_with("Jefe"));
  CHECK(signer("ann", "effcdf6ae5eb2fa2d27416d5f184df9c259a7c79").is_signed_with("Jefe"));
  CHECK(signer("ann//Rocketmq", right).user == "ann");
  CHECK(signer("", right).user.empty());
  CHECK_FALSE(signer("ann", right).is_signed_with("jefe"));
  CHECK_FALSE(signer("ann", right.substr(0, 2)).is_signed_with("Jefe"));
  CHECK_FALSE(signer("ann", "").is_signed_with("Jefe"));
  CHECK_FALSE(caller_of(call_headers{}).is_signed_with(""));
}

TEST_CASE("call_headers: calls share a caller only while they name the same one") {
  call_headers usual{"/a", "client-1", "Credential=ann, Signature=" + signature_of("noon", "key"),
                     "noon"};
  caller_cache cache;
  const auto caller_with = [&](std::string call_headers::*field, std::string value) {
    auto headers = usual;
    headers.*field = std::move(value);
    cache.of(std::make_shared<const call_headers>(usual));
    return cache.of(std::make_shared<const call_headers>(headers));
  };
  const auto first = caller_with(&call_headers::path, "/b");
  CHECK(first->is_signed_with("key"));
  CHECK(caller_with(&call_headers::path, "/c") == first);
  CHECK(caller_with(&call_headers::client, "client-2")->client.value == "client-2");
  CHECK(caller_with(&call_headers::language, "RUST")->language == "RUST");
  CHECK(caller_with(&call_headers::authorization, "Credential=bob")->user == "bob");
  CHECK_FALSE(caller_with(&call_headers::date_time, "night")->is_signed_with("key"));
}

TEST_CASE("call_headers: a timeout has up to eight digits and a unit") {
  const auto timeout = [](std::string_view text) {
    call_headers headers;
    headers.set("grpc-timeout", text);
    return headers.timeout.value_or(-1ms);
  };
  CHECK(timeout("2999123u") == 2'999ms);
  CHECK(timeout("99999999H") == 99'999'999h);
  for (const auto* wrong : {"", "S", "5", "-5S", "5x", "123456789S"})
    CHECK(timeout(wrong) == -1ms);
}

TEST_CASE("client_handles: a handle reads back whole, and nonsense is none") {
  const delivery given{{"broker a"}, {{{"orders"}, {3}}, {17, 5}, 99, {1'234}, 2}, 5'000};
  CHECK(decode_delivery(encode_delivery(given), {"orders"}) == given);
  for (const auto* wrong :
       {"", "1 2 3 a", "-1 0 1 0 0 0 0 a", "0 0 1 0 0 0 0 ", "0 9223372036854775807 1 0 0 0 0 a"})
    CHECK_FALSE(decode_delivery(wrong, {"orders"}));
  CHECK(decode_half(encode_half({{"a"}, {7}})) == half_place{{"a"}, {7}});
  CHECK_FALSE(decode_half("01AB"));
  CHECK(broker_in_recall_handle(base64_url("v1 orders a 5 key")) == broker_name{"a"});
  CHECK_FALSE(broker_in_recall_handle("!"));
}

TEST_CASE("message_translation: each invalid part has its code") {
  CHECK(code_after([](auto&, auto&) {}) == pb::OK);
  CHECK(code_after([](auto& m, auto&) { m.mutable_topic()->set_name("a b"); }) == 40'002);
  CHECK(code_after([](auto&, auto& s) { s.set_tag("a|b"); }) == 40'004);
  CHECK(code_after([](auto&, auto& s) { s.add_keys("a\2DELAY\1"); }) == 40'005);
  CHECK(code_after([](auto&, auto& s) { s.set_message_group(std::string(64, 'g')); }) == 40'006);
  CHECK(code_after([](auto& m, auto&) { m.add_user_properties()->set_key("DELAY"); }) == 40'007);
  CHECK(code_after([](auto&, auto& s) { s.set_message_id(" "); }) == 40'009);
  CHECK(code_after([](auto&, auto& s) { s.set_born_host("\2"); }) == 40'000);
  CHECK(code_after([](auto&, auto& s) { s.set_body_encoding(pb::GZIP); }) == 40'016);
  CHECK(code_after([](auto& m, auto&) { m.clear_body(); }) == 41'302);
  CHECK(code_after([](auto&, auto& s) { s.set_lite_topic("a chat"); }) == 40'020);
}

TEST_CASE("message_translation: a record of another protocol arrives plain, as valid text") {
  for (const auto kind : {compression::zlib, compression::lz4, compression::zstd}) {
    const auto packed = *compress("abc", kind, 5);
    const auto got =
      from_record({.topic = "orders",
                   .sys_flag = compression_flags(kind),
                   .body = packed,
                   .properties = "TAGS\1t\2KEYS\1a b\2WAIT\1true\2own\1\xFF\xC3\xA4"});
    const auto& own = got.system_properties();
    CHECK(got.body() == "abc");
    CHECK(own.body_encoding() == pb::IDENTITY);
    CHECK(own.body_digest().checksum() == "900150983CD24FB0D6963F7D28E17F72");
    CHECK(own.message_id().size() == 32);
    CHECK(own.keys_size() == 2);
    REQUIRE(got.user_properties_size() == 1);
    CHECK(got.user_properties(0).value() == "\xEF\xBF\xBD\xC3\xA4");
  }
  const auto damaged = from_record({.topic = "t", .sys_flag = 1, .body = "abc", .properties = {}});
  CHECK(damaged.system_properties().body_encoding() == pb::GZIP);
}

TEST_CASE("message_translation: each SDK gets a large body in a form that it can take") {
  const std::string body(20'000'000, 'x');
  const auto large =
    from_record({.topic = "t",
                 .sys_flag = compression_flags(compression::zstd) | sys_flag::compressed,
                 .body = *compress(body, compression::zstd, 1),
                 .properties = {}});
  auto got = large;
  CHECK(fit_for(grpc_traits_of({"PYTHON", ""}), got));
  CHECK(got.system_properties().body_encoding() == pb::IDENTITY);
  CHECK(got.body().size() == body.size());
  CHECK_FALSE(fit_for(grpc_traits_of({"RUST", ""}), got));
  REQUIRE(fit_for(grpc_traits_of({"NODE_JS", ""}), got));
  CHECK(got.system_properties().body_encoding() == pb::GZIP);
  CHECK(got.body().starts_with("\x1F\x8B"));
  CHECK(got.system_properties().body_digest().checksum()
        != large.system_properties().body_digest().checksum());
  CHECK(from_record({.topic = "t", .sys_flag = 1, .body = got.body(), .properties = {}})
          .system_properties()
          .body_digest()
          .checksum()
        == large.system_properties().body_digest().checksum());
}

TEST_CASE("message_translation: a zlib body that stays packed arrives as gzip") {
  pb::Message message;
  message.mutable_system_properties()->set_body_encoding(pb::GZIP);
  message.set_body(*compress("abc", compression::zlib, 5));
  REQUIRE(fit_for(grpc_traits_of({"NODE_JS", ""}), message));
  CHECK(message.body().starts_with("\x1F\x8B"));
  CHECK(from_record({.topic = "t", .sys_flag = 1, .body = message.body(), .properties = {}}).body()
        == "abc");
}

TEST_CASE("message_translation: a corrupt body goes only to an SDK that fails it alone") {
  auto damaged = from_record({.topic = "t", .sys_flag = 1, .body = "abc", .properties = {}});
  CHECK(fit_for(grpc_traits_of({"JAVA", "5.2.2"}), damaged));
  for (const auto* language : {"PYTHON", "NODE_JS", "RUST", "OTHER"})
    CHECK_FALSE(fit_for(grpc_traits_of({language, ""}), damaged));
}

TEST_CASE("wire_values: surrogates, overlong and truncated characters are replaced") {
  CHECK(valid_text("a\xF0\x9F\x98\x80\xE2\x82\xAC") == "a\xF0\x9F\x98\x80\xE2\x82\xAC");
  for (const std::string wrong : {"\xED\xA0\x80", "\xC0\xAF", "\xE2\x82", "\xF4\x90\x80\x80"})
    CHECK(valid_text(wrong).size() == 3 * wrong.size());
}

TEST_CASE("wire_values: only bodies may make a request large") {
  pb::SendMessageRequest request;
  request.add_messages()->set_body(std::string(4'000'000, 'x'));
  CHECK(is_cheap_to_parse(request.SerializeAsString(), true));
  CHECK_FALSE(is_cheap_to_parse(request.SerializeAsString(), false));
  std::string empty_messages;
  for (int i = 0; i < 600'000; ++i)
    empty_messages.append("\x0A", 2);
  CHECK_FALSE(is_cheap_to_parse(empty_messages, true));
}

TEST_CASE("setup_translation: consumers get their group's order and retry policy") {
  const auto backoff = [](const group_settings& group) {
    pb::Settings settings;
    complete_for_consumer(settings, group);
    CHECK(settings.subscription().fifo() == group.consume_orderly);
    CHECK(settings.backoff_policy().max_attempts() == group.retry_times_max + 1);
    std::vector<std::int64_t> result;
    for (const auto& wait : settings.backoff_policy().customized_backoff().next())
      result.push_back(duration_of(wait).count());
    return result;
  };
  group_settings group;
  CHECK(backoff(group).size() == 18);
  group.consume_orderly = true;
  group.retry_times_max = 4;
  group.retries.customized_ms = {100, 200, 300};
  CHECK(backoff(group) == group.retries.customized_ms);
  group.retries = {true, {{1'000, 5'000, 2}}};
  CHECK(backoff(group) == std::vector<std::int64_t>{1'000, 2'000, 4'000, 5'000});
  pb::Settings of_node;
  of_node.mutable_user_agent()->set_language(pb::NODE_JS);
  complete_for_consumer(of_node, {});
  CHECK(duration_of(of_node.backoff_policy().exponential_backoff().max()) == 2h);
}

TEST_CASE("broker_terms: a proxy demands the TLS that the broker demands") {
  const auto admitted = [](const std::vector<std::string>& settings) {
    std::string result;
    for (const auto client :
         {client_transport::clear_text, client_transport::encrypted, client_transport::certified})
      result += terms_of("a", settings, client).refusal ? '-' : '+';
    return result;
  };
  CHECK(admitted({"node.tlsServerMode=PERMISSIVE", "node.tlsServerTrustCertPath="}) == "+++");
  CHECK(admitted({"node.tlsServerMode=ENFORCING", "node.tlsServerTrustCertPath="}) == "-++");
  CHECK(admitted({"node.tlsServerMode=PERMISSIVE", "node.tlsServerTrustCertPath=ca.pem"}) == "--+");
  CHECK(admitted({}) == "---");
  CHECK(terms_of("a", {"store.maxMessageSize=77"}, {}).body_bytes_max == 77);
}

TEST_CASE("proxy_routing: only a message group waits for a broker without a master") {
  topic_route route{{"orders"},
                    {{{"a"}, 4, 4, 6}, {{"b"}, 4, 4, 6}, {{"c"}, 4, 4, permission::read}},
                    {{{}, {"a"}, {{0, "a0"}}}, {{}, {"b"}, {{0, "b0"}, {1, "b1"}}}}};
  const auto places = [&] {
    std::vector<message_queue> result;
    result.reserve(200);
    for (int group = 0; group < 200; ++group)
      result.push_back(*queue_of_group(route, std::to_string(group)));
    return result;
  };
  const auto before = places();
  CHECK(std::set(before.begin(), before.end()).size() == 8);
  CHECK(queue_in_turn(route, 5)->broker.value == "b");
  route.brokers.back().addresses.erase(0);
  CHECK(places() == before);
  CHECK(queue_in_turn(route, 5)->broker.value == "a");
  CHECK(address_of(route.brokers.back(), replica_use::master).empty());
  CHECK(address_of(route.brokers.back(), replica_use::reader) == "b1");
  route.queues = {route.queues.back()};
  CHECK_FALSE(queue_in_turn(route, 0));
}

TEST_CASE("D13: an id keeps its broker in any turn, and moves only while that one is avoided") {
  const topic_route route{
    {"orders"},
    {{{"a"}, 4, 4, 6}, {{"b"}, 4, 4, 6}, {{"c"}, 4, 4, 6}},
    {{{}, {"a"}, {{0, "a0"}}}, {{}, {"b"}, {{0, "b0"}}}, {{}, {"c"}, {{0, "c0"}}}}};
  const auto choice = [&](std::int32_t hash, std::uint32_t turn, master_state of_b) {
    return *queue_for_retries(route, hash, turn, [=](const broker_route& one) {
      return one.broker.value == "b" ? of_b : master_state::serving;
    });
  };
  std::set<message_queue> used;
  for (std::int32_t hash = 0; hash < 12; ++hash) {
    const auto first = choice(hash, 0, master_state::serving);
    for (std::uint32_t turn = 0; turn < 4; ++turn) {
      const auto again = choice(hash, turn, master_state::serving);
      CHECK(again.queue.broker == first.queue.broker);
      used.insert(again.queue);
    }
    const auto without_b = choice(hash, 0, master_state::avoided);
    const auto with_b_again = choice(hash, 0, master_state::returned);
    CHECK((without_b.queue == first.queue) == (first.queue.broker.value != "b"));
    CHECK(with_b_again.queue == first.queue);
    CHECK(std::set{first.brokers, without_b.brokers, with_b_again.brokers}.size() == 3);
  }
  CHECK(used.size() == 12);
}

} // namespace translation_test
