#include <doctest/doctest.h>

#include "actors/gateway/remoting/send_translation.hpp"
#include "actors/gateway/send_preparation.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"

namespace send_translation_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

const session_facts facts{"DefaultCluster", "broker-a", 0x7F000001, 10911, 0x0A000001, 4711};

caf::expected<translated_send> read(const remoting::command& request) {
  unique_key_source keys{1, 2, 3, 0};
  return read_send(request, facts, keys, 1'000);
}

remoting::command send(std::string_view topic, std::string_view properties) {
  remoting::command request;
  request.code = 310;
  request.fields = {{"a", "PG"},  {"b", topic}, {"e", "2"},       {"f", "0"},
                    {"g", "999"}, {"h", "5"},   {"i", properties}};
  request.body = "hello";
  return request;
}

/// One message of a batch, as clients pack it.
std::string packed(std::string_view body, std::string_view properties) {
  std::string item(20, '\0');
  auto* bytes = reinterpret_cast<std::uint8_t*>(item.data());
  store_big_endian(bytes, static_cast<std::int32_t>(22 + body.size() + properties.size()));
  store_big_endian(bytes + 16, static_cast<std::int32_t>(body.size()));
  item.append(body).push_back('\0');
  item.push_back(static_cast<char>(properties.size()));
  return item.append(properties);
}

} // namespace

TEST_CASE("send_translation: a message keeps what its client gave it") {
  const auto sent = read(send("T", "KEYS\x01k\x02UNIQ_KEY\x01u1\x02POP_CK\x01old"));
  REQUIRE(sent);
  const auto& batch = std::get<local_send>(sent->letter);
  CHECK(batch.queue == queue_id{2});
  CHECK(batch.count == 1);
  const auto found = check_record(sent->drafts);
  REQUIRE(found.kind == record_kind::valid);
  CHECK(found.record.topic == "T");
  CHECK(found.record.body == "hello");
  CHECK(found.record.flag == 5);
  CHECK(found.record.born_timestamp == 999);
  CHECK(found.record.born_host.port == 4711);
  CHECK(found.record.properties == "KEYS\x01k\x02UNIQ_KEY\x01u1\x02");
  send_receipt receipt;
  receipt.first_offset = {7};
  const auto answer = answer_of(receipt, sent->sent, facts);
  CHECK(answer.fields[0].second == "7F00000100002A9F0000000000000000");
  CHECK(answer.fields[1].second == "2");
  CHECK(answer.fields[2].second == "7");
  CHECK(answer.fields[3].second == "u1");
}

TEST_CASE("send_translation: a request says where its answer goes, and each message has a key") {
  const auto sent = read(send("T", "REPLY_TO_CLIENT\x01"
                                   "c\x02"));
  REQUIRE(sent);
  const auto record = check_record(sent->drafts).record;
  CHECK(find_property(record.properties, "CLUSTER") == "DefaultCluster");
  CHECK(find_property(record.properties, "UNIQ_KEY").size() == unique_key_length);
}

TEST_CASE("send_translation: halves and messages for a retry topic take other ways") {
  CHECK(std::get<local_send>(read(send("T", "TRAN_MSG\x01true\x02"))->letter).half);
  auto again = send("%RETRY%g", "DELAY\x01"
                                "4\x02RETRY_TOPIC\x01T\x02");
  again.fields.emplace_back("j", "2");
  again.fields.emplace_back("l", "16");
  const auto sent = read(again);
  REQUIRE(sent);
  const auto& letter = std::get<return_messages>(sent->letter);
  CHECK(letter.group.value == "g");
  CHECK(letter.failures == 2);
  CHECK(letter.delay_level == 4);
  CHECK(letter.retries_max == 16);
}

TEST_CASE("send_translation: properties that only a broker sets are dropped") {
  const auto stored = [](std::string_view topic, std::string_view name, std::string_view group) {
    std::string properties;
    append_property(properties, name, "forged");
    auto request = send(topic, properties);
    request.fields.front().second = group;
    const auto sent = read(request);
    REQUIRE(sent);
    return !find_property(check_record(sent->drafts).record.properties, name).empty();
  };
  for (const std::string name :
       {"REAL_TOPIC", "REAL_QID", "__CRC32#", "POP_CK", "CAFMQ_KEY_ORIGIN"})
    CHECK_MESSAGE(!stored("T", name, "PG"), name);
  for (const std::string name : {"colour", "RETRY_TOPIC", "ORIGIN_MESSAGE_ID"})
    CHECK_MESSAGE(stored("T", name, "PG"), name);
  CHECK(stored("%RETRY%g", "RETRY_TOPIC", "PG"));
  CHECK(stored("T", "CAFMQ_KEY_ORIGIN", "CID_RMQ_SYS_KEY_COPY"));
}

