#include "actors/broker/producer_group/producer_table.hpp"

#include <algorithm>
#include <utility>

#include "actors/rules/member_replacement.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/errors.hpp"

namespace cafmq {

caf::expected<producer_table::joined> producer_table::join(const join_producer_group& request,
                                                           process sender, time_point now,
                                                           topic_permission may_decide) {
  joined result;
  const auto& client = request.client;
  auto known = members_.find(client);
  if (known == members_.end()) {
    if (members_.size() >= members_max_)
      return make_error(errc::system_busy, "producer group " + request.group.value
                                             + " is full with " + std::to_string(members_.size())
                                             + " members");
    known = members_.try_emplace(client).first;
    known->second.since = now;
    known->second.departures_before = departures_;
  } else if (known->second.sender != sender) {
    auto former = clients_.find(sender);
    const bool was_replaced = former != clients_.end() && former->second.contains(client);
    if (!replaces_holder({request.is_replayed, was_replaced, known->second.is_replayed}))
      return make_error(errc::already_member,
                        "another producer has joined group " + request.group.value + " as "
                          + client.value
                          + " and replaced this one; give each producer its own instance name");
    result.replaced = known->second.sender;
  }
  const bool was_confirmed = known->second.sender == sender && !known->second.is_replayed;
  known->second = {sender,
                   now,
                   request.has_answers,
                   request.is_replayed && !was_confirmed,
                   std::move(may_decide),
                   {stored_sender_name(client.value), stored_sender_name(request.address),
                    stored_sender_name(request.application)},
                   known->second.since,
                   known->second.departures_before};
  clients_[sender].insert(client);
  return result;
}

void producer_table::leave(const client_id& client, process sender) {
  auto mine = clients_.find(sender);
  if (mine == clients_.end() || mine->second.erase(client) == 0) return;
  if (mine->second.empty()) clients_.erase(mine);
  auto known = members_.find(client);
  if (known == members_.end() || known->second.sender != sender) return;
  members_.erase(known);
  ++departures_;
}

void producer_table::end(process sender) {
  auto mine = clients_.find(sender);
  if (mine == clients_.end()) return;
  for (const auto& client : std::set<client_id>{mine->second})
    leave(client, sender);
}

std::vector<client_id> producer_table::clients() const {
  std::vector<client_id> result;
  for (const auto& [client, _] : members_)
    result.push_back(client);
  return result;
}

transactions_checked producer_table::choose_checker(const find_producer& transaction,
                                                    time_point now) const {
  auto best = sender_match::in_doubt;
  std::vector<const client_id*> closest;
  for (const auto& [client, one] : members_) {
    // A half message that was held up can arrive after its sender's successor has joined. That
    // sender has then never left this table.
    const bool has_run_beside =
      now - one.since > transaction.age && departures_ > one.departures_before;
    const auto match = planted(bug::ask_any_producer)
                         ? sender_match::same_application
                         : match_sender(transaction, one.identity, has_run_beside);
    if (match < best || !one.can_answer(transaction.topic)) continue;
    if (std::exchange(best, match) < match) closest.clear();
    closest.push_back(&client);
  }
  if (closest.empty()) return {};
  std::ranges::stable_partition(closest, [&](const client_id* one) {
    return host_in_client_id(one->value) == host_in_client_id(transaction.sender);
  });
  const auto turn = static_cast<std::size_t>(std::max(transaction.checks, 0)) % closest.size();
  return {true, *closest[turn], best == sender_match::in_doubt};
}

std::optional<producer_table::process> producer_table::process_of(const client_id& client) const {
  const auto known = members_.find(client);
  if (known == members_.end()) return std::nullopt;
  return known->second.sender;
}

std::vector<client_id> producer_table::expire(time_point now) {
  std::vector<std::pair<client_id, process>> silent;
  for (const auto& [client, one] : members_)
    if (now - one.heard > timeout_) silent.emplace_back(client, one.sender);
  std::vector<client_id> result;
  for (const auto& [client, sender] : silent) {
    leave(client, sender);
    result.push_back(client);
  }
  return result;
}

} // namespace cafmq
