#include "actors/name_server/site_table.hpp"

#include <algorithm>
#include <utility>

#include "actors/rules/site_rules.hpp"

namespace cafmq {

namespace {

constexpr std::size_t entries_max = 10'000;
constexpr std::size_t other_name_servers_max = 9;

/// One broker name that waits, such as a new one, must not turn away the clients of the others.
bool awaits_other_site(const std::vector<site_replica>& site) {
  return !site.empty() && std::ranges::all_of(site, &site_replica::awaits_other_site);
}

std::string standby_obstacle(const std::string& site) { return "site " + site + " is the standby"; }

} // namespace

site_table::site_table(std::chrono::milliseconds kept_for, standby_record saved, time_point now)
    : kept_for_(kept_for), record_(std::move(saved)) {
  for (const auto& broker : record_.brokers)
    absent_.emplace(broker, now);
}

bool site_table::has_replica_of(const broker_name& broker) const {
  const auto first = entries_.lower_bound({broker, INT64_MIN});
  return first != entries_.end() && first->second.report.own.broker == broker;
}

/// Only a learner that reaches the active site can tell that a name was removed there.
void site_table::note_absent_names(const report_site* before, const report_site& report,
                                   time_point now) {
  std::erase_if(forgotten_, [&](const auto& one) {
    return now - one.second >= std::chrono::milliseconds{site_silence_ms};
  });
  if (before != nullptr && !report.active_name_server.empty())
    for (const auto& broker : before->uncopied)
      absent_.erase(broker);
  for (const auto& broker : report.uncopied)
    if (!has_replica_of(broker) && !forgotten_.contains(broker) && absent_.size() < entries_max)
      absent_[broker] = now;
  absent_.erase(report.own.broker);
}

bool site_table::hear(report_site report, time_point now) {
  const auto& own = report.own;
  const std::tuple key{own.broker, own.member};
  const auto known = entries_.find(key);
  if (known == entries_.end() && entries_.size() >= entries_max) return false;
  if (own.role.generation > generation_) {
    generation_ = own.role.generation;
    if (own.role.is_active && known != entries_.end()) promoted_at_ = now;
  }
  const auto* before = known == entries_.end() ? nullptr : &known->second.report;
  const bool is_news = before == nullptr || before->own.role != own.role
                       || before->own.is_master != own.is_master
                       || before->active_name_server.empty() != report.active_name_server.empty();
  if (auto& others = record_.name_servers;
      !report.active_name_server.empty()
      && std::ranges::count(others, report.active_name_server) == 0) {
    if (others.size() >= other_name_servers_max) others.erase(others.begin());
    others.push_back(report.active_name_server);
  }
  note_absent_names(before, report, now);
  entries_.insert_or_assign(key, entry{std::move(report), now});
  return is_news;
}

void site_table::expire(time_point now) {
  std::erase_if(entries_, [&](const auto& one) { return now - one.second.heard > kept_for_; });
  std::erase_if(absent_, [&](const auto& one) { return now - one.second > kept_for_; });
}

bool site_table::forget(const broker_name& broker, std::int64_t member, time_point now) {
  if (absent_.contains(broker) || has_replica_of(broker)) forgotten_[broker] = now;
  if (absent_.erase(broker) > 0) return true;
  const auto known = entries_.find({broker, member});
  if (known == entries_.end()
      || is_running(aged(known->second.report.own, now - known->second.heard)))
    return false;
  entries_.erase(known);
  return true;
}

std::vector<site_replica> site_table::own_site(time_point now) const {
  std::vector<site_replica> result;
  result.reserve(entries_.size());
  for (const auto& [key, one] : entries_)
    result.push_back(aged(one.report.own, now - one.heard));
  return result;
}

site_listing site_table::listing(const broker_name& broker, time_point now) const {
  site_listing result;
  if (!broker.value.empty()) {
    const site_replica* newest = nullptr;
    for (const auto& [key, one] : entries_)
      if (newest == nullptr || one.report.own.role.generation > newest->role.generation)
        newest = &one.report.own;
    for (const auto& [key, one] : entries_)
      if (one.report.own.broker == broker || &one.report.own == newest)
        result.replicas.push_back(aged(one.report.own, now - one.heard));
    return result;
  }
  result.replicas = own_site(now);
  if (std::ranges::all_of(result.replicas, [](const auto& one) { return one.site.empty(); }))
    result.standby_site = record_.site;
  std::map<std::tuple<broker_name, std::int64_t>, site_replica> others;
  for (const auto& [key, one] : entries_)
    for (const auto& told : one.report.others) {
      const auto other = aged(told, now - one.heard);
      const auto [known, is_new] = others.try_emplace({other.broker, other.member}, other);
      if (other.silent_ms < known->second.silent_ms) known->second = other;
    }
  for (auto& [key, one] : others)
    result.others.push_back(std::move(one));
  for (const auto& [name, mentioned] : absent_)
    result.uncopied.push_back(name);
  return result;
}

std::vector<broker_name> site_table::uncopied_names(time_point now) const {
  std::map<broker_name, bool> copied;
  for (const auto& [key, one] : entries_)
    if (const auto& own = one.report.own; !own.site.empty() && own.role.is_active)
      copied[own.broker] |= now - one.heard < std::chrono::milliseconds{site_silence_ms}
                            && std::ranges::any_of(one.report.others, is_running);
  std::vector<broker_name> result;
  for (const auto& [name, is_copied] : copied)
    if (!is_copied) result.push_back(name);
  return result;
}

std::vector<missing_broker> site_table::moving_replicas(time_point now) const {
  const auto since_promotion =
    std::chrono::duration_cast<std::chrono::milliseconds>(now - promoted_at_.value_or(now));
  std::vector<missing_broker> result;
  for (const auto& one : own_site(now))
    if (!one.site.empty() && generation_ > 0 && (!one.role.is_active || is_running(one)))
      result.push_back({{},
                        one.broker,
                        one.member,
                        one.address,
                        std::max<std::int64_t>(one.silent_ms, since_promotion.count())});
  return result;
}

std::string site_table::obstacle(time_point now) const {
  auto replicas = own_site(now);
  std::erase_if(replicas, [](const site_replica& one) { return one.site.empty(); });
  if (replicas.empty()) return record_.site.empty() ? "" : standby_obstacle(record_.site);
  const auto& site = replicas.front().site;
  if (is_standby(replicas)) return standby_obstacle(site);
  if (awaits_other_site(replicas))
    return "site " + site + " is empty, and waits for the other site";
  const bool lacks_master = std::ranges::any_of(replicas, [&](const site_replica& one) {
    return is_running(one) && master_in(replicas, one.broker) == nullptr;
  });
  if (lacks_master && promoted_at_ && now < *promoted_at_ + promotion_wait)
    return "site " + site + " is being promoted";
  return {};
}

const standby_record& site_table::review(bool has_brokers, time_point now) {
  auto replicas = own_site(now);
  std::erase_if(replicas, [](const site_replica& one) { return one.site.empty(); });
  if (is_standby(replicas))
    record_.site = replicas.front().site;
  else if (has_brokers || !replicas.empty())
    record_ = {};
  if (!record_.site.empty()) {
    record_.brokers.clear();
    for (const auto& one : replicas)
      record_.brokers.insert(one.broker);
    for (const auto& [name, mentioned] : absent_)
      record_.brokers.insert(name);
  }
  if ((record_.site.empty() && !awaits_other_site(replicas)) || !active_name_server(now).empty())
    stranded_since_.reset();
  else if (!stranded_since_)
    stranded_since_ = now;
  return record_;
}

bool site_table::needs_probe(time_point now) const {
  return !record_.site.empty() && !record_.name_servers.empty() && told_name_server(now).empty();
}

bool site_table::take_probe(const std::string& address, const site_listing& listing,
                            time_point now) {
  const auto serves = [](const site_replica& one) { return one.is_master && is_running(one); };
  probed_ = listing.is_ready && std::ranges::any_of(listing.replicas, serves) ? address : "";
  probed_at_ = now;
  return !probed_.empty();
}

bool site_table::forwards(time_point now) const {
  return !obstacle(now).empty() && (!stranded_since_ || now < *stranded_since_ + holding_time);
}

std::string site_table::active_name_server(time_point now) const {
  if (auto told = told_name_server(now); !told.empty()) return told;
  return now - probed_at_ < std::chrono::milliseconds{site_silence_ms} ? probed_ : "";
}

std::string site_table::told_name_server(time_point now) const {
  const entry* freshest = nullptr;
  for (const auto& [key, one] : entries_)
    if (!one.report.active_name_server.empty() && is_running(aged(one.report.own, now - one.heard))
        && (freshest == nullptr || one.heard > freshest->heard))
      freshest = &one;
  return freshest == nullptr ? std::string{} : freshest->report.active_name_server;
}

} // namespace cafmq
