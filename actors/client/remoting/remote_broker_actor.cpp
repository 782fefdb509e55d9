#include "actors/client/remoting/remote_broker_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <chrono>

#include "actors/client/remoting/broker_endpoint.hpp"
#include "actors/client/remoting/native_forwarding_actor.hpp"
#include "actors/client/remoting/remote_broker_state_actor.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/name_server.hpp"
#include "messages/names.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/sender_software.hpp"

namespace cafmq::remote {

using remoting::command;
using remoting::request_code;
using remoting::request_fields;

void tell(remote_pointer self, call what) {
  self->send(self->state.line, self->state.calls->tell(std::move(what)));
}

void ask(remote_pointer self, call what, remote_calls::reader then) {
  self->state.connection.sent(what.body.size() + what.records.size());
  self->send(self->state.line, self->state.calls->ask(std::move(what), std::move(then)));
}

namespace {

/// How often members look who else is there (RocketMQ: RebalanceService.java).
constexpr std::chrono::seconds between_looks{20};

/// Collects the answers to several requests, and answers with the first problem or `reply`.
template <class Reply>
class answers_to_all {
public:
  answers_to_all(caf::typed_response_promise<Reply> promise, std::size_t count, Reply reply)
      : promise_(std::move(promise)), open_(count), reply_(std::move(reply)) {}