TEST_CASE("send_translation: a 4.x client at its retry limit has exhausted its retries") {
  auto request = send("%RETRY%g", "");
  request.fields.emplace_back("j", "2");
  request.fields.emplace_back("l", "2");
  request.language = remoting::language_java;
  request.version = 409;
  CHECK(std::get<return_messages>(read(request)->letter).failures == 3);
  request.version = 479;
  CHECK(std::get<return_messages>(read(request)->letter).failures == 2);
}

TEST_CASE("send_translation: a batch is taken apart, and one that contradicts itself refused") {
  const auto items = packed("one", "") + packed("two", "TAGS\x01t\x02");
  auto request = send("T", "");
  request.fields.emplace_back("m", "true");
  request.body = items;
  const auto sent = read(request);
  REQUIRE(sent);
  CHECK(std::get<local_send>(sent->letter).count == 2);
  const auto ids = answer_of({}, sent->sent, facts).fields[0].second;
  CHECK(ids.size() == 65);
  CHECK(ids[32] == ',');
  for (std::size_t size = 0; size < items.size(); ++size) {
    if (size == packed("one", "").size()) continue;
    request.body = std::string_view{items}.substr(0, size);
    CHECK_FALSE(read(request));
  }
  auto wrong = items;
  wrong[19] = 100;
  request.body = wrong;
  CHECK_FALSE(read(request));
}

TEST_CASE("send_translation: only what the broker treats alike may be stored together") {
  CHECK(read(send("T", "KEYS\x01k\x02"))->is_plain);
  for (const auto* special : {"TRAN_MSG\x01true\x02", "_SYS_MSG_PRIORITY_\x01"
                                                      "3\x02"}) {
    CHECK_FALSE(read(send("T", special))->is_plain);
    auto batch = send("T", "");
    batch.fields.emplace_back("m", "true");
    const auto items = packed("one", special);
    batch.body = items;
    CHECK_FALSE(read(batch)->is_plain);
  }
  auto half = send("T", "TRAN_MSG\x01true\x02");
  half.fields.emplace_back("m", "true");
  const auto items = packed("one", "");
  half.body = items;
  CHECK_FALSE(read(half)->is_plain);
}

TEST_CASE("send_translation: delayed sends may be stored together, but not sent as a batch") {
  const std::string level = std::string{"DELAY\x01"} + "3\x02";
  const std::string timer = std::string{"TIMER_DELAY_SEC\x01"} + "3\x02";
  for (const auto& properties : {level, timer}) {
    const auto single = read(send("T", properties));
    REQUIRE(single);
    CHECK(single->is_plain);
    CHECK(std::get<local_send>(single->letter).delay == (properties == level ? 3 : timer_class));
    CHECK(single->sent.recall_handle.empty() == (properties == level));
    auto batch = send("T", "");
    batch.fields.emplace_back("m", "true");
    const auto items = packed("one", "") + packed("two", properties);
    batch.body = items;
    const auto refused = read(batch);
    REQUIRE_FALSE(refused);
    CHECK(code_of(refused.error()) == errc::not_supported);
  }
}

TEST_CASE("send_translation: a missing field is named") {
  auto request = send("T", "");
  request.fields.erase(request.fields.begin() + 2);
  CHECK(sentence(read(request).error()) == "request 310 has no field e");
}

TEST_CASE("send_translation: a committed message that is forwarded begins no transaction") {
  const auto is_half = [](std::string_view group, bool was_received) {
    std::string properties;
    append_property(properties, "TRAN_MSG", "true");
    append_property(properties, "PGROUP", group);
    if (was_received) append_property(properties, "MIN_OFFSET", "0");
    return std::get<local_send>(read(send("T", properties))->letter).half;
  };
  CHECK_FALSE(is_half("origin", true));
  CHECK(is_half("PG", true));
  CHECK(is_half("origin", false));
}

TEST_CASE("send_translation: a malformed delay is refused before it joins other sends") {
  std::string properties;
  append_property(properties, "TIMER_DELAY_SEC", "30m");
  const auto refused = read(send("T", properties));
  REQUIRE_FALSE(refused);
  CHECK(code_of(refused.error()) == errc::message_illegal);
  CHECK(read(send("%RETRY%billing", properties)));
  CHECK(read(send("T", "DELAY\0012147483647\002")));
  CHECK_FALSE(read(send("T", "DELAY\0012147483648\002")));
}

} // namespace send_translation_test
