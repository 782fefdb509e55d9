#include <algorithm>
#include <set>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/rules/pop_rules.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "actors/support/countdown.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway::grpc {

namespace {

using std::chrono::milliseconds;
using namespace std::chrono_literals;

/// After so long the messages of a push consumer come again if it, or this proxy, has died.
constexpr milliseconds renewed_invisible = 30s;
constexpr milliseconds renewal_interval = 10s;
constexpr milliseconds renewal_limit = 3h;
/// A consumer that is shutting down may still acknowledge.
constexpr milliseconds release_delay = 1s;
constexpr std::size_t renewals_max = 100'000;
constexpr milliseconds polling_max = 30s;
/// An empty response must arrive before the deadline.
constexpr milliseconds polling_margin = 500ms;
/// How long a lite simple consumer waits at one of several brokers.
constexpr milliseconds lite_polling_max = 1s;
/// Beyond it a connection gets no more messages until it has read the earlier ones.
constexpr std::size_t unread_messages_bytes_max = unsent_bytes_max / 2;

/// How often a consumer looks for resent dead letters at a broker.
constexpr milliseconds retry_topic_interval = 5s;
/// In front of the receipt handle of a message from the group's retry topic.
constexpr std::string_view retry_handle_prefix = "retry ";

renewal_key key_of(const broker_name& broker, const pop_receipt& receipt) {
  return {receipt.queue.topic, broker, receipt.queue.id, receipt.offset};
}

std::size_t count_renewals(const session_state& session) {
  std::size_t result = 0;
  for (const auto& known : session.members)
    result += known.second.renewals.size();
  return result;
}

/// Pre: it has a receipt, and all are of one topic.
void settle(pointer self, const call& to, const broker_name& broker, settle_popped messages,
            const on_reply<popped_settled>& done, on_error failed) {
  auto wanted =
    request_for(self, to, messages.receipts.front().queue.topic, replica_use::reader, broker);
  wanted.failed = std::move(failed);
  wanted.run = [done, request = std::move(messages)](const relay_attempt& attempt) {
    const auto settled = [=](const popped_settled& result) {
      if (attempt.succeed()) done(result);
    };
    attempt.port().request(attempt.who(), request, settled, attempt);
  };
  self->state.relay->submit(std::move(wanted));
}

// -- receiving ------------------------------------------------------------------------------------

struct receive {
  call to;
  pop_messages pop;
  broker_name broker;
  subscription_expression filter;
  time_point until;
  bool renews = false;
};

void write_status(pointer self, const receive& wanted, const verdict& status) {
  pb::ReceiveMessageResponse response;
  write(*response.mutable_status(), status);
  write_to(self, wanted.to.stream, response);
}

/// Python's push consumer drops a response without the timestamp.
void end_receive(pointer self, const receive& wanted) {
  pb::ReceiveMessageResponse response;
  write(*response.mutable_delivery_timestamp(), self->state.parts->clock());
  respond(self, wanted.to, response);
}

void refuse_receive(pointer self, const receive& wanted, const verdict& why) {
  write_status(self, wanted, why);
  end_receive(self, wanted);
}

/// Whether it comes from the group's retry topic in place of the topic that the client names.
bool is_resent(const receive& wanted, const local_queue& queue) {
  return is_retry_topic(queue.topic) && queue.topic != wanted.pop.topic;
}

void write_delivery(pointer self, const receive& wanted, const record_view& record,
                    const delivery& what) {
  pb::ReceiveMessageResponse response;
  write(*response.mutable_message(), record);
  auto& own = *response.mutable_message()->mutable_system_properties();
  own.set_receipt_handle(encode_delivery(what));
  if (is_resent(wanted, what.receipt.queue)) {
    const auto origin = find_property(record.properties, property::retry_topic);
    response.mutable_message()->mutable_topic()->set_name(origin.empty() ? wanted.pop.topic.value
                                                                         : valid_text(origin));
    own.mutable_receipt_handle()->insert(0, retry_handle_prefix);
  }
  own.set_delivery_attempt(static_cast<std::int32_t>(std::min<std::int64_t>(
    std::int64_t{std::max(record.reconsume_times, 0)} + what.receipt.delivery, INT32_MAX)));
  write(*own.mutable_invisible_duration(), wanted.pop.invisible);
  write_to(self, wanted.to.stream, response);
  const auto known = self->state.members.find({wanted.to.client, wanted.pop.group});
  if (!wanted.renews || known == self->state.members.end()) return;
  const auto now = self->clock().now();
  known->second.renewals.insert_or_assign(key_of(what.broker, what.receipt),
                                          renewal{what.receipt, now, now, wanted.pop.attempt});
}

/// The broker compares hashes of tags, and the SDKs compare nothing.
void deliver(pointer self, const receive& wanted, const relay_attempt& attempt,
             const popped_messages& popped) {
  const auto& transport = self->state.transport;
  const auto& broker = attempt.queue().broker;
  const bool is_awaited = attempt.succeed() && transport.is_open(wanted.to.stream);
  settle_popped unwanted{wanted.pop.group, {}, pop_outcome::done};
  settle_popped unsent{wanted.pop.group, {}, pop_outcome::untried};
  const auto visible_at = self->state.parts->clock() + wanted.pop.invisible.count();
  std::size_t next = 0, sent = 0;
  for_each_record(popped.records.span(), [&](const record_view& record) {
    const pop_receipt receipt{popped.queue, popped.history, popped.since, record.offset,
                              popped.deliveries.at(next++)};
    if (!is_resent(wanted, popped.queue)
        && !wanted.filter.accepts(find_property(record.properties, property::tags)))
      return unwanted.receipts.push_back(receipt);
    if (!is_awaited || transport.unsent_bytes() > unread_messages_bytes_max)
      return unsent.receipts.push_back(receipt);
    if (sent++ == 0) write_status(self, wanted, {});
    write_delivery(self, wanted, record, {broker, receipt, visible_at});
  });
  if (sent == 0)
    write_status(self, wanted,
                 unsent.receipts.empty()
                   ? verdict{pb::MESSAGE_NOT_FOUND, "no new message"}
                   : verdict{pb::TOO_MANY_REQUESTS, "earlier responses are still unread"});
  end_receive(self, wanted);
  give_back(self, wanted.to, broker, std::move(unwanted));
  give_back(self, wanted.to, broker, std::move(unsent));
}

/// Resent dead letters wait in the retry topic, and so do the retries of earlier remoting
/// consumers.
void pop_retries_first(pointer self, const relay_attempt& attempt, const pop_messages& wanted,
                       const on_reply<popped_messages>& done) {
  const auto pop_topic = [=] { attempt.port().request(attempt.who(), wanted, done, attempt); };
  const member_key key{wanted.client, wanted.group};
  auto& due = self->state.members.at(key).retries_due[attempt.queue().broker];
  const auto now = self->clock().now();
  if (now < due || is_retry_topic(wanted.topic) || is_dead_letter_topic(wanted.topic))
    return pop_topic();
  due = now + retry_topic_interval;
  auto retries = wanted;
  retries.topic = retry_topic_of(wanted.group);
  retries.from = consume_from::first_offset;
  retries.suspend = 0ms;
  retries.filter = {};
  const auto popped = [=](const popped_messages& found) {
    if (found.count == 0) return pop_topic();
    if (auto* mine = find_member(self, key)) mine->retries_due.erase(attempt.queue().broker);
    done(found);
  };
  attempt.port().request(attempt.who(), std::move(retries), popped,
                         [=](const caf::error&) { pop_topic(); });
}

/// An SDK repeats its attempt id if it got no response. The broker takes a renewal for a sign that
/// the client has the message, so it would not give it to that attempt again.
void return_unreceived(pointer self, const receive& wanted) {
  auto* mine = find_member(self, {wanted.to.client, wanted.pop.group});
  if (mine == nullptr || wanted.pop.attempt == 0) return;
  std::map<std::pair<topic_name, broker_name>, std::vector<pop_receipt>> receipts;
  std::erase_if(mine->renewals, [&](const auto& known) {
    const auto& [place, one] = known;
    if (one.attempt != wanted.pop.attempt) return false;
    receipts[{std::get<topic_name>(place), std::get<broker_name>(place)}].push_back(one.receipt);
    return true;
  });
  for (auto& [place, some] : receipts)
    give_back(self, wanted.to, place.second,
              {wanted.pop.group, std::move(some), pop_outcome::untried});
}

void pop(pointer self, const std::shared_ptr<receive>& wanted) {
  auto request =
    request_for(self, wanted->to, wanted->pop.topic, replica_use::reader, wanted->broker);
  request.bytes = wanted->pop.filter.properties.size();
  request.failed = [=](const caf::error& why) { refuse_receive(self, *wanted, verdict_of(why)); };
  // Its SDK names only the first broker, but its lite topics are spread over all.
  if (auto* mine = find_member(self, {wanted->to.client, wanted->pop.group});
      mine != nullptr && mine->type == pb::LITE_SIMPLE_CONSUMER)
    request.choose = [=, turn = mine->broker_turn++](const topic_route& route) {
      if (route.brokers.size() > 1)
        wanted->until = std::min<time_point>(wanted->until, self->clock().now() + lite_polling_max);
      return message_queue{route.topic, broker_in_turn(route, turn), {}};
    };
  request.run = [=](const relay_attempt& attempt) {
    const auto known = self->state.members.find({wanted->to.client, wanted->pop.group});
    if (known == self->state.members.end() || !self->state.transport.is_open(wanted->to.stream))
      return deliver(self, *wanted, attempt, {}); // the client has gone meanwhile
    auto message = wanted->pop;
    message.suspend =
      std::max(std::chrono::ceil<milliseconds>(wanted->until - self->clock().now()), 0ms);
    const auto popped = [=](const popped_messages& found) {
      deliver(self, *wanted, attempt, found);
    };
    if (is_lite_consumer(known->second)) return pop_lite_topics(self, attempt, message, popped);
    // Go's push consumer goes on with a run while a failed message of it waits for its retry.
    if (const auto& group = known->second.group; group && group->consume_orderly)
      message.order = wanted->renews ? pop_order::one_by_one : pop_order::in_runs;
    pop_retries_first(self, attempt, message, popped);
  };
  self->state.relay->submit(std::move(request));
}

verdict read_receive(const pb::ReceiveMessageRequest& request, const subscription& topic,
                     time_point now, receive& result) {
  for (const auto& found :
       {check_topic(request.message_queue().topic()), check_group(request.group())})
    if (!found.is_ok()) return found;
  auto filter = subscription_expression::parse(topic.expression, topic.type);
  if (!filter) return verdict_of(filter.error());
  if (request.batch_size() < 1) return {pb::BAD_REQUEST, "the batch size must be at least 1"};
  result.filter = std::move(*filter);
  result.broker.value = request.message_queue().broker().name();
  result.renews = request.auto_renew();
  auto& message = result.pop;
  message.group.value = request.group().name();
  message.client = result.to.client;
  message.topic = topic.topic;
  message.filter = result.filter.filter();
  message.count_max = std::min(request.batch_size(), receive_count_max);
  message.invisible = result.renews ? renewed_invisible : duration_of(request.invisible_duration());
  if (!request.attempt_id().empty())
    message.attempt = static_cast<std::uint32_t>(java_hash(request.attempt_id())) | 1;
  if (const auto why = check_pop(message)) return {pb::ILLEGAL_INVISIBLE_TIME, sentence(why)};
  const auto wait =
    request.has_long_polling_timeout() ? duration_of(request.long_polling_timeout()) : polling_max;
  result.until =
    std::min(now + std::clamp(wait, 0ms, polling_max), result.to.deadline - polling_margin);
  return {};
}

// -- settling -------------------------------------------------------------------------------------

verdict void_handle() {
  return {pb::INVALID_RECEIPT_HANDLE,
          "the receipt handle is invalid or expired: the message was redelivered or acknowledged"};
}

/// Java's push consumer repeats a call for ever unless the handle is reported as invalid.
verdict verdict_of_settling(const caf::error& why) {
  const auto code = code_of(why);
  if (code == errc::group_not_exist || code == errc::topic_not_exist
      || code == errc::invalid_parameter)
    return {pb::INVALID_RECEIPT_HANDLE, sentence(why)};
  return verdict_of(why);
}

/// The broker does not know a message that is acknowledged. Within its invisible time nobody else
/// can have got it, so the call is a repetition.
verdict verdict_of_late(pointer self, const delivery& what) {
  return self->state.parts->clock() < what.visible_at ? verdict{} : void_handle();
}

/// Ends the renewal, too.
std::optional<delivery> take_handle(pointer self, const call& to, const group_name& group,
                                    const pb::Resource& topic, const std::string& handle) {
  const bool is_retry = handle.starts_with(retry_handle_prefix);
  auto found = is_retry
                 ? decode_delivery(handle.substr(retry_handle_prefix.size()), retry_topic_of(group))
                 : decode_delivery(handle, {topic.name()});
  if (const auto known = self->state.members.find({to.client, group});
      found && known != self->state.members.end())
    known->second.renewals.erase(key_of(found->broker, found->receipt));
  return found;
}

template <class Request>
bool has_valid_names(pointer self, const call& to, const Request& request) {
  auto found = check_topic(request.topic());
  if (found.is_ok()) found = check_group(request.group());
  if (!found.is_ok()) respond(self, to, found);
  return found.is_ok();
}

/// Calls `done(delivery, whether it was too late)`.
template <class Request, class Done>
void settle_one(pointer self, const call& to, const Request& request, pop_outcome outcome,
                milliseconds after, Done done) {
  if (!has_valid_names(self, to, request)) return;
  const group_name group{request.group().name()};
  const auto what = take_handle(self, to, group, request.topic(), request.receipt_handle());
  if (!what) return respond(self, to, void_handle());
  settle(
    self, to, what->broker, {group, {what->receipt}, outcome, after},
    [=](const popped_settled& result) { done(*what, !result.late.empty()); },
    [=](const caf::error& why) { respond(self, to, verdict_of_settling(why)); });
}

void respond_to_acks(pointer self, const call& to, pb::AckMessageResponse& response) {
  const auto& first = response.entries(0).status();
  const auto is_like_first = [&](const auto& one) { return one.status().code() == first.code(); };
  if (std::ranges::all_of(response.entries(), is_like_first))
    *response.mutable_status() = first;
  else
    write(*response.mutable_status(), {pb::MULTIPLE_RESULTS, "the entries have different results"});
  respond(self, to, response);
}

// -- renewing -------------------------------------------------------------------------------------

/// Each try takes the renewals that are left then, so it cannot undo a backoff of the client.
void renew_at(pointer self, const member_key& key, const topic_name& topic,
              const broker_name& broker) {
  auto wanted = request_for(self, own_call(self, key, self->state.members.at(key)), topic,
                            replica_use::reader, broker);
  wanted.run = [=](const relay_attempt& attempt) {
    const auto now = self->clock().now();
    settle_popped request{key.second, {}, pop_outcome::again, renewed_invisible};
    if (const auto known = self->state.members.find(key); known != self->state.members.end())
      for (const auto& [place, one] : known->second.renewals)
        if (std::get<topic_name>(place) == topic && std::get<broker_name>(place) == broker
            && now - one.renewed >= renewal_interval)
          request.receipts.push_back(one.receipt);
    if (request.receipts.empty()) return static_cast<void>(attempt.succeed());
    const auto renewed = [=](const popped_settled& result) {
      const auto known = self->state.members.find(key);
      if (!attempt.succeed() || known == self->state.members.end()) return;
      auto& all = known->second.renewals;
      for (std::size_t index = 0; index < request.receipts.size(); ++index) {
        const auto one = all.find(key_of(broker, request.receipts[index]));
        if (one == all.end() || one->second.receipt != request.receipts[index]) continue;
        one->second.renewed = now;
        if (std::ranges::binary_search(result.late, static_cast<std::int32_t>(index)))
          all.erase(one);
      }
    };
    attempt.port().request(attempt.who(), request, renewed, attempt);
  };
  self->state.relay->submit(std::move(wanted));
}

} // namespace

