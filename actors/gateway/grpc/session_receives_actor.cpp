#include <algorithm>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/gateway/grpc/message_translation.hpp"
#include "actors/gateway/grpc/setup_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/rules/pop_rules.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "actors/support/log.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/java_hash.hpp"
#include "messages/codec/properties.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway::grpc {

namespace {

using std::chrono::milliseconds;
using namespace std::chrono_literals;

constexpr std::size_t renewals_max = 100'000;
constexpr milliseconds polling_max = 30s;
/// An empty response must arrive before the deadline.
constexpr milliseconds polling_margin = 500ms;
/// How long a lite simple consumer waits at one of several brokers.
constexpr milliseconds lite_polling_max = 1s;
/// Beyond it a connection gets no more messages until it has read the earlier ones.
constexpr std::size_t unread_messages_bytes_max = unsent_bytes_max / 2;

/// Until the next attempt with a message that an SDK cannot take. Another member's may.
constexpr milliseconds unfit_pause = 10s;

/// How often a consumer looks for resent dead letters at a broker.
constexpr milliseconds retry_topic_interval = 5s;
/// After a FIFO message from there, its successor is ready as soon as that is acknowledged.
constexpr milliseconds busy_retry_topic_interval = 50ms, busy_retry_topic_time = 60s;

std::size_t count_renewals(const session_state& session) {
  std::size_t result = 0;
  for (const auto& known : session.members)
    result += known.second.renewals.size();
  return result;
}

// -- receiving ------------------------------------------------------------------------------------

struct receive {
  call to;
  pop_messages pop;
  broker_name broker;
  subscription_expression filter;
  time_point until;
  bool renews = false;
  std::uint64_t serial = 0;
  bool was_tried = false; ///< its current request to the relay

  member_key key() const { return key_of(to, pop.group); }
};

void write_status(pointer self, const receive& wanted, const verdict& status) {
  on_stack<pb::ReceiveMessageResponse> response;
  write(*response->mutable_status(), status);
  write_to(self, wanted.to.stream, *response);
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

/// `failures`: since the record was stored.
void write_message(pb::ReceiveMessageResponse& response, const receive& wanted,
                   const record_view& record, const delivery& what, std::int32_t failures) {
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
    std::int64_t{std::max(record.reconsume_times, 0)} + failures + 1, INT32_MAX)));
  write(*own.mutable_invisible_duration(), wanted.pop.invisible);
}

/// Each broker lets a consumer have one single delivery, and a crash must not count for two.
bool has_single_delivery(const member& who, time_point now) {
  return std::ranges::any_of(who.renewals, [=](const auto& one) {
    return one.second.is_single && now - one.second.received < renewed_invisible;
  });
}

void write_delivery(pointer self, const receive& wanted, const pb::ReceiveMessageResponse& response,
                    const delivery& what, bool is_single) {
  write_to(self, wanted.to.stream, response);
  const auto known = self->state.members.find(wanted.key());
  if (!wanted.renews || known == self->state.members.end()) return;
  const auto now = self->clock().now();
  known->second.renewals.insert_or_assign(key_of(what.broker, what.receipt),
                                          renewal{what.receipt, now, now, wanted.pop.attempt,
                                                  connection_of(self, wanted.to.stream),
                                                  ++self->state.serial, is_single});
}

