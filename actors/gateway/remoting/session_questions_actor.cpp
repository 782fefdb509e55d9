#include <algorithm>
#include <array>
#include <caf/actor_cast.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <nlohmann/json.hpp>
#include <utility>

#include "actors/gateway/broker_properties.hpp"
#include "actors/gateway/remoting/broker_session_state_actor.hpp"
#include "actors/security/message_access.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/admin/group_description.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/codec/lenient_json.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/remoting/bodies.hpp"
#include "messages/remoting/json_values.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/remoting/sender_software.hpp"
#include "messages/remoting/signature.hpp"

namespace cafmq::gateway {

using remoting::request_code;
using remoting::request_fields;
using remoting::response_code;

namespace {

/// How long a client may take.
constexpr std::chrono::seconds question_limit{10};

using other_session = typed_handle<client_reply(client_question)>;

void pass_on(session_pointer self, const request_context& to, const other_session& other,
             client_question question) {
  make_request(self, other, caf::infinite, std::move(question))
    .then(
      [=](const client_reply& reply) {
        remoting::answer result{static_cast<response_code>(reply.code), reply.remark, {}};
        for (const auto& [name, value] : reply.fields)
          result.fields.emplace_back(name, value);
        answer(self, to, result, reply.body);
      },
      [=](const caf::error& why) {
        answer(self, to, {response_code::client_silent, sentence(why)});
      });
}

/// A member that speaks our own protocol: the broker knows its queues.
void show_own_member(session_pointer self, const client_id& client, const group_name& group,
                     const request_context& to) {
  ask_broker(self, to, describe_group{group}, [=](const group_description& found) {
    const auto member = std::ranges::find(found.members, client, &member_summary::client);
    if (member == found.members.end())
      return answer(
        self, to, {response_code::system_error, "client " + client.value + " is not online here"});
    answer(self, to, {}, remoting::running_body(*member, {self->state.parts->facts.broker}));
  });
}

std::vector<queue_position> positions_in_running_info(std::string_view body,
                                                      const broker_name& broker) {
  std::vector<queue_position> result;
  const auto info = remoting::parse(strict_java_json(body), "the running info");
  if (!info) return result;
  const auto& table = remoting::list_at(*info, "mqTable");
  for (std::size_t i = 0; i + 1 < table.size(); i += 2) {
    if (remoting::text_at(table[i], "brokerName") != broker.value) continue;
    auto& one = result.emplace_back();
    one.queue.topic.value = remoting::text_at(table[i], "topic");
    one.queue.id.value = static_cast<std::int32_t>(remoting::number_at(table[i], "queueId"));
    one.offset.value = std::max<std::int64_t>(remoting::number_at(table[i + 1], "commitOffset"), 0);
  }
  return result;
}

const broker_session_state::consumer* broadcaster_in(const broker_session_state& session,
                                                     const group_name& group) {
  const auto found = session.consumers.find(group);
  return found != session.consumers.end() && found->second.model == message_model::broadcasting
           ? &found->second
           : nullptr;
}

/// Any user can claim a client id.
bool may_receive(broker_session_state& session, const client_question& question) {
  const auto group = question.fields.find("consumerGroup");
  const auto member = group == question.fields.end() ? session.consumers.end()
                                                     : session.consumers.find({group->second});
  const auto found = check_record(
    {reinterpret_cast<const std::uint8_t*>(question.body.data()), question.body.size()});
  return may_read(
    renew(session, member == session.consumers.end() ? session.user : member->second.user),
    found.record);
}

} // namespace

/// Requests 307 and 309 go to the client as they are; the second brings the message along.
void ask_other_client(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const client_id client{std::string{fields.text("clientId")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (!is_permitted(self, to, administer_broker{})) return;
  const auto other = caf::actor_cast<other_session>(self->state.parts->clients->session_of(client));
  const bool is_look = static_cast<request_code>(request.code) == request_code::get_running_info;
  if (!other && is_look)
    return show_own_member(self, client, {std::string{fields.text("consumerGroup")}}, to);
  if (!other)
    return answer(
      self, to,
      {response_code::system_error,
       "client " + client.value
         + " cannot be queried: it is not online here, or it is not a RocketMQ client"});
  const auto& session = other;
  client_question question{request.code, {}, std::string{request.body}};
  for (const auto& [name, value] : request.fields)
    if (name != remoting::signature_field) // the other client could replay it
      question.fields.emplace(name, value);
  if (is_look) return pass_on(self, to, session, std::move(question));
  const auto place = parse_offset_message_id(fields.text("msgId"));
  if (!place) return refuse(self, to, place.error());
  question.fields["brokerName"] = self->state.parts->facts.broker;
  ask_broker(self, to, view_message{place->position}, [=](const found_messages& found) mutable {
    question.body = found.records.view();
    pass_on(self, to, session, std::move(question));
  });
}

client_software software_of(const command& request) {
  const auto language = remoting::language_of(request);
  if (const auto* own = request.find(remoting::own_version_field))
    return stated_software(language, *own);
  return stated_software(language, remoting::release_name(request.version));
}

void enter_directory(session_pointer self, const command& heartbeat) {
  auto& session = self->state;
  const auto& facts = session.parts->facts;
  std::array<std::uint8_t, 4> address;
  store_big_endian(address.data(), facts.client_address);
  client_registry::entry now{self->address(),
                             address_text(address) + ":" + std::to_string(facts.client_port),
                             {},
                             heartbeat.version};
  now.language = remoting::language_of(heartbeat);
  now.release = software_of(heartbeat).version;
  for (const auto& known : session.producers)
    now.producers.insert(now.producers.end(), known.first);
  for (const auto& [group, member] : session.consumers)
    now.styles[group] = {member.style.type, member.style.from};
  if (!session.registered)
    session.registered.emplace(session.parts->clients, session.client, self->address());
  session.parts->clients->enter(session.client, std::move(now));
}

caf::result<client_reply> ask_client(session_pointer self, const client_question& question) {
  auto& session = self->state;
  if (static_cast<request_code>(question.code) == request_code::consume_directly
      && !may_receive(session, question))
    return make_error(errc::no_permission,
                      "the user of client " + session.client.value
                        + " lacks the SUB or GET permission on the topic of this message");
  remoting::command_fields fields;
  for (const auto& [name, value] : question.fields)
    fields.emplace_back(name, value);
  const auto body = static_cast<request_code>(question.code) == request_code::consume_directly
                      ? for_delivery(question.body, session.parts->facts.cluster)
                      : question.body;
  if (session.output.ask_back(static_cast<request_code>(question.code), fields, body))
    self->send(self, send_output{});
  const auto opaque = session.output.last_opaque();
  auto promise = self->make_response_promise<client_reply>();
  session.asked.emplace(opaque, promise);
  self->delayed_send(self, question_limit, end_question{opaque});
  return promise;
}

void report_positions(session_pointer self, const commit_wanted& wanted) {
  const auto asked = self->state.consumers.find(wanted.group);
  if (asked == self->state.consumers.end()
      || (asked->second.model != message_model::broadcasting && !asked->second.is_cafmq))
    return;
  const auto report = [=](const client_reply& reply) {
    const auto* member = broadcaster_in(self->state, wanted.group);
    if (member == nullptr) return;
    commit_offsets positions{wanted.group, self->state.client,
                             positions_in_running_info(reply.body, wanted.broker)};
    self->state.broker.request(
      member->user, std::move(positions), [](const offsets_committed&) {},
      [](const caf::error&) {});
  };
  client_question question{static_cast<std::int32_t>(request_code::get_running_info),
                           {{"consumerGroup", wanted.group.value},
                            {"clientId", self->state.client.value},
                            {"jstackEnable", "false"},
                            {remoting::wants_positions_field, wanted.broker.value}},
                           {}};
  make_request(self, other_session{self}, caf::infinite, std::move(question))
    .then(report, [=](const caf::error&) { report({}); });
}

void take_client_reply(session_pointer self, const command& reply) {
  auto question = self->state.asked.extract(reply.opaque);
  if (question.empty()) return;
  client_reply result{reply.code, std::string{reply.remark}, {}, std::string{reply.body}};
  for (const auto& [name, value] : reply.fields)
    result.fields.emplace(name, value);
  question.mapped().deliver(std::move(result));
}

void end_client_question(session_pointer self, std::int32_t opaque) {
  auto question = self->state.asked.extract(opaque);
  if (!question.empty())
    question.mapped().deliver(make_error(errc::request_timeout, "client " + self->state.client.value
                                                                  + " did not respond in time"));
}

namespace {

/// The clients that send as members of `group`; empty: of any.
std::vector<remoting::producer_client> producers_of(const client_registry& directory,
                                                    const group_name& group) {
  std::vector<remoting::producer_client> result;
  for (const auto& [client, entry] : directory.all())
    for (const auto& one : entry.producers)
      if (group.value.empty() || one == group)
        result.push_back({one, client, entry.address, entry.version, entry.language});
  return result;
}

} // namespace

void show_producers(session_pointer self, const command& request, const request_context& to) {
  request_fields fields{request};
  const group_name group{std::string{fields.text("producerGroup")}};
  if (fields.problem()) return refuse(self, to, fields.problem());
  if (!is_permitted(self, to, administer_broker{})) return;
  const auto found = producers_of(*self->state.parts->clients, group);
  if (found.empty())
    return answer(self, to,
                  {response_code::system_error,
                   "producer group " + group.value + " has no RocketMQ clients here"});
  answer(self, to, {}, remoting::producers_body(found));
}

void show_all_producers(session_pointer self, const command&, const request_context& to) {
  if (!is_permitted(self, to, administer_broker{})) return;
  answer(self, to, {},
         remoting::all_producers_body(producers_of(*self->state.parts->clients, {}),
                                      self->state.parts->clock()));
}

} // namespace cafmq::gateway
