#pragma once

#include <caf/actor_addr.hpp>
#include <caf/typed_behavior.hpp>
#include <map>

#include "actors/broker/groups/consumer_groups_actor.hpp"
#include "actors/broker/groups/producer_memberships.hpp"
#include "actors/broker/protocol/producer_group_messages.hpp"
#include "messages/transaction_checks.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

/// The actors of a broker's producer groups. A group has one while it has members, and nothing is
/// stored of it. It runs in the broker's actor.
class producer_groups {
public:
  using requests =
    typed_handle<group_joined(join_producer_group), group_joined(join_as_user),
                 group_left(leave_producer_group), transactions_checked(check_transactions),
                 transactions_checked(find_producer), void(producer_group_empty)>;

  struct running_group {
    producer_group_handle actor;
    std::uint64_t joins = 0; ///< that the actor was given
  };

  /// `names` limits the number of groups of both kinds.
  producer_groups(const broker_context& broker, const group_ports& ports, consumer_groups& names,
                  group_listener on_listed)
      : broker_(broker), ports_(ports), names_(names), on_listed_(std::move(on_listed)) {}
  producer_groups(const producer_groups&) = delete;
  producer_groups& operator=(const producer_groups&) = delete;

  requests::behavior_type behavior();

  const std::map<group_name, running_group>& all() const { return groups_; }
  /// Null if the group has no members.
  producer_group_handle find(const group_name& group) const;
  /// Hands the replies in the batch to the clients that have sent their requests.
  void pass_replies(const local_send& batch) const;

  void end();
  /// False when the dead actor was not a producer group.
  bool handle_down(const caf::actor_addr& who);

private:
  template <class Join>
  caf::result<group_joined> join(const Join& request);
  /// An empty response if the group has no members.
  template <class Reply, class Request>
  caf::result<Reply> pass(const Request& request);
  void end_if_empty(const producer_group_empty& idle);
  void remove(const group_name& group);

  const broker_context& broker_;
  const group_ports& ports_;
  consumer_groups& names_;
  group_listener on_listed_;
  std::map<group_name, running_group> groups_;
  std::map<caf::actor_addr, group_name> by_actor_;
  producer_memberships memberships_; ///< for replies that name no group
};

} // namespace cafmq
