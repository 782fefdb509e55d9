#include "actors/gateway/remoting/broker_session_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>

#include "actors/gateway/broker_properties.hpp"
#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/go_away.hpp"
#include "actors/gateway/remoting/request_admission.hpp"
#include "actors/gateway/remoting/request_limits.hpp"
#include "actors/gateway/remoting/session_input.hpp"
#include "actors/rules/client_cut_off.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/record.hpp"
#include "messages/master_probe.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/refusal.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

using remoting::request_code;
using remoting::request_fields;
using remoting::response_code;

void answer(session_pointer self, const answer_slip& to, const remoting::answer& what,
            std::string_view body, bool adds_properties) {
  auto& session = self->state;
  const auto& account = session.parts->place.memory;
  if (!body.empty() && account && account->is_evicted()) return; // its connection is being closed
  // Mailboxes have no limit, so large output holds back further reads until its connection has it.
  constexpr std::size_t gathered_bytes_max = std::size_t{512} * 1024;
  const auto send_counted = [&](const client_connection& connection, client_output output) {
    if (const auto& charge = session.parts->charge_output)
      output.charge = charge(output.frames.size());
    self->send(connection, std::move(output));
  };
  const auto write = [&](session_output& out) {
    return adds_properties ? out.deliver(to, what, body, session.parts->facts.cluster)
                           : out.answer(to, what, body);
  };
  if (to.via && to.via->id() != session.parts->client.id()) {
    session_output other;
    write(other);
    return send_counted(caf::actor_cast<client_connection>(to.via), other.take());
  }
  if (write(session.output)) self->send(self, send_output{});
  if (session.output.waiting_bytes() > gathered_bytes_max)
    send_counted(session.parts->client, session.output.take());
}

void refuse(session_pointer self, const answer_slip& to, const caf::error& why) {
  if (forward_refused(self, to, why)) return;
  if (to.via && has_unknown_outcome(why))
    return answer(self, to,
                  remoting::native_failure(make_error(errc::outcome_unknown, sentence(why))));
  // RocketMQ has no code for is_slave. Proxies and CafMQ's clients wait for the new master then.
  // Nor for outcome_unknown, after which CafMQ's clients repeat a send at the same broker.
  if (to.via || cafmq::code_of(why) == errc::is_slave
      || cafmq::code_of(why) == errc::outcome_unknown || reason_of(why) != error_reason::none)
    return answer(self, to, remoting::native_failure(why));
  answer(self, to, remoting::refusal_response(why));
}

void deliver(session_pointer self, const answer_slip& to, const remoting::answer& what,
             std::string_view records) {
  answer(self, to, what, records, !to.is_for_cafmq);
}

countdown answer_after(session_pointer self, const answer_slip& to, std::size_t count) {
  return {count, respond_with{self, to}};
}

void send_ticket::stored(const send_receipt& receipt, sent_messages sent) const {
  if (!self->state.doubted.empty()) self->state.doubted.settle(sent, self->clock().now());
  if (sent.is_from_cafmq && !receipt.messages.empty()) {
    auto listed = answer_of(receipt, std::move(sent), self->state.parts->facts);
    listed.fields.emplace_back(remoting::receipt_field, "true");
    return answer(self, to, std::move(listed), remoting::encode_native(receipt));
  }
  const auto starts = sent.is_records ? encode_starts(std::exchange(sent.starts, {})) : "";
  answer(self, to, answer_of(receipt, std::move(sent), self->state.parts->facts), starts);
}

void send_ticket::in_doubt(const sent_messages& sent) const {
  self->state.doubted.add(sent, self->clock().now());
}

void send_ticket::refused(const caf::error& why) const { refuse(self, to, why); }

