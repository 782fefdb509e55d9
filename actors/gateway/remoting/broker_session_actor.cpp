#include "actors/gateway/remoting/broker_session_actor.hpp"

#include <algorithm>
#include <caf/actor_cast.hpp>
#include <iterator>
#include <memory>
#include <utility>
#include <variant>

#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/session_input.hpp"
#include "actors/rules/subscription_expression.hpp"
#include "actors/security/access_rules.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/codec/record.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::gateway {

using remoting::request_code;
using remoting::request_fields;
using remoting::response_code;

void answer(session_pointer self, const answer_slip& to, const remoting::answer& what,
            std::string_view body) {
  if (self->state.output.answer(to, what, body)) self->send(self, send_output{});
}

void refuse(session_pointer self, const answer_slip& to, const caf::error& why) {
  answer(self, to, {remoting::code_of(cafmq::code_of(why)), sentence(why)});
}

namespace {

// -- messages ---------------------------------------------------------------------------------

void store(session_pointer self, gathered_sends::run run);

/// Where the broker refuses some messages for one of them, each goes by itself.
void store_or_refuse(session_pointer self, const gathered_sends::run& run, const caf::error& why) {
  if (run.members.size() > 1 && cafmq::code_of(why) == errc::message_illegal)
    for (auto& one : run.split())
      store(self, std::move(one));
  else
    for (const auto& one : run.members)
      refuse(self, one.to, why);
}

void store(session_pointer self, gathered_sends::run run) {
  run.batch.drafts = byte_block{std::move(run.drafts)};
  const auto kept = std::make_shared<gathered_sends::run>(std::move(run));
  self->request(self->state.parts->broker, caf::infinite, kept->batch)
    .then(
      [=](const send_receipt& receipt) {
        kept->share(receipt, [&](gathered_sends::member& one, const send_receipt& own) {
          answer(self, one.to, answer_of(own, std::move(one.sent), self->state.parts->facts));
        });
      },
      [=](const caf::error& why) { store_or_refuse(self, *kept, why); });
}

void store_gathered(session_pointer self) {
  for (auto& run : self->state.sends.take())
    store(self, std::move(run));
}

/// A message that a consumer could not give back.
void take_returned(session_pointer self, translated_send from, const answer_slip& to) {
  auto& letter = std::get<return_messages>(from.letter);
  letter.records = byte_block{std::move(from.drafts)};
  ask_broker<send_receipt>(self, to, std::move(letter),
                           [=, sent = std::move(from.sent)](const send_receipt& receipt) {
                             answer(self, to, answer_of(receipt, sent, self->state.parts->facts));
                           });
}

/// The client leaves the choice of a queue to the broker.
void choose_and_store(session_pointer self, translated_send from, const answer_slip& to) {
  get_topic_configs query{std::get<send_batch>(from.letter).topic};
  ask_broker<topic_configs>(
    self, to, std::move(query), [=, from = std::move(from)](const topic_configs& known) mutable {
      const auto queues = std::max(known.topics.front().write_queues, 1);
      const auto chosen = self->state.next_queue++ % static_cast<std::uint32_t>(queues);
      auto& batch = std::get<send_batch>(from.letter);
      batch.queue.value = from.sent.queue.value = static_cast<std::int32_t>(chosen);
      self->state.sends.add(std::move(batch), std::move(from.drafts), std::move(from.sent), to);
      store_gathered(self);
    });
}

void take_send(session_pointer self, const command& request, const answer_slip& to) {
  auto& parts = self->state.parts;
  auto read = read_send(request, parts->facts, parts->keys, parts->clock());
  if (!read) return refuse(self, to, read.error());
  if (!read->is_plain) store_gathered(self); // these have come before
  auto* batch = std::get_if<send_batch>(&read->letter);
  if (batch == nullptr) return take_returned(self, std::move(*read), to);
  if (read->sent.queue.value < 0) return choose_and_store(self, std::move(*read), to);
  self->state.sends.add(std::move(*batch), std::move(read->drafts), std::move(read->sent), to);
  if (!read->is_plain) store_gathered(self);
}

std::string user_of(const command& request) {
  const auto* name = request.find(remoting::access_key_field);
  return name == nullptr ? std::string{} : std::string{*name};
}

/// False: the client is told that it may not read this message.
bool may_read(session_pointer self, const std::string& user, const found_messages& found,
              const answer_slip& to) {
  const auto& parts = *self->state.parts;
  if (!parts.access) return true;
  const auto refused = check_reading(*parts.access->desk->rules(), user, parts.facts.client_address,
                                     check_record(found.records.span()).record.topic);
  if (refused) refuse(self, to, refused);
  return !refused;
}

/// A consumer has failed with a message, and names it by its place in the log.
void take_back(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  return_messages letter;
  letter.group.value = fields.text("group");
  letter.delay_level = fields.small_number("delayLevel");
  letter.retries_max = static_cast<std::int32_t>(fields.number_or("maxReconsumeTimes", -1));
  const log_position position{fields.number("offset")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<found_messages>(
    self, to, view_message{position},
    [=, user = user_of(request)](const found_messages& found) mutable {
      if (!may_read(self, user, found, to)) return;
      letter.records = found.records;
      letter.failures = check_record(found.records.span()).record.reconsume_times + 1;
      ask_broker<send_receipt>(self, to, std::move(letter),
                               [=](const send_receipt&) { answer(self, to, {}); });
    });
}

/// A message that waits for its time does not come.
void take_recall(session_pointer self, const command& request, const answer_slip& to) {
  auto letter = read_recall(request, self->state.parts->facts);
  if (!letter)
    return answer(self, to, {response_code::illegal_operation, sentence(letter.error())});
  const auto key = letter->unique_key;
  self->request(self->state.parts->broker, caf::infinite, std::move(*letter))
    .then(
      [=](const message_recalled&) {
        answer(self, to, {{}, {}, {{"msgId", key}}});
      },
      [=](const caf::error& why) {
        answer(self, to, {response_code::illegal_operation, sentence(why)});
      });
}

void take_view(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  const log_position position{fields.number("offset")};
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<found_messages>(self, to, view_message{position},
                             [=, user = user_of(request)](const found_messages& found) {
                               if (may_read(self, user, found, to))
                                 answer(self, to, {}, found.records.view());
                             });
}

void take_query(session_pointer self, const command& request, const answer_slip& to) {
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
  ask_broker<found_messages>(self, to, std::move(query), [=](const found_messages& found) {
    remoting::answer result{response_code::success, {}, {}};
    const auto now = std::to_string(self->state.parts->clock());
    result.fields = {{"indexLastUpdateTimestamp", now}, {"indexLastUpdatePhyoffset", "0"}};
    if (found.count == 0) {
      result.code = response_code::query_not_found;
      result.remark = "no message has this key in this time";
    }
    answer(self, to, result, found.records.view());
  });
}

// -- queues -----------------------------------------------------------------------------------

void take_bounds(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  get_queue_bounds query{{std::string{fields.text("topic")}}, {fields.small_number("queueId")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto code = static_cast<request_code>(request.code);
  ask_broker<queue_bounds>(self, to, std::move(query), [=](const queue_bounds& bounds) {
    if (code == request_code::get_earliest_message_time) {
      const auto time = bounds.min_timestamp == 0 ? -1 : bounds.min_timestamp;
      return answer(self, to, {response_code::success, {}, {{"timestamp", std::to_string(time)}}});
    }
    const auto offset = code == request_code::get_max_offset ? bounds.max : bounds.min;
    answer(self, to, {response_code::success, {}, {{"offset", std::to_string(offset.value)}}});
  });
}

void take_search(session_pointer self, const command& request, const answer_slip& to) {
  request_fields fields{request};
  search_offset query;
  query.topic.value = fields.text("topic");
  query.queue.value = fields.small_number("queueId");
  query.timestamp = fields.number("timestamp");
  if (fields.text_or("boundaryType", {}) == "upper") query.boundary = time_boundary::upper;
  if (fields.problem()) return refuse(self, to, fields.problem());
  ask_broker<found_offset>(self, to, std::move(query), [=](const found_offset& found) {
    answer(self, to,
           {response_code::success, {}, {{"offset", std::to_string(found.offset.value)}}});
  });
}

void check_filter(session_pointer self, const command& request, const answer_slip& to) {
  const auto wanted = remoting::read_filter_check(request.body);
  if (!wanted) return refuse(self, to, wanted.error());
  const auto parsed = subscription_expression::parse(wanted->expression, wanted->type);
  if (!parsed) return refuse(self, to, parsed.error());
  answer(self, to, {});
}

// -- frames -----------------------------------------------------------------------------------

/// Users and what they may do. Only who may do everything gets so far.
void pass_to_keeper(session_pointer self, const command& request, const answer_slip& to) {
  const auto& access = self->state.parts->access;
  if (!access)
    return answer(self, to,
                  {response_code::request_code_not_supported,
                   "this broker has no users; they need broker.aclEnable"});
  self->request(access->handle, caf::infinite, access_request_of(request))
    .then(
      [=](const access_answer& done) {
        answer(self, to, {static_cast<response_code>(done.code), done.remark}, done.body);
      },
      [=](const caf::error& why) { refuse(self, to, why); });
}

/// The store cleans up by itself.
void find_nothing_to_clean(session_pointer self, const command&, const answer_slip& to) {
  answer(self, to, {});
}

void refuse_settings(session_pointer self, const command&, const answer_slip& to) {
  answer(self, to,
         {response_code::request_code_not_supported,
          "change the configuration in its file, and start the broker again"});
}

struct handler {
  request_code code;
  void (*serve)(session_pointer, const command&, const answer_slip&);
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
  {request_code::update_broker_config, refuse_settings},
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
  {request_code::clean_expired_queues, find_nothing_to_clean},
  {request_code::get_running_info, ask_other_client},
  {request_code::consume_directly, ask_other_client},
  {request_code::send_message_v2, take_send},
  {request_code::clone_group_offset, copy_offsets},
  {request_code::view_stats, show_counts},
  {request_code::clean_unused_topics, find_nothing_to_clean},
  {request_code::get_broker_consume_stats, show_all_progress},
  {request_code::send_batch_message, take_send},
  {request_code::send_reply, take_send},
  {request_code::send_reply_v2, take_send},
  {request_code::get_all_producers, show_all_producers},
  {request_code::delete_expired_log, find_nothing_to_clean},
  {request_code::get_topics_of_group, show_topics_of_group},
  {request_code::get_subscription_of_group, show_subscription},
  {request_code::get_topic_config, show_topic},
  {request_code::get_group, show_group},
  {request_code::lite_pull_message, take_pull},
  {request_code::recall_message, take_recall},
  {request_code::query_assignment, choose_for_client},
  {request_code::set_message_request_mode, set_request_mode},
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
  {request_code::pop_message, take_pop},
  {request_code::ack_message, take_ack},
  {request_code::change_invisible_time, take_ack},
  {request_code::batch_ack_message, take_batch_ack},
};

void serve(session_pointer self, const command& request, const answer_slip& to) {
  const auto& parts = *self->state.parts;
  if (parts.access)
    if (const auto refused =
          check_access(*parts.access->desk->rules(), request, parts.facts.client_address))
      return refuse(self, to, refused);
  const auto code = static_cast<request_code>(request.code);
  const auto* found = std::ranges::lower_bound(handlers, code, {}, &handler::code);
  if (found != std::end(handlers) && found->code == code) return found->serve(self, request, to);
  answer(self, to,
         {response_code::request_code_not_supported,
          "request type " + std::to_string(request.code) + " is not supported"});
}

void take_input(session_pointer self, const client_input& input) {
  const bool is_readable = read_requests(
    input,
    [=](const command& reply, const answer_slip& to) {
      take_client_reply(self, reply);
      answer(self, to, {});
    },
    [=](const command& request, const answer_slip& to) { serve(self, request, to); });
  store_gathered(self);
  if (!is_readable) self->quit();
}

broker_session_inbox::behavior_type broker_session(session_pointer self,
                                                   broker_session_parts parts) {
  make_safe(self);
  self->set_down_handler([=](const caf::down_msg&) {
    leave_directory(self);
    self->quit();
  });
  self->monitor(parts.client);
  self->state.parts.emplace(std::move(parts));
  return {
    [=](const client_input& input) { take_input(self, input); },
    [=](send_output) { self->send(self->state.parts->client, self->state.output.take()); },
    [=](const members_changed& news) { choose_anew(self, news.group); },
    [=](const end_pull& reminder) { end_held(self, reminder.opaque); },
    [=](forget_ahead) { forget_old_messages(self); },
    [=](const ask_for_pulls& reminder) { end_all_held(self, reminder.group); },
    [=](const leave_unused& reminder) { leave_unused_queues(self, reminder.group); },
    [=](const group_moved& news) { take_move(self, news); },
    [](const queue_assignment&) {}, // the client chooses its queues itself
    [=](const member_replaced& news) { self->state.consumers.erase(news.group); },
    [](const commit_wanted&) {}, // it commits every five seconds
    [=](const check_transactions& check) { pass_check(self, check); },
    [=](const take_reply& reply) { pass_reply(self, reply); },
    [=](const client_question& question) { return ask_client(self, question); },
    [=](const end_question& reminder) { end_client_question(self, reminder.opaque); },
  };
}

} // namespace

client_session spawn_broker_session(caf::actor_system& system, broker_session_parts parts) {
  auto* home = parts.home;
  return caf::actor_cast<client_session>(spawn_in(home, system, broker_session, std::move(parts)));
}

} // namespace cafmq::gateway
