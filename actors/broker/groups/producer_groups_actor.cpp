#include "actors/broker/groups/producer_groups_actor.hpp"

#include <caf/actor_cast.hpp>
#include <string>
#include <utility>
#include <vector>

#include "actors/rules/name_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/log.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq {

template <class Join>
caf::result<group_joined> producer_groups::join(const Join& request) {
  if (auto named = check_name(request.group); !named) return named.error();
  if (auto refused = names_.reserve_name(request.group)) return refused;
  auto& group = groups_[request.group];
  if (!group.actor) {
    group.actor = ports_.make_producer_group(request.group);
    broker_.actor()->monitor(group.actor);
    by_actor_.emplace(group.actor.address(), request.group);
    broker_.send(group.actor, report_when_empty{});
    on_listed_(std::set{request.group});
  }
  ++group.joins;
  const auto& config = broker_.config();
  memberships_.add(request.client, request.group, broker_.now(),
                   config.channel_expired_timeout + config.scan_not_active_channel_interval);
  return broker_.actor()->delegate(group.actor, request);
}

template <class Reply, class Request>
caf::result<Reply> producer_groups::pass(const Request& request) {
  if (const auto actor = find(request.group)) return broker_.actor()->delegate(actor, request);
  return Reply{};
}

producer_groups::requests::behavior_type producer_groups::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::writing, this, &producer_groups::join<join_producer_group>),
    broker_.while_serving(service::writing, this, &producer_groups::join<join_as_user>),
    broker_.while_serving(service::writing, this,
                          &producer_groups::pass<group_left, leave_producer_group>),
    broker_.while_serving(service::writing, this,
                          &producer_groups::pass<transactions_checked, check_transactions>),
    broker_.while_serving(service::writing, this,
                          &producer_groups::pass<transactions_checked, find_producer>),
    [this](const producer_group_empty& idle) { end_if_empty(idle); });
}

producer_group_handle producer_groups::find(const group_name& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? producer_group_handle{} : found->second.actor;
}

void producer_groups::pass_replies(const local_send& batch) const {
  for_each_record(batch.drafts.span(), [&](const record_view& record) {
    const auto of = [&](std::string_view name) {
      return std::string{find_property(record.properties, name)};
    };
    std::vector<std::uint8_t> bytes;
    encode_copy(bytes, record, record.topic, record.properties);
    const take_reply reply{{of(property::reply_to_client)},
                           {broker_.config().broker_name},
                           byte_block{std::move(bytes)}};
    if (const group_name named{of(property::reply_to_group)}; !named.value.empty()) {
      if (const auto actor = find(named)) return broker_.send(actor, reply);
      return log::debug("reply-late", "the recipient of the reply is no longer connected");
    }
    // RocketMQ's clients do not say in which group they are.
    for (const auto& name : memberships_.groups_of(reply.client))
      if (const auto actor = find(name)) broker_.send(actor, reply);
  });
}

void producer_groups::end_if_empty(const producer_group_empty& idle) {
  const auto found = groups_.find(idle.group);
  if (found == groups_.end()) return;
  const auto& [actor, joins] = found->second;
  if (broker_.sender() != actor.address() || joins != idle.joins) return;
  by_actor_.erase(actor.address());
  broker_.end_child(actor);
  remove(idle.group);
}

bool producer_groups::handle_down(const caf::actor_addr& who) {
  const auto known = by_actor_.extract(who);
  if (!known) return false;
  log::error("group-actor-died", "the actor of producer group ", known.mapped(), " died");
  remove(known.mapped());
  return true;
}

void producer_groups::remove(const group_name& group) {
  groups_.erase(group);
  names_.release_name(group);
  on_listed_(std::set{group});
}

void producer_groups::end() {
  for (const auto& [name, group] : std::exchange(groups_, {}))
    broker_.end_child(group.actor);
  by_actor_.clear();
  memberships_ = producer_memberships{};
}

} // namespace cafmq