namespace {

// -- messages ---------------------------------------------------------------------------------

/// Each message of a batch becomes a record with the topic's name and the broker's properties.
caf::error check_batch(session_pointer self, const command& request, const principal& who) {
  const auto code = static_cast<request_code>(request.code);
  const bool has_long_names =
    code == request_code::send_message || code == request_code::send_reply;
  request_fields fields{request};
  if (!fields.is_true(has_long_names ? "batch" : "m")) return {};
  local_send batch;
  batch.topic.value = fields.text(has_long_names ? "topic" : "b");
  if (fields.problem()) return fields.problem();
  if (auto why = self->state.broker.authorize(who, batch)) return why;
  if (auto why =
        check_limit(batch.topic.value.size(), retry_topic_name_bytes_max, "bytes in a topic name"))
    return why;
  return check_limit(count_batched(request.body), request_entries_max, "messages");
}

void take_send(session_pointer self, const command& request, const request_context& to) {
  if (request.is_from_cafmq && request.find(probe_field) != nullptr)
    return self->state.broker.request(
      to.who, local_send{master_probe({std::string{request_fields{request}.text("b")}})},
      [=](const send_receipt& receipt) {
        answer(self, to, {{}, {}, {{remoting::receipt_field, "true"}}},
               remoting::encode_native(receipt));
      },
      refusal{self, to});
  if (const auto why = check_batch(self, request, to.who)) return refuse(self, to, why);
  auto& parts = self->state.parts;
  auto read = read_send(request, parts->facts, parts->keys, parts->clock());
  const auto first = read && !self->state.doubted.empty()
                       ? self->state.doubted.find(read->sent, self->clock().now())
                       : std::nullopt;
  if (first) read = read_send(request, parts->facts, parts->keys, parts->clock(), first);
  if (!read) return refuse(self, to, read.error());
  if (first || is_repeated_send(request, to)) mark_repeated(*read);
  if (auto* batch = std::get_if<local_send>(&read->letter)) {
    batch->deadline =
      may_be_oneway(request) ? send_admission::time_point::max() : self->state.admission.deadline();
    // Java's first send to a broker precedes its first heartbeat there.
    const auto& client = self->state.client.value;
    if (batch->half) batch->sender = client.empty() ? connection_name(parts->facts) : client;
  }
  self->state.sends.submit(to.who, std::move(*read), {self, to});
}

/// A consumer has failed with a message, and names it by its place in the log.
void take_back(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  return_messages letter;
  letter.group.value = fields.text("group");
  letter.delay_level = fields.small_number("delayLevel");
  letter.retries_max = static_cast<std::int32_t>(fields.number_or("maxReconsumeTimes", -1));
  const log_position position{fields.number("offset")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto stored = [=, wants_receipt = request.is_from_cafmq](const send_receipt& receipt) {
    remoting::answer confirmed;
    if (wants_receipt) confirmed.fields = answer_of(receipt, {}, self->state.parts->facts).fields;
    answer(self, to, confirmed);
  };
  self->state.broker.send_back(to.who, std::move(letter), position, stored, refusal{self, to});
}

/// A message that waits for its time does not come.
void take_recall(session_pointer self, const command& request, const request_context& to) {
  auto letter = read_recall(request, self->state.parts->facts);
  if (!letter)
    return answer(self, to, {response_code::illegal_operation, sentence(letter.error())});
  if (!is_permitted(self, to, *letter)) return;
  const auto key = letter->unique_key;
  self->state.broker.request(
    to.who, std::move(*letter),
    [=](const message_recalled&) {
      answer(self, to, {{}, {}, {{"msgId", key}, {region_property, std::string{default_region}}}});
    },
    [=](const caf::error& why) {
      const auto code = cafmq::code_of(why);
      if (code == errc::topic_not_exist || code == errc::is_slave) return refuse(self, to, why);
      answer(self, to, {response_code::illegal_operation, sentence(why)});
    });
}

void note_viewed(session_pointer self, const found_messages& found) {
  self->state.viewed.reset();
  if (found.count != 1) return;
  const auto record = check_record(found.records.span()).record;
  self->state.viewed.emplace(
    stored_place{{{{std::string{record.topic}}, record.queue}, record.offset},
                 record.store_timestamp,
                 std::string{record.properties}},
    self->state.parts->clock());
}

void take_view(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const log_position position{fields.number("offset")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker(self, to, view_message{position}, [=](const found_messages& found) {
    note_viewed(self, found);
    deliver(self, to, {}, found.records.view());
  });
}

void take_query(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  query_messages query;
  query.topic.value = fields.text("topic");
  query.key = fields.text("key");
  query.begin = fields.number("beginTimestamp");
  query.end = fields.number("endTimestamp");
  if (!fields.is_true("_UNIQUE_KEY_QUERY")) query.count_max = fields.small_number("maxNum");
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (query.topic.value.empty()) // it would search topics that this user may not read
    return refuse(self, to, make_error(errc::topic_not_exist, "a key query needs a topic"));
  ask_broker(self, to, std::move(query), [=](const found_messages& found) {
    remoting::answer result{response_code::success, {}, {}};
    const auto now = std::to_string(self->state.parts->clock());
    result.fields = {{"indexLastUpdateTimestamp", now}, {"indexLastUpdatePhyoffset", "0"}};
    if (found.count == 0) {
      result.code = response_code::query_not_found;
      result.remark = "no message has this key in this time range";
    }
    note_viewed(self, found);
    deliver(self, to, result, found.records.view());
  });
}

// -- queues -----------------------------------------------------------------------------------

void take_bounds(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  get_queue_bounds query{{std::string{fields.text("topic")}}, {fields.small_number("queueId")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto code = static_cast<request_code>(request.code);
  const local_queue queue{query.topic, query.queue};
  ask_broker(self, to, std::move(query), [=](const queue_bounds& bounds) {
    if (code == request_code::get_earliest_message_time) {
      const auto time = bounds.min_timestamp == 0 ? -1 : bounds.min_timestamp;
      return answer(self, to, {response_code::success, {}, {{"timestamp", std::to_string(time)}}});
    }
    const auto offset = code == request_code::get_max_offset ? bounds.max : bounds.min;
    self->state.queues.offer({queue, offset});
    self->state.parts->clients->offer(queue, offset);
    if (code != request_code::get_max_offset) self->state.queues.note_seek(queue);
    answer(self, to, {response_code::success, {}, {{"offset", std::to_string(offset.value)}}});
  });
}

void take_search(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  search_offset query;
  query.topic.value = fields.text("topic");
  query.queue.value = fields.small_number("queueId");
  query.timestamp = fields.number("timestamp");
  const auto boundary = fields.text_or("boundaryType", {}); // Java sends the name of its enum
  if (boundary == "upper" || boundary == "UPPER") query.boundary = time_boundary::upper;
  if (const auto age = fields.number_or("consumerAge", -1); age >= 0) // of CafMQ's client
    query.start = {{std::string{fields.text_or("startOfGroup", {})}},
                   fields.text_or("startsAtLast", {}) == "true" ? consume_from::last_offset
                                                                : consume_from::group_start,
                   std::chrono::milliseconds{age}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const local_queue queue{query.topic, query.queue};
  ask_broker(self, to, std::move(query), [=](const found_offset& found) {
    self->state.queues.offer({queue, found.offset});
    self->state.parts->clients->offer(queue, found.offset);
    answer(self, to,
           {response_code::success, {}, {{"offset", std::to_string(found.offset.value)}}});
  });
}

void check_filter(session_pointer self, const command& request, const request_context& to) {
  const auto wanted = remoting::read_filter_check(request.body);
  if (!wanted) return refuse(self, to, wanted.error());
  const auto parsed = subscription_expression::parse(wanted->expression, wanted->type);
  if (!parsed) return refuse(self, to, parsed.error());
  answer(self, to, {});
}

// -- frames -----------------------------------------------------------------------------------

/// Users and their policies.
void pass_to_keeper(session_pointer self, const command& request, const request_context& to) {
  if (!self->state.parts->access)
    return answer(self, to,
                  {response_code::request_code_not_supported,
                   "authentication is off on this broker; turn it on with broker.aclEnable"});
  ask_broker(self, to, access_request_of(request), [=](const access_answer& done) {
    answer(self, to, {static_cast<response_code>(done.code), done.remark}, done.body);
  });
}

struct handler {
  request_code code;
  void (*serve)(session_pointer, const command&, const request_context&);
};

/// Ascending.
constexpr handler handlers[] = {
  {request_code::send_message, take_send},
  {request_code::pull_message, take_pull},
  {request_code::query_message, take_query},
  {request_code::query_consumer_offset, find_committed},
  {request_code::update_consumer_offset, take_commit},
  {request_code::update_topic, change_topic},
  {request_code::update_topics, change_topics},
  {request_code::get_all_topic_configs, show_all_topics},
  {request_code::update_broker_config, change_broker_settings},
  {request_code::get_broker_config, show_settings},
  {request_code::get_broker_runtime_info, show_broker},
  {request_code::search_offset_by_timestamp, take_search},
  {request_code::get_max_offset, take_bounds},
  {request_code::get_min_offset, take_bounds},
  {request_code::get_earliest_message_time, take_bounds},
  {request_code::view_message_by_id, take_view},
  {request_code::heart_beat, take_heartbeat},
  {request_code::unregister_client, take_farewell},
  {request_code::send_message_back, take_back},
  {request_code::end_transaction, take_decision},
  {request_code::get_consumer_list, list_members},
  {request_code::lock_queues, take_locks},
  {request_code::unlock_queues, take_unlocks},
  {request_code::check_client_config, check_filter},
  {request_code::update_group, change_group},
  {request_code::get_all_groups, show_all_groups},
  {request_code::get_topic_stats, show_stats},
  {request_code::get_consumer_connections, show_members},
  {request_code::get_producer_connections, show_producers},
  {request_code::delete_group, remove_group},
  {request_code::get_consume_stats, show_progress},
  {request_code::delete_topic, remove_topic},
  {request_code::reset_offsets, move_group},
  {request_code::update_groups, change_groups},
  {request_code::get_groups_of_topic, show_groups_of_topic},
  {request_code::get_consume_time_span, show_time_span},
  {request_code::get_system_topics, show_system_topics},
  {request_code::clean_expired_queues, clean_up},
  {request_code::get_running_info, ask_other_client},
  {request_code::consume_directly, ask_other_client},
  {request_code::send_message_v2, take_send},
  {request_code::clone_group_offset, copy_offsets},
  {request_code::view_stats, show_counts},
  {request_code::clean_unused_topics, clean_up},
  {request_code::get_broker_consume_stats, show_all_progress},
  {request_code::send_batch_message, take_send},
  {request_code::query_consume_queue, show_queue_entries},
  {request_code::send_reply, take_send},
  {request_code::send_reply_v2, take_send},
  {request_code::get_all_producers, show_all_producers},
  {request_code::delete_expired_log, clean_up},
  {request_code::get_topics_of_group, show_topics_of_group},
  {request_code::get_subscription_of_group, show_subscription},
  {request_code::get_topic_config, show_topic},
  {request_code::get_group, show_group},
  {request_code::lite_pull_message, take_pull},
  {request_code::recall_message, take_recall},
  {request_code::query_assignment, choose_for_client},
  {request_code::set_message_request_mode, set_request_mode},
  {request_code::get_all_request_modes, show_request_modes},
  {request_code::update_static_topic, change_topic},
  {request_code::get_ha_status, show_replication},
  {request_code::get_epochs, show_epochs},
  {request_code::create_user, pass_to_keeper},
  {request_code::update_user, pass_to_keeper},
  {request_code::delete_user, pass_to_keeper},
  {request_code::get_user, pass_to_keeper},
  {request_code::list_users, pass_to_keeper},
  {request_code::create_acl, pass_to_keeper},
  {request_code::update_acl, pass_to_keeper},
  {request_code::delete_acl, pass_to_keeper},
  {request_code::get_acl, pass_to_keeper},
  {request_code::list_acls, pass_to_keeper},
  {request_code::native_request, take_native},
  {request_code::send_delayed_batch, take_send},
  {request_code::pop_message, take_pop},
  {request_code::ack_message, take_ack},
  {request_code::change_invisible_time, take_ack},
  {request_code::pop_notification, take_pop},
  {request_code::polling_info, take_pop},
  {request_code::batch_ack_message, take_batch_ack},
};

void serve(session_pointer self, const command& request, const answer_slip& slip) {
  const auto& parts = *self->state.parts;
  const auto& broker = self->state.broker;
  const auto claimed = [&] {
    auto own = credentials_of(request, broker.client_address());
    if (slip.via) return own; // a tunnel may carry the requests of another connection
    return self->state.login.complete(std::move(own));
  };
  auto who = authenticate(parts.access, parts.facts.is_trusted, claimed);
  if (!who) {
    broker.log_refusal(claimed().user, who.error());
    return refuse(self, slip, who.error());
  }
  if (parts.place.memory) parts.place.memory->mark_authenticated(who->name());
  request_context to{slip, std::move(*who)};
  const auto code = static_cast<request_code>(request.code);
  if (self->state.move.refuses_polls() && is_poll(request))
    return answer(self, to, stopping_response());
  to.is_forwarded = self->state.is_forwarded || (to.via && to.via->id() != parts.client.id());
  if (forward_or_keep(self, request, to)) return;
  if (self->state.client.value.empty()) self->state.move.resume(self, request, to);
  if (!to.is_repeated) confirm_memberships(self);
  // Serving it from the parent's queue would return the messages and offsets of other lite topics.
  if (const auto* lite = request.find("liteTopic"); lite != nullptr && !lite->empty())
    return answer(self, to,
                  {response_code::request_code_not_supported, "lite topics need a gRPC client"});
  const auto* found = std::ranges::lower_bound(handlers, code, {}, &handler::code);
  if (found != std::end(handlers) && found->code == code) return found->serve(self, request, to);
  answer(self, to,
         {response_code::request_code_not_supported,
          "request type " + std::to_string(request.code) + " is not supported"});
}

void take_input(session_pointer self, const client_input& input) {
  if (pass_between_sessions(self, input)) return;
  const auto now = self->clock().now();
  self->state.admission.note_input(now, input.backlog);
  client_output refusals;
  const bool is_readable = read_requests(
    input,
    [=](const command& reply, const answer_slip& to) {
      // The forwarder's requests have negative opaques, and the session's own positive ones.
      if (const auto& session = self->state; reply.opaque < 0 && session.forwarder)
        return self->send(
          session.forwarder,
          forward_request{{reply.frame.begin(), reply.frame.end()}, to, session.client});
      take_client_reply(self, reply);
      answer(self, to, {});
    },
    [=](const command& request, answer_slip& to) {
      // While sends are in doubt, any send may repeat one.
      if (admit_request(self->state.admission, request, {}, to, now)
          || !self->state.doubted.empty())
        return serve(self, request, to);
      answer(self, to, overload_response());
    },
    [&](std::span<const char>& rest) {
      if (!input.tunnel && self->state.doubted.empty() && self->state.admission.is_saturated(now))
        refuse_leading_sends(rest, refusals);
    });
  if (!refusals.frames.empty()) self->send(self->state.parts->client, std::move(refusals));
  self->state.sends.flush();
  if (input.is_stopping) self->state.move.leave(self, input.tunnel != nullptr);
  self->state.move.update(self);
  if (is_readable) return;
  self->state.sends.drain();
  self->quit();
}

broker_session_inbox::behavior_type broker_session(session_pointer self,
                                                   broker_session_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg& down) {
    self->state.sends.drain();
    self->quit(cut_off_or_normal(down.reason));
  });
  self->monitor(parts.client);
  self->state.broker = {self, std::exchange(parts.broker, nullptr), parts.facts,
                        std::move(parts.controllers)};
  if (parts.access)
    self->state.broker.follow_users(
      [users = parts.access->desk](const auto& done, const on_error&) { done(users->rules()); });
  self->state.memory = memory_lease{parts.place.memory};
  self->state.admission = send_admission{parts.place.send_timeout};
  self->state.parts.emplace(std::move(parts));
  return {
    [=](const client_input& input) { take_input(self, input); },
    [=](send_output) { self->send(self->state.parts->client, self->state.output.take()); },
    [=](const members_changed& news) { choose_anew(self, news); },
    [=](const end_pull& reminder) { end_held(self, reminder.opaque); },
    [=](forget_ahead) { forget_old_messages(self); },
    [=](const ask_for_pulls& reminder) { end_long_polls(self, reminder.group); },
    [=](const leave_unused& reminder) { leave_unused_queues(self, reminder.group); },
    [=](const group_moved& news) { take_move(self, news); },
    [](const queue_assignment&) {}, // the client chooses its queues itself
    [=](const member_replaced& news) { stand_by(self, news.group); },
    [=](const commit_wanted& wanted) { report_positions(self, wanted); },
    [=](const check_transactions& check) { pass_check(self, check); },
    [=](const take_reply& reply) { pass_reply(self, reply); },
    [=](const client_question& question) { return ask_client(self, question); },
    [=](const end_question& reminder) { end_client_question(self, reminder.opaque); },
    [=](became_master) { join_at_new_master(self); },
    [=](const retry_locks& reminder) { self->state.move.ask_to_rebalance(self, reminder.group); },
    [=](end_forwarding) { end_idle_forwarder(self); },
  };
}

} // namespace

std::vector<request_code> served_request_codes() {
  std::vector<request_code> result;
  std::ranges::transform(handlers, std::back_inserter(result), &handler::code);
  return result;
}

client_session spawn_broker_session(caf::actor_system& system, broker_session_parts parts) {
  auto* home = parts.home;
  return spawn_in(home, system, broker_session, std::move(parts));
}

} // namespace cafmq::gateway
