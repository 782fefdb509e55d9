#include <doctest/doctest.h>

#include "actors/rules/name_rules.hpp"
#include "actors/security/authorization.hpp"
#include "actors/security/message_access.hpp"
#include "config/broker_config.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/codec/trace_records.hpp"
#include "messages/delay.hpp"

namespace message_access_test {

using namespace cafmq;
using namespace cafmq::gateway;

namespace {

/// It may do everything, except with the topic "wages".
principal reader(const std::string& named = "Topic:other") {
  access_list rules;
  rules.users["u"] = {
    .secret = "s",
    .entries = {{"*", may_all}, {"Topic:wages", may_all, {}, false}, {named, may_subscribe}}};
  return *principal::authenticate(std::make_shared<access_list>(rules),
                                  {"u", {}, [](std::string_view) { return true; }});
}

pulled_messages pulled_from(std::string_view topic, std::string_view property_name,
                            const std::vector<std::string>& origins) {
  constexpr std::size_t last_offset_byte = 27;
  byte_block::bytes bytes;
  pulled_messages result;
  for (const auto& origin : origins) {
    std::string properties;
    append_property(properties, property_name, origin);
    const auto start = bytes.size();
    encode_draft(bytes, {.topic = topic, .body = origin, .properties = properties});
    bytes[start + last_offset_byte] = static_cast<std::uint8_t>(result.count++);
  }
  result.status = pull_status::found;
  result.next = {result.count};
  result.records = byte_block{std::move(bytes)};
  return result;
}

} // namespace

TEST_CASE("message_access: an internal topic needs its name, and each message its own topic") {
  int internal = 0;
  for (const auto& config : system_topics({})) {
    if (!is_internal_topic(config.topic)) continue;
    ++internal;
    const auto& name = config.topic.value;
    const pop_messages pop{{"g"}, {"c"}, config.topic};
    CHECK(authorize(reader(), "c", pop));
    CHECK(authorize(reader("Topic:" + name + "*"), "c", pop));
    CHECK_FALSE(authorize(reader("Topic:" + name), "c", pop));
    CHECK_FALSE(may_read(reader("Topic:" + name), message_origin{name, "wages"}));
    CHECK_FALSE(may_read(reader(), message_origin{name}));
  }
  CHECK(internal >= 10);
  CHECK(may_read(reader(), message_origin{timer_topic, "orders"}));
  CHECK_FALSE(may_read(reader(), message_origin{schedule_topic, "%RETRY%g", "wages"}));
  CHECK_FALSE(may_read(reader(), message_origin{"wages", "orders", "orders"}));
  const auto skipped = readable_part(reader(), {std::string{timer_topic}},
                                     pulled_from(timer_topic, "REAL_TOPIC", {"wages"}));
  CHECK((skipped->status == pull_status::no_matched_message && skipped->next.value == 1
         && skipped->count == 0));
}

TEST_CASE("message_access: a forbidden retry or dead letter is neither given nor passed") {
  for (const std::string topic : {"%RETRY%g", "%DLQ%g"}) {
    const auto all = pulled_from(topic, property::retry_topic, {"orders", "wages", "orders"});
    const auto part = readable_part(reader(), {topic}, all);
    CHECK((part->count == 1 && part->next.value == 1));
    CHECK(
      code_of(readable_part(reader(), {topic}, pulled_from(topic, property::retry_topic, {"wages"}))
                .error())
      == errc::no_permission);
    const auto popped =
      readable_part(reader(), popped_messages{{{topic}, {0}}, {}, 0, 3, all.records, {1, 2, 3}});
    CHECK(popped.deliveries == std::vector{1, 3});
    CHECK(popped.records.view().find("wages") == std::string_view::npos);
  }
}

TEST_CASE("message_access: a result is copied only if a message is left out") {
  const auto all = pulled_from("%RETRY%g", property::retry_topic, {"orders", "bills"});
  const auto same = readable_part(reader(), found_messages{2, all.records});
  CHECK((same.count == 2 && same.records.data() == all.records.data()));
  const auto mixed = pulled_from("%RETRY%g", property::retry_topic, {"orders", "wages", "bills"});
  const auto part = readable_part(reader(), found_messages{3, mixed.records});
  CHECK((part.count == 2 && part.records.size() == all.records.size()));
}

TEST_CASE("message_access: a light queue gives no message of a forbidden topic") {
  const topic_name queue{"%LMQ%anna%"};
  const auto allowed = pulled_from("orders", property::keys, {"key"});
  const auto denied = pulled_from("wages", property::keys, {"key"});
  CHECK(readable_part(reader(), queue, allowed)->count == 1);
  CHECK(code_of(readable_part(reader(), queue, denied).error()) == errc::no_permission);
  CHECK(readable_part(reader(), {{queue, {0}}, {}, 0, 1, allowed.records, {1}}).count == 1);
  CHECK(readable_part(reader(), {{queue, {0}}, {}, 0, 1, denied.records, {1}}).count == 0);
}

TEST_CASE("message_access: traces belong to their topic, and a consumer's to its group") {
  const auto trace_of = [](trace_kind kind, const std::string& topic) {
    trace_record one;
    one.kind = kind;
    one.topic = topic;
    one.group = "g";
    std::string body;
    append_trace(body, one);
    return body;
  };
  const auto is_read = [](const principal& who, const std::string& body) {
    return may_read(who, message_origin{trace_topic, {}, {}, body});
  };
  const auto own = trace_of(trace_kind::sent, "orders");
  CHECK(is_read(reader(), own + own));
  CHECK_FALSE(is_read(reader(), own + trace_of(trace_kind::sent, "wages")));
  CHECK_FALSE(is_read(reader(), own + "Recall\1wages\2"));
  CHECK_FALSE(is_read(reader(), trace_of(trace_kind::consumed, "")));
  CHECK(is_read(reader("Group:g"), trace_of(trace_kind::consumed, "")));
}

TEST_CASE("message_access: a query finds the notes of repeats of the topics that a user may read") {
  byte_block::bytes notes;
  for (const auto* topic : {"wages", "orders"}) {
    byte_block::bytes sent;
    encode_draft(sent, {.topic = topic, .body = "a", .properties = {}});
    append_repeat_note(notes, check_record(sent).record, {{}, {}, {}, 0, 0, repeat_kind::same_key});
  }
  access_list rules;
  rules.users["u"] = {.secret = "s", .entries = {{"Topic:orders", may_subscribe}}};
  const auto user = *principal::authenticate(std::make_shared<access_list>(rules),
                                             {"u", {}, [](std::string_view) { return true; }});
  const topic_name topic{std::string{repeats_topic}};
  CHECK_FALSE(authorize(user, "c", query_messages{topic, "id"}));
  CHECK(authorize(user, "c", query_messages{{"wages"}, "id"}));
  CHECK(authorize(user, "c", read_message{topic}));
  const auto found = readable_part(user, found_messages{2, byte_block{std::move(notes)}});
  REQUIRE(found.count == 1);
  const auto note = read_repeat_note(check_record(found.records.span()).record);
  CHECK(note.value().topic.value == "orders");
}

} // namespace message_access_test