void take_receive(pointer self, const call& to, pb::ReceiveMessageRequest& request) {
  const auto topic = subscription_of(request.message_queue().topic(), request.filter_expression());
  const auto wanted = std::make_shared<receive>();
  wanted->to = to;
  if (const auto found = read_receive(request, topic, self->clock().now(), *wanted); !found.is_ok())
    return refuse_receive(self, *wanted, found);
  if (wanted->renews && count_renewals(self->state) >= renewals_max)
    return refuse_receive(self, *wanted,
                          {pb::TOO_MANY_REQUESTS, "too many messages are not acknowledged"});
  self->state.receives.insert(to.stream);
  return_unreceived(self, *wanted);
  ensure_member(self, to, wanted->pop.group, topic, [=](const caf::error& why) {
    why ? refuse_receive(self, *wanted, verdict_of(why)) : pop(self, wanted);
  });
}

void take_ack(pointer self, const call& to, pb::AckMessageRequest& request) {
  if (!has_valid_names(self, to, request)) return;
  if (request.entries().empty() || request.entries_size() > pop_count_limit)
    return respond(
      self, to,
      {pb::BAD_REQUEST, "the request needs 1 to " + std::to_string(pop_count_limit) + " entries"});
  const group_name group{request.group().name()};
  const auto response = std::make_shared<pb::AckMessageResponse>();
  std::map<std::pair<broker_name, topic_name>, std::vector<std::pair<pb::Status*, delivery>>>
    by_broker;
  for (const auto& one : request.entries()) {
    auto& entry = *response->add_entries();
    entry.set_message_id(one.message_id());
    entry.set_receipt_handle(one.receipt_handle());
    const auto what = take_handle(self, to, group, request.topic(), one.receipt_handle());
    write(*entry.mutable_status(), what ? verdict{} : void_handle());
    if (what)
      by_broker[{what->broker, what->receipt.queue.topic}].emplace_back(entry.mutable_status(),
                                                                        *what);
  }
  const countdown open{by_broker.size(),
                       [=](const caf::error&) { respond_to_acks(self, to, *response); }};
  for (const auto& part : by_broker) {
    settle_popped messages{group, {}};
    for (const auto& one : part.second)
      messages.receipts.push_back(one.second.receipt);
    const auto settled = [=, entries = part.second](const popped_settled& result) {
      for (const auto index : result.late) {
        const auto& [status, what] = entries.at(static_cast<std::size_t>(index));
        write(*status, verdict_of_late(self, what));
      }
      open.finish();
    };
    const auto failed = [=, entries = part.second](const caf::error& why) {
      for (const auto& one : entries)
        write(*one.first, verdict_of_settling(why));
      open.finish();
    };
    settle(self, to, part.first.first, std::move(messages), settled, failed);
  }
}

