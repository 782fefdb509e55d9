#include "actors/broker/consumer_group/lite_subscriptions.hpp"

#include <algorithm>
#include <utility>

#include "actors/rules/lite_rules.hpp"
#include "actors/support/expensive_checks.hpp"
#include "messages/errors.hpp"

namespace cafmq {

caf::error lite_subscriptions::check_room(const local_lite_sync& request,
                                          const name_set& named) const {
  const auto refuse = [&](const std::string& limit) {
    return make_error(error_reason::lite_subscription_quota,
                      "group " + request.group.value + " may have " + limit);
  };
  const auto known = members_.find(request.client);
  if (known == members_.end() && members_.size() >= members_max)
    return refuse(std::to_string(members_max) + " consumers with lite subscriptions");
  if (request.change == lite_change::remove) return {};
  const auto before = known == members_.end() ? 0 : known->second.names.size();
  auto after = named.size();
  if (before > 0 && request.change != lite_change::replace)
    after = before + static_cast<std::size_t>(std::ranges::count_if(named, [&](const auto& name) {
              return !known->second.names.contains(name);
            }));
  if (after > lite_subscriptions_max)
    return refuse(std::to_string(lite_subscriptions_max) + " lite subscriptions per consumer");
  if (total_ - before + after > total_max)
    return refuse(std::to_string(total_max) + " lite subscriptions");
  return {};
}

caf::error lite_subscriptions::sync(const local_lite_sync& request, time_point now) {
  CAFMQ_EXPENSIVE_ASSERT(!check_lite_sync(request));
  const name_set named(request.names.begin(), request.names.end());
  if (auto refused = check_room(request, named)) return refused;
  auto& mine = members_[request.client];
  mine.heard = now;
  const bool is_step = request.change == lite_change::add || request.change == lite_change::remove;
  if (is_step && mine.revision != request.revision_before)
    mine.revision.reset();
  else
    mine.revision = request.revision;
  if (request.change == lite_change::replace) {
    mine.displaced.clear();
    for (const auto& name : name_set{mine.names})
      if (!named.contains(name)) unsubscribe(request.client, name);
  }
  for (const auto& name : named)
    if (request.change == lite_change::remove)
      unsubscribe(request.client, name);
    else
      subscribe(request, name);
  return {};
}

void lite_subscriptions::subscribe(const local_lite_sync& request, const std::string& name) {
  auto& mine = members_.at(request.client);
  if (const auto* others = subscribers(name); others != nullptr && request.is_exclusive) {
    // A repeated set must not take back what another member has added since.
    if (request.change != lite_change::add && !mine.names.contains(name))
      return displace(request.client, name);
    if (request.change == lite_change::add)
      for (const auto& other : std::set<client_id>{*others})
        if (other != request.client) displace(other, name);
  }
  mine.displaced.erase(name);
  if (!mine.names.insert(name).second) return;
  subscribers_[name].insert(request.client);
  ++total_;
}

void lite_subscriptions::unsubscribe(const client_id& client, const std::string& name) {
  if (members_.at(client).names.erase(name) == 0) return;
  --total_;
  const auto known = subscribers_.find(name);
  known->second.erase(client);
  if (known->second.empty()) subscribers_.erase(known);
}

/// If the notice is lost, the void revision makes the proxy repeat its set, and so get it again.
void lite_subscriptions::displace(const client_id& client, const std::string& name) {
  unsubscribe(client, name);
  auto& theirs = members_.at(client);
  theirs.revision.reset();
  if (theirs.displaced.size() < lite_subscriptions_max) theirs.displaced.insert(name);
}

bool lite_subscriptions::hear(const client_id& client, std::uint64_t revision, time_point now) {
  const auto known = members_.find(client);
  if (known == members_.end()) return revision == 0;
  known->second.heard = now;
  return known->second.revision == revision;
}

std::vector<std::string> lite_subscriptions::take_displaced(const client_id& client) {
  const auto known = members_.find(client);
  if (known == members_.end()) return {};
  const auto names = std::exchange(known->second.displaced, {});
  return {names.begin(), names.end()};
}

const std::set<client_id>* lite_subscriptions::subscribers(std::string_view name) const {
  const auto known = subscribers_.find(name);
  return known == subscribers_.end() ? nullptr : &known->second;
}

void lite_subscriptions::remove(const client_id& client) {
  const auto known = members_.find(client);
  if (known == members_.end()) return;
  for (const auto& name : name_set{known->second.names})
    unsubscribe(client, name);
  members_.erase(known);
}

void lite_subscriptions::expire(time_point now) {
  std::vector<client_id> silent;
  for (const auto& [client, known] : members_)
    if (now - known.heard > silence_max) silent.push_back(client);
  for (const auto& client : silent)
    remove(client);
}

} // namespace cafmq
