#include <algorithm>
#include <cassert>
#include <set>
#include <utility>

#include "actors/gateway/grpc/grpc_session_state_actor.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/expensive_checks.hpp"
#include "config/planted_bug.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway::grpc {

namespace {

using std::chrono::milliseconds;
using namespace std::chrono_literals;

constexpr milliseconds renewal_interval = 10s;
constexpr milliseconds renewal_limit = 3h;
/// After the invisible time, calls wait this long for a broker that may never return.
constexpr milliseconds lost_broker_wait = 5min;
/// A consumer that is shutting down may still acknowledge.
constexpr milliseconds release_delay = 1s;

void end_renewals(member& who, const broker_name& broker, const settle_popped& messages) {
  for (const auto& receipt : messages.receipts)
    who.renewals.erase(key_of(broker, receipt));
}

/// A client's call ends the renewals, even if it reaches no broker.
/// Pre: it has a receipt, and all are of one topic. `visible_at`: as in their handles, if known.
void settle(pointer self, const call& to, const broker_name& broker, settle_popped messages,
            const on_reply<popped_settled>& done, on_error failed,
            std::optional<wall_time_ms> visible_at = {}) {
  assert(!messages.receipts.empty());
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(messages.receipts, [&](const auto& one) {
    return one.queue.topic == messages.receipts.front().queue.topic;
  }));
  auto wanted =
    request_for(self, to, messages.receipts.front().queue.topic, replica_use::reader, broker);
  if (visible_at && self->state.parts->clock() - *visible_at > lost_broker_wait.count())
    wanted.choose = [=, choose = wanted.choose](const topic_route& route) {
      if (std::ranges::count(route.brokers, broker, &broker_route::broker) > 0)
        return choose(route);
      return caf::expected<message_queue>{
        make_error(errc::topic_not_exist,
                   "broker " + broker.value + " no longer has topic " + route.topic.value)};
    };
  const auto request = std::make_shared<const settle_popped>(std::move(messages));
  const auto sender = [=] {
    return to.stream == 0 ? nullptr : find_member(self, key_of(to, request->group));
  };
  wanted.failed = [=, refuse = std::move(failed)](const caf::error& why) {
    if (auto* mine = sender(); mine != nullptr && code_of(why) != errc::no_permission
                               && mine->user.has_signed(to.from->is_signed_with))
      end_renewals(*mine, broker, *request);
    refuse(why);
  };
  wanted.run = [=](const relay_attempt& attempt) {
    if (auto* mine = sender(); mine != nullptr && !mine->renewals.empty()
                               && attempt.port().permits(attempt.who(), *request))
      end_renewals(*mine, broker, *request);
    const auto settled = [=](const popped_settled& result) {
      if (attempt.succeed()) done(result);
    };
    attempt.settle(*request, settled);
  };
  self->state.relay->submit(std::move(wanted));
}

// -- settling -------------------------------------------------------------------------------------

verdict void_handle() {
  return {pb::INVALID_RECEIPT_HANDLE,
          "the receipt handle is invalid or expired: the message was redelivered or acknowledged"};
}

bool is_push_consumer(const member* who) {
  return who != nullptr && (who->type == pb::PUSH_CONSUMER || who->type == pb::LITE_PUSH_CONSUMER);
}

/// For a call that can never take effect. Push consumers repeat a call until it gets OK, and most
/// accept INVALID_RECEIPT_HANDLE instead. None does for a dead letter, and Rust's never does. The
/// broker has finished the message, or delivers it again.
verdict final_refusal(pointer self, const call& to, const group_name& group, pop_outcome outcome,
                      verdict why = void_handle()) {
  const auto* who = find_member(self, key_of(to, group));
  if (outcome != pop_outcome::hopeless
      && !(is_push_consumer(who) && grpc_traits_of(who->software).repeats_invalid_handle))
    return why;
  return {pb::OK, "the call has no effect and need not be repeated: " + why.reason};
}

verdict verdict_of_settling(pointer self, const call& to, const group_name& group,
                            pop_outcome outcome, const caf::error& why) {
  const auto code = code_of(why);
  if (code == errc::group_not_exist || code == errc::topic_not_exist
      || code == errc::invalid_parameter)
    return final_refusal(self, to, group, outcome, {pb::INVALID_RECEIPT_HANDLE, sentence(why)});
  return verdict_of(why);
}

using ack_entries = std::vector<std::pair<pb::Status*, delivery>>;

/// Pre: all are of one broker and topic. A repeated acknowledgement succeeds within its invisible
/// time, but only if the broker verifies that the message is finished: its pop may be lost instead.
void settle_acks(pointer self, const call& to, const group_name& group, ack_entries some,
                 pop_outcome outcome, const countdown& open) {
  if (some.empty()) return open.finish();
  const auto entries = std::make_shared<const ack_entries>(std::move(some));
  const auto& first = entries->front().second;
  CAFMQ_EXPENSIVE_ASSERT(std::ranges::all_of(
    *entries, [&](const auto& one) { return one.second.broker == first.broker; }));
  settle_popped messages{group, {}, outcome};
  for (const auto& one : *entries)
    messages.receipts.push_back(one.second.receipt);
  const auto settled = [=](const popped_settled& result) {
    ack_entries repeated;
    for (std::int32_t index = 0; const auto& one : *entries) {
      if (!std::ranges::binary_search(result.late, index++)) continue;
      if (outcome == pop_outcome::done && self->state.parts->clock() < one.second.visible_at)
        repeated.push_back(one);
      else
        write(*one.first, final_refusal(self, to, group, outcome));
    }
    settle_acks(self, to, group, std::move(repeated), pop_outcome::verify, open);
  };
  const auto failed = [=](const caf::error& why) {
    if (planted(bug::confirm_unapplied_ack)) return open.finish();
    for (const auto& one : *entries)
      write(*one.first, verdict_of_settling(self, to, group, outcome, why));
    open.finish();
  };
  settle(self, to, first.broker, std::move(messages), settled, failed, first.visible_at);
}

