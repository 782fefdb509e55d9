#include "actors/name_server/reach_table.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace cafmq {

namespace {

constexpr std::size_t peers_max = 64;
/// A name server is forgotten when the responding replicas have not listed it for a minute.
constexpr int unlisted_rounds_max = 120;

void count_round(int& rounds) { rounds = std::min(rounds + 1, reach_table::silent_rounds); }
bool is_silent(int rounds) { return rounds >= reach_table::silent_rounds; }

/// Whether `one` offers clients all that `other` does.
bool covers(const reached_broker& one, const reached_broker& other) {
  return one.has_master || !other.has_master;
}

} // namespace

void reach_table::begin_round(const std::vector<registered_replica>& registered) {
  update_replicas(registered);
  update_peers();
  for (auto& [sender, known] : reports_)
    count_round(known.rounds);
  std::erase_if(reports_, [](const auto& known) { return is_silent(known.second.rounds); });
  outdone_for_ = reached_only_elsewhere().empty() ? 0 : std::min(outdone_for_ + 1, outdone_rounds);
}

/// Until a replica has responded in its role, its registration counts.
void reach_table::update_replicas(const std::vector<registered_replica>& registered) {
  auto before = std::exchange(replicas_, {});
  for (const auto& one : registered) {
    const auto known = before.find(one.address);
    auto next = known == before.end() ? replica{} : known->second;
    if (!one.takes_probes || next.is.is_master != one.is_master
        || next.is.is_acting != one.is_acting)
      next.is_serving = one.is_master || one.is_acting;
    next.is = one;
    if (!one.takes_probes)
      next.rounds = 0;
    else if (known != before.end())
      count_round(next.rounds);
    replicas_.insert_or_assign(one.address, std::move(next));
  }
}

void reach_table::update_peers() {
  bool is_any_listed = false;
  for (const auto& [address, one] : replicas_) {
    if (is_silent(one.rounds)) continue;
    for (const auto& listed : one.name_servers) {
      is_any_listed = true;
      if (peers_.size() < peers_max || peers_.contains(listed)) peers_[listed].unlisted_rounds = 0;
    }
  }
  for (auto& [address, one] : peers_) {
    if (one.rounds) count_round(*one.rounds);
    if (is_any_listed) ++one.unlisted_rounds;
  }
  std::erase_if(peers_,
                [](const auto& one) { return one.second.unlisted_rounds > unlisted_rounds_max; });
}

bool reach_table::take_probe(const std::string& address, const replica_probed& response) {
  const auto known = replicas_.find(address);
  if (known == replicas_.end()) return false;
  auto& one = known->second;
  const bool served = one.is_serving && !is_silent(one.rounds);
  one.rounds = 0;
  one.is_serving = response.is_serving;
  one.name_servers = response.name_servers;
  return served != one.is_serving;
}

void reach_table::take_report(const std::string& sender, report_reach content) {
  if (reports_.size() < peers_max || reports_.contains(sender))
    reports_[sender] = {std::move(content)};
}

void reach_table::restore_peer(const std::string& address) {
  if (peers_.size() < peers_max) peers_[address].has_responded = true;
}

bool reach_table::has_peer_responded(const std::string& address) const {
  const auto known = peers_.find(address);
  return known != peers_.end() && known->second.has_responded;
}

void reach_table::peer_responded(const std::string& address) {
  if (const auto known = peers_.find(address); known != peers_.end()) {
    known->second.rounds = 0;
    known->second.has_responded = true;
  }
}

void reach_table::peer_dialed(const std::string& address) {
  if (const auto known = peers_.find(address); known != peers_.end() && known->second.has_responded)
    known->second.rounds = known->second.rounds.value_or(0);
}

/// The connection to a silent peer ends by a timeout, and the peer stays silent.
void reach_table::peer_closed(const std::string& address) {
  if (const auto known = peers_.find(address); known != peers_.end() && !is_peer_silent(address))
    known->second.rounds.reset();
}

std::vector<std::string> reach_table::peers() const {
  std::vector<std::string> result;
  if (peers_.size() < 2) return result;
  for (const auto& [address, one] : peers_)
    result.push_back(address);
  return result;
}

bool reach_table::is_replica_silent(const std::string& address) const {
  const auto known = replicas_.find(address);
  return known != replicas_.end() && is_silent(known->second.rounds);
}

bool reach_table::is_peer_silent(const std::string& address) const {
  const auto known = peers_.find(address);
  return known != peers_.end() && is_silent(known->second.rounds.value_or(0));
}

std::map<broker_name, reached_broker> reach_table::reached(const std::string& receiver) const {
  std::map<broker_name, reached_broker> result;
  for (const auto& [address, one] : replicas_) {
    if (!one.is_serving || is_silent(one.rounds)) continue;
    const reached_broker found{one.is.broker, one.is.is_master,
                               std::ranges::count(one.name_servers, receiver) > 0};
    if (const auto [known, is_new] = result.try_emplace(found.broker, found); found.has_master)
      known->second = found;
  }
  return result;
}

report_reach reach_table::report_for(const std::string& receiver) const {
  report_reach result;
  for (auto& [name, one] : reached(receiver))
    result.brokers.push_back(std::move(one));
  return result;
}

std::vector<broker_name> reach_table::reached_only_elsewhere() const {
  const auto own = reached();
  std::set<broker_name> result;
  for (const auto& [sender, known] : reports_) {
    std::size_t covered = 0;
    std::vector<broker_name> more;
    for (const auto& theirs : known.content.brokers) {
      const auto mine = own.find(theirs.broker);
      if (mine != own.end() && covers(theirs, mine->second)) ++covered;
      if (theirs.lists_receiver && (mine == own.end() || !covers(mine->second, theirs)))
        more.push_back(theirs.broker);
    }
    if (covered == own.size()) result.insert(more.begin(), more.end());
  }
  return {result.begin(), result.end()};
}

/// One of two name servers may be the survivor, unless nothing at all responds to it.
bool reach_table::is_isolated() const {
  std::size_t silent = 0, responding = 0;
  for (const auto& [address, one] : peers_)
    if (one.rounds) ++(is_silent(*one.rounds) ? silent : responding);
  if (silent == 0 || !reached().empty()) return false;
  return 2 * silent > peers_.size()
         || (responding <= 1 && std::ranges::all_of(replicas_, [](const auto& one) {
               return is_silent(one.second.rounds);
             }));
}

name_server_status reach_table::status() const {
  name_server_status result;
  for (const auto& [address, one] : replicas_)
    if (is_silent(one.rounds)) result.silent_replicas.push_back(address);
  if (is_isolated()) {
    result.obstacle =
      "the name server reaches no master, and the other name servers do not respond";
  } else if (outdone_for_ == outdone_rounds) {
    if (const auto brokers = reached_only_elsewhere(); !brokers.empty())
      result.obstacle = "the name server cannot reach the master of " + brokers.front().value
                        + ", and another name server can";
  }
  return result;
}

} // namespace cafmq