/// The broker compares hashes of tags, and the SDKs compare nothing.
void deliver(pointer self, const receive& wanted, const relay_attempt& attempt,
             const popped_messages& popped) {
  const auto& broker = attempt.queue().broker;
  const bool is_awaited = attempt.succeed() && is_open(self, wanted.to.stream);
  settle_popped unwanted{wanted.pop.group, {}, pop_outcome::done};
  settle_popped unsent{wanted.pop.group, {}, pop_outcome::untried};
  settle_popped unfit{wanted.pop.group, {}, pop_outcome::again, unfit_pause};
  const auto* mine = find_member(self, wanted.key());
  const auto& sdk = grpc_traits_of(mine != nullptr ? mine->software : client_software{});
  const bool is_busy =
    popped.is_single && mine != nullptr && has_single_delivery(*mine, self->clock().now());
  const bool is_in_runs =
    mine != nullptr && mine->group && mine->group->consume_orderly && !wanted.renews;
  std::set<std::string_view> held; // message groups behind an unfit message
  const auto visible_at = self->state.parts->clock() + wanted.pop.invisible.count();
  std::size_t next = 0, sent = 0;
  for_each_record(popped.records.span(), [&](const record_view& record) {
    const pop_receipt receipt{popped.queue, popped.history, popped.since, record.offset,
                              popped.deliveries.at(next++)};
    if (!is_resent(wanted, popped.queue)
        && !wanted.filter.accepts(find_property(record.properties, property::tags)))
      return unwanted.receipts.push_back(receipt);
    const auto message_group = find_property(record.properties, property::sharding_key);
    if (!is_awaited || is_busy || held.contains(message_group)
        || unsent_bytes(self, wanted.to.stream) > unread_messages_bytes_max)
      return unsent.receipts.push_back(receipt);
    const delivery what{broker, receipt, visible_at};
    on_stack<pb::ReceiveMessageResponse> response;
    write_message(*response, wanted, record, what,
                  popped.failures_before(receipt.offset, receipt.delivery));
    if (!fit_for(sdk, *response->mutable_message())) {
      log::warn("message-not-deliverable", "the SDK of client ", wanted.pop.client, " in group ",
                wanted.pop.group, " cannot take message ",
                response->message().system_properties().message_id(),
                ": its body is too large or corrupt");
      if (is_in_runs) held.insert(message_group);
      return unfit.receipts.push_back(receipt);
    }
    if (sent++ == 0) write_status(self, wanted, {});
    write_delivery(self, wanted, *response, what, popped.is_single);
  });
  if (sent == 0)
    write_status(
      self, wanted,
      unsent.receipts.empty()
        ? verdict{pb::MESSAGE_NOT_FOUND, "no new message"}
        : verdict{pb::TOO_MANY_REQUESTS, "earlier messages are still unread or unfinished"});
  end_receive(self, wanted);
  give_back(self, wanted.to, broker, std::move(unwanted));
  give_back(self, wanted.to, broker, std::move(unfit));
  give_back(self, wanted.to, broker, std::move(unsent));
}

/// Resent dead letters wait in the retry topic, and so do the retries of earlier remoting
/// consumers.
void pop_retries_first(pointer self, const member_key& key, const relay_attempt& attempt,
                       const pop_messages& wanted, const on_reply<popped_messages>& done) {
  const auto pop_topic = [=] {
    if (self->state.has_ended_pops) return done({});
    attempt.port().request(attempt.who(), wanted, done, attempt);
  };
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
    if (auto* mine = find_member(self, key)) {
      mine->retries_due.erase(attempt.queue().broker);
      if (wanted.order != pop_order::none || (mine->group && mine->group->observed.pops_fifo_topic))
        mine->retries_expected_until[attempt.queue().broker] = now + busy_retry_topic_time;
    }
    done(found);
  };
  attempt.port().request(attempt.who(), std::move(retries), popped,
                         [=](const caf::error&) { pop_topic(); });
}

/// An SDK repeats its attempt id if it got no response. The broker takes a renewal for a sign that
/// the client has the message, so it would not give it to that attempt again.
void return_unreceived(pointer self, const receive& wanted) {
  auto* mine = find_member(self, wanted.key());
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
              {wanted.pop.group, std::move(some),
               planted(bug::finish_unreceived) ? pop_outcome::done : pop_outcome::untried});
}

bool repeats_attempt(pointer self, const receive& wanted) {
  const auto* mine = find_member(self, wanted.key());
  return mine != nullptr && wanted.pop.attempt != 0
         && std::ranges::any_of(mine->renewals, [&](const auto& one) {
              return one.second.attempt == wanted.pop.attempt;
            });
}

void pop(pointer self, const std::shared_ptr<receive>& wanted);

/// Nothing: the broker has no message for this consumer that this proxy does not know. It may have
/// one after the consumer has changed its proxy, after a failover, and after a failed try. Only
/// the broker knows whether the topic is popped in order, and it reclaims no other messages.
std::optional<reclaim_popped> needed_reclaim(member& who, const receive& wanted,
                                             const relay_attempt& attempt) {
  if (!wanted.renews || planted(bug::skip_reclaim)) return std::nullopt;
  const auto& broker = attempt.queue().broker;
  const auto process = attempt.port().broker_address();
  if (std::exchange(who.reclaimed[{wanted.pop.topic, broker}], process) == process)
    return std::nullopt;
  reclaim_popped result{wanted.pop.group, wanted.pop.client, wanted.pop.topic};
  for (const auto& [place, one] : who.renewals)
    if (std::get<broker_name>(place) == broker) result.receipts.push_back(one.receipt);
  if (result.receipts.size() > request_entries_max) return std::nullopt;
  return result;
}

