#include <algorithm>
#include <array>
#include <caf/typed_event_based_actor.hpp>
#include <memory>
#include <type_traits>
#include <utility>

#include "actors/gateway/broker_properties.hpp"
#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/gateway/remoting/pull_translation.hpp"
#include "actors/rules/client_traits.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/member_list.hpp"
#include "messages/names.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/remoting/request_fields.hpp"

namespace cafmq::gateway {

using remoting::request_code;
using remoting::request_fields;
using remoting::response_code;

namespace {

/// Between the joins of a connection that has lost its client id.
constexpr std::chrono::seconds confirmation_pause{1};

/// A group that refuses the client does not fail the request: its pulls are refused for the same
/// reason.
template <class Request>
void tell_group(session_pointer self, const principal& who, const countdown& open,
                Request request) {
  const auto group = request.group;
  const auto done = [=](const auto&) { open.finish(); };
  const auto failed = [=](const caf::error& why) {
    const auto code = cafmq::code_of(why);
    if (code == errc::already_member && std::is_same_v<Request, join_consumer_group>)
      doubt_membership(self, group, confirmation_pause);
    if (code != errc::is_slave && code != errc::already_member // usual; logged by the group
        && audit::may_warn(self->clock().now(),
                           "join from " + self->state.broker.client_address().text(),
                           sentence(why)))
      log::warn("client-not-joined", self->state.client, " is not in group ", group, ": ",
                audit::bounded(sentence(why)));
    open.finish();
  };
  const auto& session = self->state;
  if constexpr (std::is_same_v<Request, join_producer_group>) {
    const auto& access = session.parts->access;
    session.broker.join_producers(who, request, access ? access->desk : nullptr, done, failed);
  } else {
    session.broker.request(who, std::move(request), done, failed);
  }
}

join_consumer_group joining_of(const client_id& client, remoting::heartbeat::consumer& wanted) {
  join_consumer_group letter;
  letter.group = wanted.group;
  letter.client = client;
  letter.model = wanted.model;
  letter.from = wanted.from;
  letter.subscriptions = std::move(wanted.subscriptions);
  letter.sharing.strategy = choosing_strategy;
  letter.is_push_client = wanted.style.is_push();
  return letter;
}

void join(session_pointer self, const countdown& heartbeat, join_consumer_group wanted) {
  auto& session = self->state;
  auto& member = session.consumers[wanted.group];
  member.model = wanted.model;
  member.joining = wanted;
  member.user = session.user;
  member.may_rejoin = true;
  member.is_unconfirmed = wanted.is_replayed;
  for (const auto& topic : member.filters.update(wanted.subscriptions, self->clock().now()))
    end_pulls_if(self, [&](const auto& pull) {
      return pull.group == wanted.group && pull.queue.topic == topic;
    });
  const bool needs_topic = !std::exchange(member.has_retry_topic, true);
  const countdown open{needs_topic ? 2U : 1U, heartbeat};
  if (needs_topic)
    session.broker.ensure_retry_topic(
      session.user, wanted.group, [=, group = wanted.group](const caf::error& why) {
        const auto known = self->state.consumers.find(group);
        if (why && known != self->state.consumers.end())
          known->second.has_retry_topic = false; // the next heartbeat tries again
        open.finish();
      });
  tell_group(self, session.user, open, std::move(wanted));
}

queue_position position_in(request_fields& fields) {
  return {{{std::string{fields.text("topic")}}, {fields.small_number("queueId")}}, no_offset};
}

} // namespace

const principal& renew(const broker_session_state& session, principal& user) {
  if (const auto& access = session.parts->access) user = user.renewed(access->desk->rules());
  return user;
}

caf::error count_memberships(session_pointer self, const client_id& client,
                             const std::vector<group_name>& producers,
                             const std::vector<join_consumer_group>& consumers,
                             std::size_t frame_bytes) {
  auto& session = self->state;
  // A large heartbeat must not cause an eviction: a proxy would repeat it in a new tunnel at once.
  constexpr std::size_t room_min = std::size_t{1024} * 1024;
  auto room = membership_ledger::bytes_max;
  if (const auto& budget = session.parts->memory)
    room = std::clamp(budget->bytes_max() - std::min(budget->used_bytes(), budget->bytes_max()),
                      room_min, membership_ledger::bytes_max);
  if (auto why = session.ledger.enter(client, producers, consumers, room, frame_bytes)) return why;
  if (session.memory.resize(session.ledger.bytes())) return {};
  return make_error(errc::system_busy,
                    "the clients of this broker have used up node.clientMemoryBytes");
}

void take_heartbeat(session_pointer self, const command& request, const request_context& to) {
  auto beat = remoting::read_heartbeat(request.body);
  if (!beat) return refuse(self, to, beat.error());
  auto& session = self->state;
  if (const auto why =
        check_limit(beat->consumers.size(), membership_ledger::entries_max, "groups"))
    return refuse(self, to, why);
  std::vector<join_consumer_group> joinings;
  for (auto& consumer : beat->consumers)
    if (!is_permitted(self, to, joinings.emplace_back(joining_of(beat->client, consumer)))) return;
  const auto kept_bytes = to.via ? request.frame.size() : 0; // see `forward_membership`
  if (const auto why = count_memberships(self, beat->client, beat->producers, joinings, kept_bytes))
    return refuse(self, to, why);
  if (session.client != beat->client) session.registered.reset();
  session.client = beat->client;
  forward_membership(self, request, to); // with the id, by which the master finds its own session
  session.user = to.who;
  if (!to.via && !request.is_from_cafmq) session.last_direct_heartbeat = self->clock().now();
  const auto open = answer_after(self, to, beat->producers.size() + joinings.size());
  session.has_unconfirmed_producers = to.is_repeated;
  if (to.is_repeated) session.confirmation_due = self->clock().now();
  const auto without_checker = request_fields{request}.text_or(remoting::without_checker_field, {});
  for (const auto& group : beat->producers) {
    const bool has_checker =
      without_checker.find("," + group.value + ",") == std::string_view::npos;
    session.producers[group] = {to.who, has_checker};
    tell_group(self, to.who, open,
               join_producer_group{group,
                                   session.client,
                                   has_checker,
                                   to.is_repeated,
                                   {},
                                   connection_name(session.parts->facts)});
  }
  for (const auto& one : beat->consumers) {
    session.consumers[one.group].style = one.style;
    session.consumers[one.group].is_cafmq = request.is_from_cafmq;
  }
  enter_directory(self, request);
  for (auto& one : joinings) {
    one.is_replayed = to.is_repeated;
    join(self, open, std::move(one));
  }
}

void doubt_membership(session_pointer self, const group_name& group, std::chrono::seconds pause) {
  auto& session = self->state;
  const auto member = session.consumers.find(group);
  if (member == session.consumers.end() || member->second.is_unconfirmed) return;
  member->second.is_unconfirmed = true;
  if (!session.confirmation_due) session.confirmation_due = self->clock().now() + pause;
}

void confirm_memberships(session_pointer self) {
  auto& session = self->state;
  if (!session.confirmation_due || self->clock().now() < *session.confirmation_due) return;
  session.confirmation_due.reset();
  const auto unheeded = [] { return countdown{1, [](const caf::error&) {}}; };
  if (std::exchange(session.has_unconfirmed_producers, false))
    for (auto& [group, member] : session.producers)
      tell_group(self, renew(session, member.user), unheeded(),
                 join_producer_group{group,
                                     session.client,
                                     member.has_checker,
                                     false,
                                     {},
                                     connection_name(session.parts->facts)});
  for (auto& [group, member] : session.consumers) {
    member.joining.is_replayed = false;
    if (std::exchange(member.is_unconfirmed, false))
      tell_group(self, renew(session, member.user), unheeded(), member.joining);
  }
}

void rejoin(session_pointer self, const group_name& group, const std::function<void()>& then) {
  auto& session = self->state;
  const auto member = session.consumers.find(group);
  if (member == session.consumers.end() || !member->second.may_rejoin) return then();
  const auto finish = [=](bool is_settled) {
    const auto known = self->state.consumers.find(group);
    if (is_settled && known != self->state.consumers.end()) known->second.may_rejoin = false;
    then();
  };
  session.broker.request(
    renew(session, member->second.user), member->second.joining,
    [=](const group_joined&) { finish(true); },
    [=](const caf::error& why) {
      if (cafmq::code_of(why) == errc::already_member)
        doubt_membership(self, group, confirmation_pause);
      finish(cafmq::code_of(why) != errc::is_slave);
    });
}

void take_farewell(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  auto& session = self->state;
  const client_id client{std::string{fields.text("clientID")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const group_name consumer{std::string{fields.text_or("consumerGroup", {})}};
  const group_name producer{std::string{fields.text_or("producerGroup", {})}};
  if (!consumer.value.empty() && !is_permitted(self, to, leave_consumer_group{consumer, client}))
    return;
  if (const auto why = check_limits(leave_producer_group{producer, client}))
    return refuse(self, to, why);
  forward_membership(self, request, to);
  session.groups.erase(consumer);
  session.queues.forget(consumer);
  session.parts->clients->leave_producer_group(session.client, producer);
  const auto consumers = session.consumers.erase(consumer);
  const auto producers = session.producers.erase(producer);
  if (consumers > 0) session.ledger.leave_consumers(client, consumer);
  if (producers > 0) session.ledger.leave_producers(client, producer);
  session.memory.resize(session.ledger.bytes());
  const auto open = answer_after(self, to, consumers + producers);
  if (consumers > 0) tell_group(self, to.who, open, leave_consumer_group{consumer, client});
  if (producers > 0) tell_group(self, to.who, open, leave_producer_group{producer, client});
}

void list_members(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("consumerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto list = [=](const group_description& found) {
    std::vector<client_id> members;
    for (const auto& member : found.members)
      if (!member.is_covered) members.push_back(member.client); // it would stop its queues
    if (members.empty())
      return answer(self, to, {response_code::system_error, "no consumer for this group"});
    answer(self, to, {}, remoting::members_body(members));
  };
  const auto describe = [=] { ask_broker(self, to, describe_group{group}, list); };
  const auto joined = self->state.groups.find(group);
  if (joined == self->state.groups.end() || self->state.is_forwarded) return describe();
  if (!is_permitted(self, to, describe_group{group})) return;
  const auto lister = caf::actor_cast<typed_handle<member_list(get_member_list)>>(joined->second);
  make_request(self, lister, caf::infinite, get_member_list{})
    .then(
      [=](const member_list& found) {
        found.body ? answer(self, to, {}, *found.body) : describe();
      },
      [=](const caf::error&) { describe(); }); // the group's actor has ended
}

void find_committed(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const auto queue = position_in(fields).queue;
  const group_name group{std::string{fields.text("consumerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  const auto found = [=](queue_offset offset) {
    self->state.queues.offset_fetched(group, {queue, offset});
    if (offset.value < 0)
      return answer(self, to,
                    {response_code::query_not_found, "the group has no committed offset here"});
    answer(self, to, {response_code::success, {}, {{"offset", std::to_string(offset.value)}}});
  };
  if (fields.text_or("setZeroIfNotFound", "true") != "false"
      || (traits_of(request).asks_for_committed_offset && self->state.consumers.contains(group)))

    return self->state.broker.find_start(to.who, group, queue, found, refusal{self, to});
  ask_broker(self, to, fetch_offsets{group, {queue}}, [=](const committed_offsets& known) {
    found(known.positions.empty() ? no_offset : known.positions.front().offset);
  });
}

void take_commit(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  auto position = position_in(fields);
  position.offset.value = fields.number("commitOffset");
  commit_offsets letter{
    {std::string{fields.text("consumerGroup")}}, self->state.client, {position}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (!is_permitted(self, to, letter)) return;
  if (!self->state.queues.may_commit(letter.group, position)) return answer(self, to, {});
  letter.positions = {self->state.queues.with_generation(letter.group, position)};
  letter.client = self->state.queues.committer(letter.client, letter.group, position.queue,
                                               !may_be_oneway(request));
  letter.may_be_carried = may_be_push_consumer(self->state, letter.group);
  ask_broker(self, to, std::move(letter), [=](const offsets_committed&) { answer(self, to, {}); });
}

void take_move(session_pointer self, const group_moved& news) {
  auto& session = self->state;
  const auto member = session.consumers.find(news.group);
  const bool is_broadcasting =
    member != session.consumers.end() && member->second.model == message_model::broadcasting;
  for (const auto& position : news.positions) {
    session.queues.move(news.group, position);
    session.queues.forget(news.group, position.queue); // it was taken back for the move
    for (auto pull = session.pulls.begin(); pull != session.pulls.end();) {
      const auto held = pull->second;
      if (held.group != news.group || held.queue != position.queue) {
        ++pull;
        continue;
      }
      pull = session.pulls.erase(pull);
      if (is_broadcasting) session.queues.end_move(news.group, position.queue);
      // Such a client has no offset to correct. Java's would drop the queue for up to 30 s.
      const bool has_just_started =
        is_broadcasting && position.offset.value == 0
        && session.queues.note_origin(news.group, held.queue, held.from) == position_origin::start;
      answer(self, held.to,
             has_just_started ? answer_of(
               pulled_messages{pull_status::no_matched_message, {0}, {0}, held.from, 0, {}})
                              : held.moved_to(position.offset, session.queues));
    }
  }
}

void pass_reply(session_pointer self, const take_reply& reply) {
  auto& session = self->state;
  renew(session, session.user);
  const auto found = check_record(reply.record.span());
  if (found.kind != record_kind::valid || !session.user.is_authenticated()) return;
  const auto& message = found.record;
  const auto& facts = session.parts->facts;
  const auto now = std::to_string(session.parts->clock());
  const auto place = [](std::span<const std::uint8_t> address, std::int32_t port) {
    return address_text(address) + ":" + std::to_string(port);
  };
  std::array<std::uint8_t, 4> broker;
  store_big_endian(broker.data(), facts.broker_address);
  const remoting::command_fields fields{
    {"producerGroup", "CLIENT_INNER_PRODUCER"},
    {"topic", std::string{message.topic}},
    {"defaultTopic", auto_create_topic_key},
    {"defaultTopicQueueNums", "4"},
    {"queueId", std::to_string(message.queue.value)},
    {"sysFlag", std::to_string(message.sys_flag)},
    {"flag", std::to_string(message.flag)},
    {"bornTimestamp", std::to_string(message.born_timestamp)},
    {"properties", with_broker_properties(message.properties, facts.cluster)},
    {"reconsumeTimes", "0"},
    {"unitMode", "false"},
    {"bornHost", place(message.born_host.address, message.born_host.port)},
    {"storeHost", place(broker, facts.broker_port)},
    {"storeTimestamp", now}};
  if (session.output.ask(request_code::push_reply, fields, message.body))
    self->send(self, send_output{});
}

void take_locks(session_pointer self, const command& request, const request_context& to) {
  const auto wanted = remoting::read_locks(request.body);
  if (!wanted) return refuse(self, to, wanted.error());
  // RocketMQ: the client waits 1 s (RebalanceImpl.java). It then closes its connection, which would
  // end the locks that it has, too.
  constexpr std::chrono::milliseconds lock_wait_max{700};
  lock_queues letter{wanted->group, wanted->client, {}, lock_wait_max};
  for (const auto& queue : wanted->queues)
    letter.queues.push_back({queue.topic, queue.id});
  const broker_name broker{self->state.parts->facts.broker};
  const auto respond = [=, group = letter.group, count = letter.queues.size(),
                        retries = request.is_from_cafmq](const locked_queues& locked) {
    if (locked.queues.size() < count && !retries) self->state.move.note_refused_lock(self, group);
    std::vector<message_queue> queues;
    for (const auto& queue : locked.queues)
      queues.push_back({queue.topic, broker, queue.id});
    answer(self, to, {}, remoting::locked_body(queues));
  };
  // A client whose renewal is refused stops that queue for 20 s, so it must be a member first.
  const auto ask = [=] { ask_broker(self, to, letter, respond); };
  self->state.groups.contains(letter.group) ? ask() : rejoin(self, letter.group, ask);
}

void take_unlocks(session_pointer self, const command& request, const request_context& to) {
  const auto wanted = remoting::read_locks(request.body);
  if (!wanted) return refuse(self, to, wanted.error());
  unlock_queues letter{wanted->group, wanted->client, {}};
  for (const auto& queue : wanted->queues)
    letter.queues.push_back({queue.topic, queue.id});
  if (const auto refused = self->state.broker.notify(to.who, letter))
    return refuse(self, to, refused);
  for (const auto& queue : letter.queues)
    self->state.queues.forget(letter.group, queue);
  if (!to.frame && !to.via) return answer(self, to, {}); // nobody would repeat it
  // A broker that has handed its groups over ignores the notification, but refuses this empty
  // commit. That takes the request to the next master, behind the consumer's last commit, which
  // counts only while the consumer owns the queue.
  self->state.broker.request(
    to.who, commit_offsets{letter.group, letter.client, {}},
    [=](const offsets_committed&) { answer(self, to, {}); },
    [=](const caf::error& why) {
      const auto code = cafmq::code_of(why);
      if (code == errc::is_slave || code == errc::service_not_available || has_unknown_outcome(why))
        return refuse(self, to, why);
      answer(self, to, {});
    });
}

void take_decision(session_pointer self, const command& request, const request_context& to) {
  constexpr std::int32_t commits = 8, rolls_back = 12;
  request_fields fields{request};
  transaction_decision decision;
  decision.unique_key = fields.text_or("msgId", fields.text_or("transactionId", {}));
  decision.half.value = fields.number("tranStateTableOffset");
  const auto origin = origin_entry({fields.number_or("commitLogOffset", 0)});
  const auto state = fields.small_number("commitOrRollback");
  const group_name group{std::string{fields.text("producerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (state == commits) decision.state = transaction_state::commit;
  if (state == rolls_back) decision.state = transaction_state::rollback;
  ask_broker(self, to, end_transactions{group, {decision, origin}},
             [=](const transactions_ended& ended) {
               const auto wanted = state == commits      ? transaction_end::committed
                                   : state == rolls_back ? transaction_end::rolled_back
                                                         : transaction_end::open;
               if (!ended.ends.empty() && ended.ends.front() == wanted) return answer(self, to, {});
               answer(self, to,
                      {response_code::system_error,
                       "group " + group.value + " has no such open transaction here"});
             });
}

void pass_check(session_pointer self, const check_transactions& check) {
  auto& session = self->state;
  const auto& facts = session.parts->facts;
  const auto producer = session.producers.find(check.group);
  if (producer == session.producers.end()) return;
  const auto& user = renew(session, producer->second.user);
  bool is_due = false;
  auto rest = check.records.view();
  for (const auto half : check.halves) {
    const auto found =
      check_record(std::span{reinterpret_cast<const std::uint8_t*>(rest.data()), rest.size()});
    if (found.kind != record_kind::valid) break;
    const auto& message = found.record;
    const auto record = rest.substr(0, static_cast<std::size_t>(found.size));
    rest.remove_prefix(record.size());
    if (!session.broker.permits(user, decide_transaction{{std::string{message.topic}}})) continue;
    const std::string key{find_property(message.properties, property::unique_key)};
    const remoting::command_fields fields{
      {"commitLogOffset", std::to_string(message.position.value)},
      {"tranStateTableOffset", std::to_string(half.value)},
      {"msgId", key},
      {"transactionId", key},
      {"offsetMsgId", offset_message_id(facts.broker_address, facts.broker_port, message.position)},
      {"topic", std::string{message.topic}},
      {"bname", facts.broker}};
    is_due |= session.output.ask(request_code::check_transaction_state, fields,
                                 for_delivery(record, facts.cluster));
  }
  if (is_due) self->send(self, send_output{});
}

} // namespace cafmq::gateway
