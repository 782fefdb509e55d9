#include "runtime/admin/reports/message_story.hpp"

#include <algorithm>

#include "actors/rules/advised_command.hpp"
#include "messages/codec/retry_origin.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"

namespace cafmq {

namespace {

std::string times(std::int32_t count) {
  return count == 1 ? "once" : std::to_string(count) + " times";
}

std::string took(const trace_record& record) {
  return record.cost_ms > 0 ? " in " + std::to_string(record.cost_ms) + " ms" : "";
}

std::string text_of(const trace_record& record) {
  const std::string retry = record.retries > 0 ? ", which had failed " + times(record.retries) : "";
  switch (record.kind) {
    case trace_kind::sent:
      return record.is_success ? "sent it to " + record.topic + took(record)
                               : "could not send it" + took(record);
    case trace_kind::begun: return "began to consume it" + retry;
    case trace_kind::consumed:
      return (record.is_success ? "has consumed it" : "failed to consume it") + took(record);
    case trace_kind::transaction_ended:
      return record.state == "COMMIT_MESSAGE"     ? "committed its transaction"
             : record.state == "ROLLBACK_MESSAGE" ? "rolled its transaction back"
                                                  : "did not know the outcome of its transaction";
  }
  return {};
}

std::string text_of(const repeated_send& repeat) {
  if (repeat.is_retry) return "retried the send, which was not stored again";
  return "sent it again as message " + repeat.msg_id
         + (repeat.key.empty() ? "" : " with the key " + repeat.key) + ", which was not stored";
}

std::string text_without_detail(const message_mark& mark) {
  const auto when = mark.due > 0 ? " at " + readable_time(mark.due) : "";
  const auto after = mark.failures > 0 ? ", after it had failed " + times(mark.failures) : "";
  switch (mark.state) {
    case message_state::waits: return "has not consumed it yet";
    case message_state::in_flight: return "has it in flight" + after;
    case message_state::consumed: return "has consumed it" + after;
    case message_state::comes_again:
      return "has failed " + times(mark.failures) + "; it will be retried" + when;
    case message_state::given_up:
      return "moved it to the dead-letter topic: "
             + advised_command("dead-letter list", {mark.group.value});
    case message_state::resent:
      return "had it resent" + (mark.due > 0 ? "; it will be delivered" + when : "");
    case message_state::filtered: return "does not get it: its subscription excludes it";
    case message_state::other_lane: return "does not get it: it went to another lane";
    case message_state::passed:
      return "has passed it; whether a lane or its parent got it is not known";
    case message_state::skipped:
      return mark.is_discarded ? "had its dead letter discarded"
                               : "began after it, or was reset past it";
    case message_state::unknown: break;
  }
  return "unknown";
}

std::string text_without_detail(const message_life& life) {
  const auto& topic = life.topic.value;
  switch (life.state) {
    case send_state::stored: return "was stored in " + topic;
    case send_state::scheduled:
      return "is scheduled for " + topic + " at " + readable_time(life.due);
    case send_state::recalled: return "was recalled, and will not be delivered to " + topic;
    case send_state::open: return "is open: it reaches " + topic + " if its transaction commits";
    case send_state::parked:
      return "is parked: it reaches " + topic + " only with cafmq transaction resolve";
    case send_state::committed: return "was committed to " + topic;
    case send_state::rolled_back: return "was rolled back, and will not be delivered to " + topic;
    case send_state::unknown: break;
  }
  return "was sent to " + topic + "; its state is unknown";
}

std::string with_detail(std::string text, const std::string& detail) {
  if (!detail.empty()) text.append(" (").append(detail).append(")");
  return text;
}

std::string storing_text(const message_life& life) {
  const auto& message = life.message;
  if (message.queue_topic() == life.topic.value)
    return "stored it in " + life.topic.value + ", queue " + message.broker() + "/"
           + std::to_string(message.queue_id()) + " at offset "
           + std::to_string(message.queue_offset());
  const bool is_copy = has_trusted_origin(message.queue_topic());
  return (is_copy ? "stored a copy of it, from " : "accepted it for ") + life.topic.value;
}

} // namespace

const char* name_of(send_state state) {
  switch (state) {
    case send_state::stored: return "STORED";
    case send_state::scheduled: return "SCHEDULED";
    case send_state::recalled: return "RECALLED";
    case send_state::open: return "OPEN";
    case send_state::parked: return "PARKED";
    case send_state::committed: return "COMMITTED";
    case send_state::rolled_back: return "ROLLED_BACK";
    case send_state::unknown: break;
  }
  return "UNKNOWN";
}

const char* name_of(message_state state) {
  switch (state) {
    case message_state::waits: return "WAITS";
    case message_state::consumed: return "CONSUMED";
    case message_state::comes_again: return "COMES_AGAIN";
    case message_state::given_up: return "GIVEN_UP";
    case message_state::filtered: return "FILTERED";
    case message_state::other_lane: return "OTHER_LANE";
    case message_state::passed: return "PASSED";
    case message_state::skipped: return "SKIPPED";
    case message_state::in_flight: return "IN_FLIGHT";
    case message_state::resent: return "RESENT";
    case message_state::unknown: break;
  }
  return "UNKNOWN";
}

std::string state_text(const message_life& life) {
  return with_detail(text_without_detail(life), life.detail);
}

std::string text_of(const message_mark& mark) {
  return with_detail(text_without_detail(mark), mark.detail);
}

std::string state_json(const message_life& life) {
  json_line line;
  line.text("msgId", life.message.msg_id())
    .text("topic", life.topic.value)
    .text("state", name_of(life.state));
  if (life.due > 0) line.number("due", life.due);
  if (life.state == send_state::scheduled) line.flag("canBeRecalled", life.can_be_recalled);
  if (const auto& open = life.transaction) {
    line.text("producerGroup", open->producer_group.value).number("checks", open->checks);
    if (open->next_check > 0) line.number("nextCheck", open->next_check);
  }
  if (!life.detail.empty()) line.text("detail", life.detail);
  return line.str();
}

std::string json_of(const message_mark& mark) {
  json_line line;
  line.text("group", mark.group.value)
    .text("state", name_of(mark.state))
    .number("failures", mark.failures);
  if (mark.due > 0) line.number("due", mark.due);
  if (mark.is_discarded) line.flag("isDiscarded", true);
  if (mark.has_dead_letter) line.flag("hasDeadLetter", true);
  if (!mark.detail.empty()) line.text("detail", mark.detail);
  return line.str();
}

std::vector<moment> moments_of(const message_life& life) {
  const auto& message = life.message;
  std::vector<moment> moments{
    {message.born_timestamp(), message.born_host(), "created the message"},
    {message.store_timestamp(), message.broker(), storing_text(life)}};
  for (const auto& [record, host] : life.trace)
    moments.push_back({record.at, record.group + " at " + host, text_of(record)});
  if (life.has_more_repeats && !life.repeats.empty())
    moments.push_back({life.repeats.front().at, message.broker(),
                       "lists only the newest " + std::to_string(life.repeats.size())
                         + " repeats; there may be earlier ones"});
  for (const auto& one : life.repeats)
    moments.push_back({one.at, one.host, text_of(one), one});
  std::ranges::stable_sort(moments, {}, &moment::at);
  return moments;
}

} // namespace cafmq
