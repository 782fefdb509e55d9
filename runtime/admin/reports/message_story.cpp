#include "runtime/admin/reports/message_story.hpp"

#include <algorithm>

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

} // namespace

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
  }
  return "";
}

std::string text_of(const message_mark& mark) {
  switch (mark.state) {
    case message_state::waits: return "has not consumed it yet";
    case message_state::consumed:
      return "has consumed it"
             + (mark.failures > 0 ? ", after it had failed " + times(mark.failures) : "");
    case message_state::comes_again:
      return "has failed " + times(mark.failures) + "; it will be redelivered";
    case message_state::given_up:
      return "moved it to the dead-letter topic: cafmq dead-letter list " + mark.group.value;
    case message_state::filtered: return "does not get it: its subscription excludes it";
    case message_state::other_lane: return "does not get it: it went to another lane";
    case message_state::passed:
      return "has passed it; whether a lane or its parent got it is not known";
    case message_state::skipped: return "has skipped it: it began later, or was reset past it";
  }
  return {};
}

std::vector<moment> moments_of(const message_life& life) {
  const auto& message = life.message;
  const auto place = message.broker() + "/" + std::to_string(message.queue_id());
  std::vector<moment> moments{
    {message.born_timestamp(), message.born_host(), "created the message"},
    {message.store_timestamp(), message.broker(),
     "stored it in " + std::string{message.queue_topic()} + ", queue " + place + " at offset "
       + std::to_string(message.queue_offset())}};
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
