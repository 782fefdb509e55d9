#include "actors/client/producer/open_requests.hpp"

#include <utility>

#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"

namespace cafmq {

caf::expected<message> answer_to(const received_message& request, std::string body) {
  const std::string cluster{request.property(property::cluster)};
  if (cluster.empty() || request.property(property::correlation_id).empty())
    return make_error(errc::invalid_parameter, "message " + request.msg_id()
                                                 + " is not a request, so it cannot be replied to");
  message answer{{cluster + std::string{reply_topic_suffix}}, std::move(body)};
  for (const auto name : {property::correlation_id, property::reply_to_client,
                          property::reply_to_group, property::time_to_live})
    answer.set(name, request.property(name));
  answer.set(property::message_type, "reply");
  for (const auto name : {property::traceparent, property::tracestate}) // both are of one trace
    if (const auto value = request.property(name); !value.empty()) answer.set(name, value);
  return answer;
}

message_queue queue_of_answer(const received_message& request, const message& answer) {
  return {answer.topic, {request.broker()}, {0}};
}

std::string open_requests::begin(message& request, const std::string& cluster,
                                 std::chrono::milliseconds timeout, time_point now,
                                 completion done) {
  auto id = client_.value + "#" + std::to_string(++last_);
  request.set(property::correlation_id, id);
  request.set(property::reply_to_client, client_.value);
  request.set(property::reply_to_group, group_.value);
  request.set(property::time_to_live, std::to_string(timeout.count()));
  request.set(property::cluster, cluster);
  open_.emplace(id, open_request{std::move(done), now + timeout, request.topic.value});
  return id;
}

void open_requests::finish(std::map<std::string, open_request>::iterator one,
                           const caf::expected<received_reply>& outcome) {
  const auto done = std::move(one->second.done);
  open_.erase(one);
  done(outcome);
}

void open_requests::fail(const std::string& id, const caf::error& why) {
  if (const auto one = open_.find(id); one != open_.end()) finish(one, why);
}

void open_requests::take(const take_reply& answer) {
  const auto checked = check_record(answer.record.span());
  if (checked.kind != record_kind::valid) return;
  const std::string id{find_property(checked.record.properties, property::correlation_id)};
  if (const auto one = open_.find(id); one != open_.end())
    finish(one, received_reply{answer.record, answer.broker});
}

void open_requests::expire(time_point now) {
  for (auto one = open_.begin(); one != open_.end();) {
    const auto next = std::next(one);
    if (one->second.deadline <= now)
      finish(one, make_error(errc::request_timeout, "no consumer of topic " + one->second.topic
                                                      + " replied to the request in time"));
    one = next;
  }
}

void open_requests::abandon() {
  while (!open_.empty())
    finish(open_.begin(), make_error(errc::client_closed, "the producer was closed"));
}

} // namespace cafmq
