#include <algorithm>
#include <caf/actor_cast.hpp>

#include "actors/client/remoting/remote_broker_state_actor.hpp"
#include "actors/rules/queue_allocation.hpp"
#include "messages/errors.hpp"

namespace cafmq::remote {

using remoting::command;
using remoting::request_code;

namespace {

call heartbeat(const remote_broker_state& state) {
  client_doings doings{state.parts->client, {}, {}};
  for (const auto& [group, member] : state.consumers)
    doings.consumers.push_back(member.letter);
  for (const auto& [group, handle] : state.producers)
    doings.producers.push_back(group);
  return heartbeat_of(doings);
}

caf::result<group_joined> beat(remote_pointer self, const group_name& group) {
  return ask_for<group_joined>(self, heartbeat(self->state),
                               [=](const command& answer) -> caf::expected<group_joined> {
                                 if (auto refused = error_in(answer)) return refused;
                                 const auto known = self->state.consumers.find(group);
                                 if (known == self->state.consumers.end()) return group_joined{};
                                 rebalance(self, group);
                                 return group_joined{known->second.revision};
                               });
}

caf::result<group_left> say_goodbye(remote_pointer self, const char* field,
                                    const group_name& group) {
  const auto& client = self->state.parts->client;
  return ask_for<group_left>(
    self, {request_code::unregister_client, {{"clientID", client.value}, {field, group.value}}},
    [](const command&) -> caf::expected<group_left> { return group_left{}; });
}

} // namespace

caf::result<group_joined> join(remote_pointer self, const join_consumer_group& letter) {
  auto& member = self->state.consumers[letter.group];
  const auto sender = caf::actor_cast<group_member_handle>(self->current_sender());
  if (member.handle && member.handle != sender)
    return make_error(errc::already_member,
                      "this program has a member of group " + letter.group.value
                        + " already, and RocketMQ's protocol knows one in each program");
  member.letter = letter;
  member.handle = sender;
  return beat(self, letter.group);
}

caf::result<group_joined> join(remote_pointer self, const join_producer_group& letter) {
  self->state.producers[letter.group] =
    caf::actor_cast<producer_member_handle>(self->current_sender());
  return beat(self, letter.group);
}

caf::result<group_left> leave(remote_pointer self, const leave_consumer_group& letter) {
  self->state.consumers.erase(letter.group);
  return say_goodbye(self, "consumerGroup", letter.group);
}

caf::result<group_left> leave(remote_pointer self, const leave_producer_group& letter) {
  self->state.producers.erase(letter.group);
  return say_goodbye(self, "producerGroup", letter.group);
}

void release(remote_pointer self, const release_queues& letter) {
  std::vector<local_queue> queues;
  for (const auto& position : letter.queues) {
    queues.push_back(position.queue);
    if (position.offset != no_offset) tell(self, call_of(letter.group, position));
  }
  const auto known = self->state.consumers.find(letter.group);
  if (known != self->state.consumers.end() && known->second.letter.orderly)
    tell(self, call_for_locks(request_code::unlock_queues, letter.group, self->state.parts->client,
                              queues, self->state.broker));
}

namespace {

/// What a group has in the whole cluster, as far as it was asked for.
struct open_sharing {
  group_name group;
  std::vector<client_id> members;
  std::vector<topic_route> routes;
  std::size_t open = 1;
};
using sharing_ptr = std::shared_ptr<open_sharing>;

std::vector<message_queue> queues_in(const topic_route& route) {
  std::vector<message_queue> result;
  for (const auto& one : route.queues)
    for (std::int32_t id = 0; id < one.read_queues; ++id)
      result.push_back({route.topic, one.broker, {id}});
  std::ranges::sort(result);
  return result;
}

/// The queues here that this member gets, by the same rules as all the others.
std::vector<local_queue> share_of(remote_pointer self, const open_sharing& found,
                                  const remote_broker_state::member& member) {
  std::vector<sharing_member> members;
  for (const auto& client : found.members)
    members.push_back({client, member.letter.sharing});
  std::ranges::sort(members, {}, &sharing_member::client);
  std::vector<local_queue> result;
  for (const auto& route : found.routes) {
    const auto queues = queues_in(route);
    const auto owners = allocate(queues, members);
    for (std::size_t i = 0; i < queues.size(); ++i)
      if (owners[i] && members[*owners[i]].client == self->state.parts->client
          && queues[i].broker == self->state.broker)
        result.push_back({queues[i].topic, queues[i].id});
  }
  return result;
}

/// Tells the member its queues, each with the place where the group is.
void assign(remote_pointer self, const group_name& group, std::vector<local_queue> queues) {
  auto& member = self->state.consumers.at(group);
  member.queues = std::move(queues);
  const auto revision = ++member.revision;
  const auto letter =
    std::make_shared<queue_assignment>(queue_assignment{group, self->state.broker, revision, {}});
  const auto open = std::make_shared<std::size_t>(member.queues.size() + 1);
  const auto finish_one = [=] {
    if (--*open > 0) return;
    const auto known = self->state.consumers.find(group);
    if (known != self->state.consumers.end()) self->send(known->second.handle, *letter);
  };
  for (const auto& queue : member.queues)
    ask(self, call_of(group, queue), [=](const command& answer) {
      if (const auto offset = offset_in(answer)) letter->queues.push_back({queue, *offset});
      finish_one();
    });
  finish_one();
}

void finish_sharing(remote_pointer self, const sharing_ptr& found) {
  if (--found->open > 0) return;
  auto& state = self->state;
  const auto known = state.consumers.find(found->group);
  if (known == state.consumers.end()) return;
  for (const auto& route : found->routes)
    for (const auto& broker : route.brokers)
      for (const auto& [id, address] : broker.addresses)
        if (address == state.parts->address) state.broker = broker.broker;
  auto queues = share_of(self, *found, known->second);
  if (queues != known->second.queues || known->second.revision == 0)
    assign(self, found->group, std::move(queues));
}

} // namespace

void rebalance(remote_pointer self, const group_name& group) {
  const auto& member = self->state.consumers.at(group);
  if (member.letter.model == message_model::broadcasting || !takes_part(member.letter.sharing))
    return;
  const auto found = std::make_shared<open_sharing>();
  found->group = group;
  for (const auto& wanted : member.letter.subscriptions) {
    ++found->open;
    self->request(self->state.parts->name_server, caf::infinite, get_topic_route{wanted.topic})
      .then(
        [=](const topic_route& route) {
          found->routes.push_back(route);
          finish_sharing(self, found);
        },
        [=](const caf::error&) { finish_sharing(self, found); }); // it may not exist yet
  }
  ask(self, {request_code::get_consumer_list, {{"consumerGroup", group.value}}},
      [=](const command& answer) {
        found->members = members_in(answer);
        finish_sharing(self, found);
      });
}

void rebalance_all(remote_pointer self) {
  for (const auto& [group, member] : self->state.consumers)
    rebalance(self, group);
}

} // namespace cafmq::remote
