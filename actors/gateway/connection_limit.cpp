#include "actors/gateway/connection_limit.hpp"

namespace cafmq::gateway {

std::optional<connection_limit::connection_id> connection_limit::add(connection_id id,
                                                                     const std::string& host) {
  hosts_.emplace(id, host);
  set_anonymous(id, true);
  if (hosts_.size() <= count_max_) return std::nullopt;
  const auto victim = victims_.begin()->second;
  remove(victim);
  return victim;
}

void connection_limit::mark_authenticated(connection_id id, const std::string& user) {
  if (!hosts_.contains(id) || users_.contains(id)) return;
  const auto own = counts_.find(user);
  if (!user.empty() && own != counts_.end() && own->second / 3 >= count_max_ - users_.size())
    return;
  users_.emplace(id, user);
  ++counts_[user];
  set_anonymous(id, false);
}

void connection_limit::remove(connection_id id) {
  set_anonymous(id, false);
  hosts_.erase(id);
  if (const auto user = users_.extract(id); user && --counts_[user.mapped()] == 0)
    counts_.erase(user.mapped());
}

void connection_limit::set_anonymous(connection_id id, bool is_anonymous) {
  const auto host = hosts_.find(id);
  if (host == hosts_.end()) return;
  auto& same_host = anonymous_[host->second];
  if (!same_host.empty()) victims_.erase({-std::ssize(same_host), *same_host.begin()});
  if (is_anonymous)
    same_host.insert(id);
  else
    same_host.erase(id);
  if (same_host.empty())
    anonymous_.erase(host->second);
  else
    victims_.emplace(-std::ssize(same_host), *same_host.begin());
}

} // namespace cafmq::gateway