void take_change(pointer self, const call& to, pb::ChangeInvisibleDurationRequest& request) {
  const auto after = duration_of(request.invisible_duration());
  if (after < 0ms || after > invisible_limit)
    return respond(self, to, {pb::ILLEGAL_INVISIBLE_TIME, "the invisible time must be 0 to 12 h"});
  const auto outcome = request.suspend() ? pop_outcome::suspended : pop_outcome::again;
  const bool is_retry = request.receipt_handle().starts_with(retry_handle_prefix);
  settle_one(self, to, request, outcome, after, [=](delivery what, bool is_late) {
    if (is_late) return respond(self, to, void_handle());
    what.visible_at = self->state.parts->clock() + after.count();
    pb::ChangeInvisibleDurationResponse response;
    write(*response.mutable_status(), {});
    response.set_receipt_handle(std::string{is_retry ? retry_handle_prefix : ""}
                                + encode_delivery(what));
    respond(self, to, response);
  });
}

void take_dead_letter(pointer self, const call& to,
                      pb::ForwardMessageToDeadLetterQueueRequest& request) {
  settle_one(self, to, request, pop_outcome::hopeless, 0ms, [=](const delivery&, bool is_late) {
    respond(self, to, is_late ? void_handle() : verdict{});
  });
}

void give_back(pointer self, const call& from, const broker_name& broker, settle_popped messages) {
  if (messages.receipts.empty()) return;
  const call own{0, from.client, from.from, self->clock().now() + upkeep_interval};
  settle(
    self, own, broker, std::move(messages), [](const popped_settled&) {}, [](const caf::error&) {});
}