void try_pop(pointer self, const std::shared_ptr<receive>& wanted, const relay_attempt& attempt) {
  const auto known = self->state.members.find(wanted->key());
  if (known == self->state.members.end() || !is_open(self, wanted->to.stream)
      || self->state.has_ended_pops)
    return deliver(self, *wanted, attempt,
                   {}); // the client has gone meanwhile, or the server stops
  auto& mine = known->second;
  const auto& broker = attempt.queue().broker;
  if (const auto why = attempt.port().authorize(attempt.who(), wanted->pop)) return attempt(why);
  note_call(self, mine, wanted->to, attempt.who());
  if (wanted->renews) {
    auto& last = mine.receive_serials[{wanted->pop.topic, broker}];
    last = std::max(last, wanted->serial);
  }
  if (auto reclaim = needed_reclaim(mine, *wanted, attempt))
    return attempt.port().request(
      attempt.who(), std::move(*reclaim),
      [=](const popped_settled&) {
        if (attempt.succeed()) pop(self, wanted);
      },
      attempt);
  auto message = wanted->pop;
  message.suspend =
    std::max(std::chrono::ceil<milliseconds>(wanted->until - self->clock().now()), 0ms);
  const bool expects_retries = self->clock().now() < mine.retries_expected_until[broker];
  const bool looks_again = expects_retries && message.suspend > busy_retry_topic_interval;
  if (expects_retries) mine.retries_due.erase(broker);
  if (looks_again) message.suspend = busy_retry_topic_interval;
  const auto popped = [=](const popped_messages& found) {
    if (found.count == 0 && looks_again) {
      if (attempt.succeed()) pop(self, wanted);
      return;
    }
    deliver(self, *wanted, attempt, found);
  };
  if (is_lite_consumer(mine)) return pop_lite_topics(self, known->first, attempt, message, popped);
  // Go's push consumer goes on with a run while a failed message of it waits for its retry.
  if (mine.group && mine.group->consume_orderly)
    message.order = wanted->renews ? pop_order::one_by_one : pop_order::in_runs;
  pop_retries_first(self, known->first, attempt, message, popped);
}

void pop(pointer self, const std::shared_ptr<receive>& wanted) {
  auto request =
    request_for(self, wanted->to, wanted->pop.topic, replica_use::reader, wanted->broker);
  request.bytes = wanted->pop.filter.properties.size();
  const auto doubt = [=] {
    if (auto* mine = find_member(self, wanted->key()))
      mine->reclaimed.erase({wanted->pop.topic, wanted->broker});
  };
  request.failed = [=](const caf::error& why) {
    doubt();
    refuse_receive(self, *wanted, verdict_of(why));
  };
  // Its SDK names only the first broker, but its lite topics are spread over all.
  if (auto* mine = find_member(self, wanted->key());
      mine != nullptr && mine->type == pb::LITE_SIMPLE_CONSUMER)
    request.choose = [=, turn = mine->broker_turn++](const topic_route& route) {
      if (route.brokers.size() > 1)
        wanted->until = std::min<time_point>(wanted->until, self->clock().now() + lite_polling_max);
      return message_queue{route.topic, broker_in_turn(route, turn), {}};
    };
  wanted->was_tried = false;
  request.run = [=](const relay_attempt& attempt) {
    if (std::exchange(wanted->was_tried, true)) doubt();
    try_pop(self, wanted, attempt);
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
  message.client = result.to.from->client;
  message.topic = topic.topic;
  message.prefetches = result.renews;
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
  wanted->serial = ++self->state.serial;
  const auto refuse = [=](const caf::error& why) {
    refuse_receive(self, *wanted, verdict_of(why));
  };
  const auto repeat = [=](const principal&) {
    return_unreceived(self, *wanted);
    pop(self, wanted);
  };
  ensure_member(self, to, wanted->pop.group, topic, [=](const caf::error& why) {
    if (why) return refuse(why);
    if (!repeats_attempt(self, *wanted)) return pop(self, wanted);
    when_permitted(self, wanted->to, {wanted->pop.topic}, may_request(wanted->pop), repeat, refuse);
  });
}

void end_receives(pointer self) {
  for (const auto stream : std::exchange(self->state.receives, {})) {
    receive waiting;
    waiting.to.stream = stream;
    refuse_receive(self, waiting, {pb::MESSAGE_NOT_FOUND, "no new message"});
  }
}

} // namespace cafmq::gateway::grpc
