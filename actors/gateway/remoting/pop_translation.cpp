#include "actors/gateway/remoting/pop_translation.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "actors/rules/subscription_expression.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/short_epoch.hpp"

namespace cafmq::gateway {

namespace {

using remoting::response_code;

constexpr std::string_view handle_property = "POP_CK";
constexpr std::string_view own_topic = "0"; ///< and not a retry topic
constexpr std::int32_t pop_max = 32;
constexpr std::chrono::milliseconds longest_pop{30'000};

// The number in the place of the revive queue.
constexpr int delivery_bits = 31 - short_epoch_bits;
constexpr std::int32_t delivery_mask = (1 << delivery_bits) - 1;

/// Of an epoch, or of its short form.
std::int32_t delivery_number(std::int64_t log_epoch, std::int32_t delivery) {
  const auto epoch = log_epoch < 0 ? log_epoch : short_epoch(log_epoch);
  return static_cast<std::int32_t>((-1 - epoch) << delivery_bits)
         | std::min(delivery, delivery_mask);
}

/// Where and when an answer gives messages out.
struct giving {
  const popped_messages& popped;
  const session_facts& facts;
  std::chrono::milliseconds invisible;
  wall_time_ms time = 0;
};

/// It begins an answer of its own: clients gather acknowledgements by that, and take the number of
/// the first for all of them.
std::string handle_of(const giving& at, queue_offset offset, std::int32_t delivery) {
  const auto& queue = at.popped.queue.id;
  std::string result;
  for (const auto& word :
       {std::to_string(offset.value), std::to_string(at.time), std::to_string(at.invisible.count()),
        std::to_string(delivery_number(at.popped.history.log_epoch, delivery)),
        std::string{own_topic}, at.facts.broker, std::to_string(queue.value),
        std::to_string(offset.value)})
    result += (result.empty() ? "" : " ") + word;
  return result;
}

/// A client makes the handles itself, as the header of the answer says, which is one for all. So a
/// message that comes again has its own, and says how often it came.
void append_again(std::string& out, const giving& at, record_view record, std::int32_t delivery) {
  auto properties = properties_without(
    record.properties, [](std::string_view name) { return name == handle_property; });
  append_property(properties, handle_property, handle_of(at, record.offset, delivery));
  record.reconsume_times += delivery - 1;
  std::vector<std::uint8_t> copy;
  encode_copy(copy, record, record.topic, properties);
  const auto is_ipv4 = record.store_host.address.size() == 4;
  stamp_record(copy, {record.queue, record.offset, record.position, record.store_timestamp,
                      is_ipv4 ? load_big_endian<std::uint32_t>(record.store_host.address.data())
                              : at.facts.broker_address,
                      record.store_host.port});
  out.append(reinterpret_cast<const char*>(copy.data()), copy.size());
}

/// The words of a handle that count.
struct read_handle {
  wall_time_ms time = 0;
  std::int32_t number = 0;
};

template <class T>
bool read_word(std::string_view& text, T& value) {
  const auto word = text.substr(0, text.find(' '));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  const auto* const end = word.data() + word.size();
  const auto [stop, failure] = std::from_chars(word.data(), end, value);
  return failure == std::errc{} && stop == end;
}

caf::expected<read_handle> parse_handle(std::string_view text) {
  read_handle result;
  std::int64_t start = 0, invisible = 0;
  if (auto rest = text; read_word(rest, start) && read_word(rest, result.time)
                        && read_word(rest, invisible) && read_word(rest, result.number))
    return result;
  return make_error(errc::system_error,
                    "\"" + std::string{text} + "\" is no handle of a message (extraInfo)");
}

/// The group knows since when members pop: what was given out before that is void.
pop_receipt receipt_of(local_queue queue, queue_offset offset, const read_handle& handle) {
  return {std::move(queue),
          {0, -1 - (handle.number >> delivery_bits)},
          handle.time,
          offset,
          handle.number & delivery_mask};
}

} // namespace

/// How long it waits counts from now on, and not by the client's clock, which may be another.
caf::expected<pop_messages> read_pop(const remoting::command& request) {
  remoting::request_fields fields{request};
  pop_messages pop;
  pop.group.value = fields.text("consumerGroup");
  pop.topic.value = fields.text("topic");
  const auto queue = fields.small_number("queueId");
  pop.count_max = fields.small_number("maxMsgNums");
  pop.invisible = std::chrono::milliseconds{fields.number("invisibleTime")};
  pop.suspend = std::clamp(std::chrono::milliseconds{fields.number("pollTime")},
                           std::chrono::milliseconds{0}, longest_pop);
  pop.from =
    fields.number_or("initMode", 1) == 0 ? consume_from::first_offset : consume_from::last_offset;
  if (fields.is_true("order")) pop.order = pop_order::in_runs;
  if (const auto attempt = fields.text_or("attemptId", {}); !attempt.empty())
    pop.attempt = static_cast<std::uint32_t>(std::hash<std::string_view>{}(attempt)) | 1;
  if (fields.problem()) return fields.problem();
  if (queue >= 0)
    return make_error(errc::invalid_parameter, "a client cannot pop from queue "
                                                 + std::to_string(queue)
                                                 + " alone; queueId -1 pops from all of the topic");
  if (pop.count_max > pop_max)
    return make_error(errc::invalid_parameter, "a client may pop " + std::to_string(pop_max)
                                                 + " messages at once, and not "
                                                 + std::to_string(pop.count_max));
  const auto expression = fields.text_or("exp", {});
  if (expression.empty()) return pop;
  const bool is_condition = fields.text_or("expType", {}) == "SQL92";
  const auto wanted = subscription_expression::parse(
    expression, is_condition ? expression_type::sql92 : expression_type::tag);
  if (!wanted) return wanted.error();
  pop.filter = wanted->filter();
  return pop;
}

popped_answer answer_of(const popped_messages& popped, std::chrono::milliseconds invisible,
                        const session_facts& facts, wall_time_ms now) {
  popped_answer result;
  const giving at{popped, facts, invisible, std::max(now, popped.since)};
  queue_offset start = no_offset; // of those that come for the first time
  std::string offsets;
  std::size_t next = 0;
  auto rest = popped.records.view();
  for_each_record(popped.records.span(), [&](const record_view& record) {
    offsets += (offsets.empty() ? "" : ",") + std::to_string(record.offset.value);
    const auto size = static_cast<std::size_t>(record.size);
    if (const auto delivery = popped.deliveries.at(next++); delivery > 1) {
      append_again(result.records, at, record, delivery);
    } else {
      if (start == no_offset) start = record.offset;
      result.records += rest.substr(0, size);
    }
    rest.remove_prefix(size);
  });
  auto& [code, remark, fields] = result.header;
  fields = {{"popTime", std::to_string(at.time)},
            {"invisibleTime", std::to_string(invisible.count())},
            {"reviveQid", std::to_string(delivery_number(popped.history.log_epoch, 1))},
            {"restNum", "0"}};
  if (popped.count == 0) {
    code = response_code::polling_timeout;
    remark = "NO_MESSAGE_IN_QUEUE";
    return result;
  }
  remark = "FOUND";
  const auto queue = std::string{own_topic} + " " + std::to_string(popped.queue.id.value) + " ";
  fields.emplace_back("startOffsetInfo",
                      queue + std::to_string(std::max(start.value, std::int64_t{0})));
  fields.emplace_back("msgOffsetInfo", queue + offsets);
  return result;
}

caf::expected<settle_popped> read_settling(const remoting::command& request) {
  remoting::request_fields fields{request};
  settle_popped result;
  result.group.value = fields.text("consumerGroup");
  const local_queue queue{{std::string{fields.text("topic")}}, {fields.small_number("queueId")}};
  const queue_offset offset{fields.number("offset")};
  const auto handle = parse_handle(fields.text("extraInfo"));
  if (static_cast<remoting::request_code>(request.code)
      == remoting::request_code::change_invisible_time) {
    result.outcome = pop_outcome::again;
    result.after = std::chrono::milliseconds{fields.number("invisibleTime")};
  }
  if (fields.problem()) return fields.problem();
  if (!handle) return handle.error();
  result.receipts.push_back(receipt_of(queue, offset, *handle));
  return result;
}

caf::expected<std::vector<settle_popped>> read_settlings(std::string_view body) {
  const auto read = remoting::read_batch_ack(body);
  if (!read) return read.error();
  std::vector<settle_popped> result;
  for (const auto& one : *read) {
    settle_popped letter;
    letter.group = one.group;
    for (const auto offset : one.offsets)
      letter.receipts.push_back(receipt_of(one.queue, offset, {one.time, one.revive_queue}));
    if (!letter.receipts.empty()) result.push_back(std::move(letter));
  }
  return result;
}

remoting::answer answer_of(const settle_popped& prolonged, wall_time_ms now) {
  const auto& receipt = prolonged.receipts.front();
  return {
    response_code::success,
    {},
    {{"popTime", std::to_string(std::max(now, receipt.since))},
     {"invisibleTime", std::to_string(prolonged.after.count())},
     {"reviveQid", std::to_string(delivery_number(receipt.history.log_epoch, receipt.delivery))}}};
}

} // namespace cafmq::gateway