void end_receives(pointer self) {
  for (const auto stream : std::exchange(self->state.receives, {})) {
    receive waiting;
    waiting.to.stream = stream;
    refuse_receive(self, waiting, {pb::MESSAGE_NOT_FOUND, "no new message"});
  }
}

void renew_messages(pointer self) {
  const auto now = self->clock().now();
  for (auto& [key, known] : self->state.members) {
    std::erase_if(known.renewals,
                  [&](const auto& one) { return now - one.second.received > renewal_limit; });
    std::set<std::pair<topic_name, broker_name>> due;
    for (const auto& [place, one] : known.renewals)
      if (now - one.renewed >= renewal_interval)
        due.emplace(std::get<topic_name>(place), std::get<broker_name>(place));
    for (const auto& [topic, broker] : due)
      renew_at(self, key, topic, broker);
  }
}

void release_messages(pointer self, const member_key& key, const member& gone) {
  std::map<std::pair<topic_name, broker_name>, std::vector<pop_receipt>> receipts;
  for (const auto& [place, one] : gone.renewals)
    receipts[{std::get<topic_name>(place), std::get<broker_name>(place)}].push_back(one.receipt);
  for (auto& [place, some] : receipts)
    give_back(self, own_call(self, key, gone), place.second,
              {key.second, std::move(some), pop_outcome::again, release_delay});
}

} // namespace cafmq::gateway::grpc
