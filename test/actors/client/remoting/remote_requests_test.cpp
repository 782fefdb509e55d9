#include <doctest/doctest.h>

#include "actors/client/remoting/remote_requests.hpp"
#include "actors/gateway/remoting/pull_translation.hpp"
#include "actors/gateway/remoting/send_translation.hpp"
#include "messages/codec/compression.hpp"
#include "messages/codec/record.hpp"

namespace remote_requests_test {

using namespace cafmq;
using namespace cafmq::remote;

namespace {

/// What the other side reads.
struct sent_call {
  explicit sent_call(const call& what) {
    remoting::append_request(frame, remoting::header_format::json, what.code, 1, 0, what.fields,
                             what.body);
    command = *reader.read(frame);
  }
  std::vector<char> frame;
  remoting::command_reader reader;
  remoting::command command;
};

send_batch batch_of(std::initializer_list<const char*> bodies) {
  send_batch batch;
  batch.producer_group.value = "senders";
  batch.topic.value = "orders";
  batch.queue.value = 3;
  std::vector<std::uint8_t> drafts;
  for (const auto* body : bodies) {
    draft d;
    d.topic = "orders";
    d.body = body;
    d.born_timestamp = 9;
    d.properties = "UNIQ_KEY\x01k\x02";
    encode_draft(drafts, d);
  }
  batch.count = static_cast<std::int32_t>(bodies.size());
  batch.drafts = byte_block{std::move(drafts)};
  return batch;
}

std::vector<std::string> bodies_in(const byte_block& records) {
  std::vector<std::string> result;
  for_each_record(records.span(),
                  [&](const record_view& record) { result.emplace_back(record.body); });
  return result;
}

} // namespace

TEST_CASE("remote_requests: our gateway reads what our client sends") {
  unique_key_source keys{1, 2, 3, 4};
  for (const auto& batch : {batch_of({"one"}), batch_of({"one", "two"})}) {
    const sent_call sent{call_of(batch)};
    const auto read = gateway::read_send(sent.command, {}, keys, 1);
    REQUIRE(read);
    const auto& letter = std::get<local_send>(read->letter);
    CHECK(letter.topic == batch.topic);
    CHECK(letter.queue == batch.queue);
    CHECK(letter.count == batch.count);
    CHECK(bodies_in(byte_block{read->drafts}) == bodies_in(batch.drafts));
    CHECK_FALSE(letter.half);
  }
  auto half = batch_of({"one"});
  half.half = true;
  const sent_call sent{call_of(half)};
  CHECK(std::get<local_send>(gateway::read_send(sent.command, {}, keys, 1)->letter).half);
}

TEST_CASE("remote_requests: a pull with its filter") {
  pull_messages pull;
  pull.group.value = "billing";
  pull.topic.value = "orders";
  pull.from.value = 7;
  pull.suspend = std::chrono::seconds{15};
  const sent_call sent{call_of(pull, {{"orders"}, "a"})};
  const auto read = gateway::read_pull(sent.command);
  REQUIRE(read);
  CHECK(read->letter.from == pull.from);
  CHECK(read->letter.suspend == pull.suspend);
  CHECK(read->filter.codes == std::vector<std::int32_t>{'a'});
}

TEST_CASE("remote_requests: answers, and refusals") {
  remoting::command answer;
  answer.fields = {{"msgId", "7F00000100002A9F0000000000000100,7F00000100002A9F0000000000000300"},
                   {"queueId", "2"},
                   {"queueOffset", "5"},
                   {"nextBeginOffset", "8"},
                   {"minOffset", "1"},
                   {"maxOffset", "9"},
                   {"offset", "4"}};
  const auto receipt = receipt_in(answer);
  REQUIRE(receipt);
  CHECK(receipt->first_offset == queue_offset{5});
  CHECK(receipt->first_position == log_position{256});
  CHECK(receipt->later_positions == std::vector{log_position{768}});
  CHECK(offset_in(answer) == queue_offset{4});
  answer.code = 19;
  CHECK(pulled_in(answer)->status == pull_status::no_new_message);
  CHECK(pulled_in(answer)->next == queue_offset{8});
  answer.code = 22;
  CHECK(offset_in(answer) == no_offset);
  answer.code = 17;
  answer.remark = "no such topic";
  CHECK(code_of(receipt_in(answer).error()) == errc::topic_not_exist);
  CHECK(sentence(pulled_in(answer).error()) == "no such topic");
}

TEST_CASE("remote_requests: a batch of plain and compressed messages is sent uncompressed") {
  const std::string large(5'000, 'x');
  const auto packed = compress(large, compression::zlib, 5);
  REQUIRE(packed);
  draft first;
  first.topic = "orders";
  auto second = first;
  first.body = *packed;
  first.sys_flag = compression_flags(compression::zlib);
  second.body = "small";
  std::vector<std::uint8_t> drafts;
  encode_draft(drafts, first);
  encode_draft(drafts, second);
  auto batch = batch_of({"one", "two"});
  batch.drafts = byte_block{std::move(drafts)};
  const sent_call sent{call_of(batch)};
  CHECK(*sent.command.find("f") == "0");
  CHECK(sent.command.body.find(large) != std::string_view::npos);
  CHECK(sent.command.body.find("small") != std::string_view::npos);
}

TEST_CASE("remote_requests: a pull commits an offset only when it has one") {
  for (const auto committed : {no_offset, queue_offset{0}, queue_offset{7}}) {
    const sent_call sent{call_of(pull_messages{}, {{"orders"}, "*"}, committed)};
    const auto read = gateway::read_pull(sent.command);
    REQUIRE(read);
    CHECK(read->committed == committed);
  }
}

} // namespace remote_requests_test