std::optional<delivery> delivery_in(const group_name& group, const pb::Resource& topic,
                                    const std::string& handle) {
  if (!handle.starts_with(retry_handle_prefix)) return decode_delivery(handle, {topic.name()});
  return decode_delivery(handle.substr(retry_handle_prefix.size()), retry_topic_of(group));
}

template <class Request>
bool has_valid_names(pointer self, const call& to, const Request& request) {
  auto found = check_topic(request.topic());
  if (found.is_ok()) found = check_group(request.group());
  if (!found.is_ok()) respond(self, to, found);
  return found.is_ok();
}

/// Calls `done(delivery)` if the call has taken effect, and else responds.
template <class Request, class Done>
void settle_one(pointer self, const call& to, const Request& request, pop_outcome outcome,
                milliseconds after, Done done) {
  if (!has_valid_names(self, to, request)) return;
  const group_name group{request.group().name()};
  const auto what = delivery_in(group, request.topic(), request.receipt_handle());
  if (!what) return respond(self, to, void_handle());
  settle(
    self, to, what->broker, {group, {what->receipt}, outcome, after},
    [=, done = std::move(done)](const popped_settled& result) {
      if (!result.late.empty()) return respond(self, to, final_refusal(self, to, group, outcome));
      done(*what);
    },
    [=](const caf::error& why) {
      respond(self, to, verdict_of_settling(self, to, group, outcome, why));
    },
    what->visible_at);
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
  auto wanted = request_for(self, own_call(self, self->state.members.at(key)), topic,
                            replica_use::reader, broker);
  wanted.run = [=](const relay_attempt& attempt) {
    const auto now = self->clock().now();
    settle_popped request{key.group, {}, pop_outcome::again, renewed_invisible, true};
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

void take_ack(pointer self, const call& to, pb::AckMessageRequest& request) {
  if (!has_valid_names(self, to, request)) return;
  if (request.entries().empty() || request.entries_size() > pop_count_limit)
    return respond(
      self, to,
      {pb::BAD_REQUEST, "the request needs 1 to " + std::to_string(pop_count_limit) + " entries"});
  const group_name group{request.group().name()};
  const auto response = std::make_shared<pb::AckMessageResponse>();
  std::map<std::pair<broker_name, topic_name>, ack_entries> by_broker;
  for (const auto& one : request.entries()) {
    auto& entry = *response->add_entries();
    entry.set_message_id(one.message_id());
    entry.set_receipt_handle(one.receipt_handle());
    const auto what = delivery_in(group, request.topic(), one.receipt_handle());
    write(*entry.mutable_status(), what ? verdict{} : void_handle());
    if (what)
      by_broker[{what->broker, what->receipt.queue.topic}].emplace_back(entry.mutable_status(),
                                                                        *what);
  }
  const countdown open{by_broker.size(),
                       [=](const caf::error&) { respond_to_acks(self, to, *response); }};
  for (auto& [place, entries] : by_broker)
    settle_acks(self, to, group, std::move(entries), pop_outcome::done, open);
}

void take_change(pointer self, const call& to, pb::ChangeInvisibleDurationRequest& request) {
  auto after = duration_of(request.invisible_duration());
  // A retry policy may have longer steps, and the SDK would repeat the refused call for ever.
  if (is_push_consumer(find_member(self, key_of(to, {request.group().name()}))))
    after = std::clamp(after, 0ms, invisible_limit);
  if (after < 0ms || after > invisible_limit)
    return respond(self, to, {pb::ILLEGAL_INVISIBLE_TIME, "the invisible time must be 0 to 12 h"});
  const auto outcome = request.suspend() ? pop_outcome::suspended : pop_outcome::again;
  const bool is_retry = request.receipt_handle().starts_with(retry_handle_prefix);
  settle_one(self, to, request, outcome, after, [=](delivery what) {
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
  settle_one(self, to, request, pop_outcome::hopeless, 0ms,
             [=](const delivery&) { respond(self, to, verdict{}); });
}

void give_back(pointer self, const call& from, const broker_name& broker, settle_popped messages) {
  if (messages.receipts.empty()) return;
  const call own{0, from.from, self->clock().now() + upkeep_interval};
  settle(
    self, own, broker, std::move(messages), [](const popped_settled&) {}, [](const caf::error&) {});
}

void renew_messages(pointer self, const member_key& key, member& known) {
  if (planted(bug::skip_renewal)) return;
  const auto now = self->clock().now();
  std::erase_if(known.renewals,
                [&](const auto& one) { return now - one.second.received > renewal_limit; });
  std::set<std::pair<topic_name, broker_name>> due;
  for (const auto& [place, one] : known.renewals)
    if (now - one.renewed >= renewal_interval)
      due.emplace(std::get<topic_name>(place), std::get<broker_name>(place));
  for (const auto& [topic, broker] : due)
    renew_at(self, key, topic, broker);
}

void release_messages(pointer self, const member_key& key, const member& gone) {
  std::map<std::pair<topic_name, broker_name>, std::vector<pop_receipt>> receipts;
  for (const auto& [place, one] : gone.renewals)
    receipts[{std::get<topic_name>(place), std::get<broker_name>(place)}].push_back(one.receipt);
  for (auto& [place, some] : receipts)
    give_back(self, own_call(self, gone), place.second,
              {key.group, std::move(some), pop_outcome::again, release_delay, true});
}

} // namespace cafmq::gateway::grpc