  Reply& reply() { return reply_; }
  void finish_one(caf::error problem) {
    if (problem && !problem_) problem_ = std::move(problem);
    if (--open_ > 0) return;
    problem_ ? promise_.deliver(std::move(problem_)) : promise_.deliver(std::move(reply_));
  }

private:
  caf::typed_response_promise<Reply> promise_;
  std::size_t open_;
  Reply reply_;
  caf::error problem_;
};

/// Makes all these requests; `take(i, answer, reply)` reads one answer.
template <class Reply, class Take>
caf::result<Reply> ask_all(remote_pointer self, std::vector<call> calls, Reply reply, Take take) {
  if (calls.empty()) return reply;
  auto promise = self->make_response_promise<Reply>();
  const auto all = std::make_shared<answers_to_all<Reply>>(promise, calls.size(), std::move(reply));
  for (std::size_t i = 0; i < calls.size(); ++i)
    ask(self, std::move(calls[i]),
        [=](const command& answer) { all->finish_one(take(i, answer, all->reply())); });
  return promise;
}

/// A minimum that rises slowly.
std::int64_t lower_minimum(std::optional<caf::timespan>& fastest, caf::timespan took) {
  fastest = fastest ? std::min(took, *fastest + (took - *fastest) / 32) : took;
  return std::chrono::duration_cast<std::chrono::microseconds>(*fastest).count();
}

caf::result<send_receipt> store(remote_pointer self, const send_batch& batch) {
  auto request = call_of(batch, self->state.calls->is_logged_in());
  const auto sent_at = self->clock().now();
  return ask_for<send_receipt>(self, std::move(request), [=](const command& answer) {
    auto receipt = receipt_in(answer);
    if (receipt)
      receipt->commit_micros =
        lower_minimum(self->state.fastest_send, self->clock().now() - sent_at);
    return receipt;
  });
}

caf::result<pulled_messages> pull(remote_pointer self, const pull_messages& letter) {
  subscription wanted{letter.topic};
  if (const auto known = self->state.consumers.find(letter.group);
      known != self->state.consumers.end())
    for (const auto& one : known->second.letter.subscriptions)
      if (one.topic == letter.topic) wanted = one;
  const local_queue queue{letter.topic, letter.queue};
  auto committed = no_offset;
  if (const auto* member = sharing_consumer(self, letter.group);
      member && member->committed.contains(queue))
    committed = member->committed.at(queue);
  return ask_for<pulled_messages>(self, call_of(letter, wanted, committed),
                                  [=, group = letter.group](const command& answer) {
                                    auto pulled = pulled_in(answer);
                                    if (pulled && pulled->status == pull_status::offset_illegal)
                                      if (auto* member = sharing_consumer(self, group))
                                        member->committed.erase(queue);
                                    return pulled;
                                  });
}

caf::result<queue_bounds> find_bounds(remote_pointer self, const get_queue_bounds& letter) {
  const remoting::command_fields queue{{"topic", letter.topic.value},
                                       {"queueId", std::to_string(letter.queue.value)}};
  return ask_all<queue_bounds>(
    self, {{request_code::get_min_offset, queue}, {request_code::get_max_offset, queue}}, {},
    [](std::size_t i, const command& answer, queue_bounds& bounds) -> caf::error {
      const auto offset = offset_in(answer);
      if (!offset) return offset.error();
      (i == 0 ? bounds.min : bounds.max) = *offset;
      return {};
    });
}

caf::result<committed_offsets> find_offsets(remote_pointer self, const fetch_offsets& letter) {
  std::vector<call> calls;
  committed_offsets found;
  for (const auto& queue : letter.queues) {
    calls.push_back(call_of(letter.group, queue));
    found.positions.push_back({queue, no_offset});
  }
  return ask_all<committed_offsets>(
    self, std::move(calls), std::move(found),
    [](std::size_t i, const command& answer, committed_offsets& all) -> caf::error {
      const auto offset = offset_in(answer);
      if (!offset) return offset.error();
      all.positions[i].offset = *offset;
      return {};
    });
}

caf::result<offsets_committed> commit(remote_pointer self, const commit_offsets& letter) {
  std::vector<call> calls;
  auto* member = sharing_consumer(self, letter.group);
  for (const auto& position : letter.positions) {
    calls.push_back(call_of(letter.group, position));
    if (member) member->committed[position.queue] = position.offset;
  }
  return ask_all<offsets_committed>(
    self, std::move(calls), {},
    [](std::size_t, const command& answer, offsets_committed&) { return error_in(answer); });
}

caf::result<send_receipt> give_back(remote_pointer self, const return_messages& letter) {
  if (letter.failures == 0) return ask_natively(self, letter); // RocketMQ's request cannot say so
  auto calls = calls_of(letter);
  if (calls.empty()) return send_receipt{};
  auto promise = self->make_response_promise<send_receipt>();
  const auto all =
    std::make_shared<answers_to_all<send_receipt>>(promise, calls.size(), send_receipt{});
  auto next = calls.begin();
  for_each_record(letter.records.span(), [&](const record_view& message) {
    // `letter` keeps the bytes of `message`.
    ask(self, std::move(*next++), [self, all, letter, message](const command& answer) {
      auto problem = error_in(answer);
      // A system error is what Apache answers for an expired message, and CafMQ for a damaged one.
      if (code_of(problem) != errc::message_not_found
          && static_cast<remoting::response_code>(answer.code)
               != remoting::response_code::system_error)
        return all->finish_one(std::move(problem));
      ask(self, retry_call_of(letter, message), [all](const command& stored) {
        const auto receipt = receipt_in(stored);
        all->finish_one(receipt ? caf::error{} : receipt.error());
      });
    });
  });
  return promise;
}

caf::result<found_offset> find_time(remote_pointer self, const search_offset& letter) {
  const auto start = letter.start.value_or(start_query{{}, {}, std::chrono::milliseconds{-1}});
  return ask_for<found_offset>(
    self,
    {request_code::search_offset_by_timestamp,
     {{"topic", letter.topic.value},
      {"queueId", std::to_string(letter.queue.value)},
      {"timestamp", std::to_string(letter.timestamp)},
      {"startOfGroup", start.group.value}, // Apache's broker ignores these three
      {"startsAtLast", start.from == consume_from::last_offset ? "true" : "false"},
      {"consumerAge", std::to_string(start.age.count())},
      {"boundaryType", letter.boundary == time_boundary::upper ? "UPPER" : "LOWER"}}},
    [](const command& answer) -> caf::expected<found_offset> {
      const auto offset = offset_in(answer);
      if (!offset) return offset.error();
      return found_offset{*offset};
    });
}

/// RocketMQ's request for the decision at `index`.
call decision_call(const end_transactions& letter, std::size_t index) {
  const auto& decision = letter.decisions[index];
  return {request_code::end_transaction,
          {{"producerGroup", letter.producer_group.value},
           {"tranStateTableOffset", std::to_string(decision.half.value)},
           {"commitLogOffset", std::to_string(origin_of(letter.decisions, index).value)},
           {"commitOrRollback", decision.state == transaction_state::commit ? "8" : "12"},
           {"fromTransactionCheck", "false"},
           {"msgId", decision.unique_key},
           {"transactionId", decision.unique_key}}};
}

/// The native request takes many decisions, and reports each outcome. RocketMQ's only succeeds or
/// fails, and has no response for an unknown outcome.
caf::result<transactions_ended> end(remote_pointer self, const end_transactions& letter) {
  auto promise = self->make_response_promise<transactions_ended>();
  const auto one_by_one = [=] {
    const auto count = letter.decisions.size();
    const auto all = std::make_shared<answers_to_all<transactions_ended>>(
      promise, count + 1, transactions_ended{std::vector(count, transaction_end::open)});
    for (std::size_t i = 0; i < count; ++i) {
      const auto state = letter.decisions[i].state;
      if (state == transaction_state::unknown)
        all->finish_one({});
      else
        ask(self, decision_call(letter, i), [=](const command& answer) {
          if (!error_in(answer))
            all->reply().ends[i] = state == transaction_state::commit
                                     ? transaction_end::committed
                                     : transaction_end::rolled_back;
          all->finish_one({});
        });
    }
    all->finish_one({});
  };
  const bool is_from_producer = letter.producer_group.value != transaction_group;
  if (is_from_producer && self->state.lacks_native_decisions) {
    one_by_one();
    return promise;
  }
  ask(self, native_call(letter), [=](const command& answer) mutable {
    auto ended = remoting::native_reply_in<transactions_ended>(answer);
    if (ended) return static_cast<void>(promise.deliver(std::move(*ended)));
    const auto code = code_of(ended.error());
    if (!is_from_producer || (code != errc::not_supported && code != errc::no_permission))
      return static_cast<void>(promise.deliver(std::move(ended.error())));
    self->state.lacks_native_decisions = code == errc::not_supported;
    one_by_one();
  });
  return promise;
}

/// How has this transaction ended? The broker asks any member of the group.
void pass_check(remote_pointer self, const command& question) {
  request_fields fields{question};
  const queue_offset half{fields.number("tranStateTableOffset")};
  if (fields.problem()) return;
  const byte_block record{{question.body.begin(), question.body.end()}};
  const auto found = check_record(record.span());
  if (found.kind != record_kind::valid) return;
  const group_name group{
    std::string{find_property(found.record.properties, property::reply_to_group)}};
  const auto member = self->state.producers.find(group);
  if (member == self->state.producers.end() || !member->second.front().has_checker) return;
  self->send(member->second.front().handle,
             check_transactions{group, self->state.broker, {half}, record});
}

/// The reply to a request of one of this client's producers, which knows it by its id.
void pass_reply(remote_pointer self, const command& pushed) {
  request_fields fields{pushed};
  draft reply;
  reply.topic = fields.text("topic");
  reply.properties = fields.text("properties");
  reply.flag = fields.small_number("flag");
  reply.sys_flag =
    fields.small_number("sysFlag") & (sys_flag::compressed | sys_flag::compression_mask);
  reply.born_timestamp = fields.number("bornTimestamp");
  reply.body = pushed.body;
  if (fields.problem() || !check_name(topic_name{std::string{reply.topic}})
      || reply.properties.size() > properties_bytes_max)
    return;
  byte_block::bytes bytes;
  encode_draft(bytes, reply);
  const take_reply letter{self->state.parts->client, self->state.broker,
                          byte_block{std::move(bytes)}};
  for (const auto& [group, members] : self->state.producers)
    for (const auto& producer : members)
      self->send(producer.handle, letter);
}

caf::result<relayed_reply> pass_on(remote_pointer self, const relay_call& relayed) {
  return ask_for<relayed_reply>(self, relayed.what,
                                [](const command& answer) -> caf::expected<relayed_reply> {
                                  if (auto refused = remoting::error_in_native(answer))
                                    return refused;
                                  return relayed_reply{std::string{answer.body}};
                                });
}

void pass_position_request(remote_pointer self, const command& question) {
  const auto* broker = question.find(remoting::wants_positions_field);
  const auto* group = question.find("consumerGroup");
  if (broker == nullptr || group == nullptr) return;
  const auto member = self->state.consumers.find(group_name{std::string{*group}});
  if (member != self->state.consumers.end() && member->second.handle)
    self->send(member->second.handle, commit_wanted{member->first, {std::string{*broker}}});
}

void serve(remote_pointer self, const command& question) {
  switch (static_cast<request_code>(question.code)) {
    case request_code::members_changed: return rebalance_all(self);
    case request_code::check_transaction_state: return pass_check(self, question);
    case request_code::get_running_info: return pass_position_request(self, question);
    case request_code::push_reply: return pass_reply(self, question);
    default: break; // tools ask, which then say that nobody answers
  }
}

/// A silent broker is replaced in the routes, but a proxy behind a load balancer keeps its address.
/// A connection with locks stays open: closing it would release them under a running listener.
void watch_proxy(remote_pointer self) {
  const auto due = self->state.connection.tick();
  const auto has_locks = [](const auto& one) { return !one.second.locked.empty(); };
  if (due == connection_watch::action::close
      && std::ranges::none_of(self->state.consumers, has_locks))
    return self->quit(caf::exit_reason::remote_link_unreachable);
  if (due == connection_watch::action::send_heartbeat) // the proxy responds without the broker
    ask(self, native_call(subscribe_routes{}), [](const command&) {});
  self->delayed_send(self, connection_watch::interval, check_connection{});
}

void connect(remote_pointer self, remote_broker_parts parts) {
  auto& state = self->state;
  state.calls.emplace(parts.who, parse_endpoint(parts.address).proxied);
  state.line = parts.line(self);
  state.parts.emplace(std::move(parts));
  self->monitor(state.line);
  self->set_down_handler([=](caf::down_msg& down) {
    if (down.source == self->state.line.address()) return self->quit(std::move(down.reason));
    remove_member(self, down.source);
  });
  if (!parse_endpoint(state.parts->address).proxied.value.empty()) watch_proxy(self);
  state.calls->log_in(
    [self](frames_to_send frame) { self->send(self->state.line, std::move(frame)); });
}

void take_broker_frames(remote_pointer self, const frames_received& frames) {
  self->state.connection.received();
  if (!self->state.calls->take(frames, [=](const command& asked) { serve(self, asked); }))
    self->quit();
}

broker_inbox::behavior_type remote_broker(remote_pointer self, remote_broker_parts parts) {
  make_safe(self);
  forward_native_requests(self, [self](call what, const native_reader& then) {
    ask(self, std::move(what), body_reader(then));
  });
  connect(self, std::move(parts));
  self->delayed_send(self, between_looks, look_at_groups{});
  return {
    [=](const send_batch& letter) { return store(self, letter); },
    [=](const send_oneway& letter) {
      tell(self, call_of(letter.batch, self->state.calls->is_logged_in()));
    },
    [=](const pull_messages& letter) { return pull(self, letter); },
    [=](const return_messages& letter) { return give_back(self, letter); },
    [=](const get_queue_bounds& letter) { return find_bounds(self, letter); },
    [=](const search_offset& letter) { return find_time(self, letter); },
    [=](const join_consumer_group& letter) { return join(self, letter); },
    [=](const leave_consumer_group& letter) { return leave(self, letter); },
    [=](const release_queues& letter) { release(self, letter); },
    [=](const commit_offsets& letter) { return commit(self, letter); },
    [=](const fetch_offsets& letter) { return find_offsets(self, letter); },
    [=](const lock_queues& letter) { return lock(self, letter); },
    [=](const unlock_queues& letter) { unlock(self, letter); },
    [=](const join_producer_group& letter) { return join(self, letter); },
    [=](const leave_producer_group& letter) { return leave(self, letter); },
    [=](const end_transactions& letter) { return end(self, letter); },
    [=](check_connection) { watch_proxy(self); },
    [=](const frames_received& frames) { take_broker_frames(self, frames); },
    [=](look_at_groups look) {
      rebalance_all(self);
      self->delayed_send(self, between_looks, look);
    },
    [=](const relay_call& relayed) { return pass_on(self, relayed); },
    [=](const route_polled& polled) { update_route(self, polled.route); },
  };
}

} // namespace

broker_handle spawn_remote_broker(caf::actor_system& system, remote_broker_parts parts) {
  auto* home = parts.home;
  return caf::actor_cast<broker_handle>(spawn_in(home, system, remote_broker, std::move(parts)));
}

} // namespace cafmq::remote
