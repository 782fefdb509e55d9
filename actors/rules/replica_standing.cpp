#include "actors/rules/replica_standing.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace cafmq {

// A line for each fact: `unverified`, `master`, `restored`, and `ID=ADDRESS` for each peer.

namespace {

/// The first line is the text that they were appended to.
std::vector<std::string_view> facts_in(std::string_view text) {
  std::vector<std::string_view> facts;
  for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    text.remove_prefix(end + 1);
    facts.push_back(text.substr(0, text.find('\n')));
  }
  return facts;
}

void append_peers(std::string& text, const std::map<std::int64_t, std::string>& peers) {
  for (const auto& [id, address] : peers)
    text += "\n" + std::to_string(id) + "=" + address;
}

std::map<std::int64_t, std::string> peers_in(const std::vector<std::string_view>& facts) {
  std::map<std::int64_t, std::string> peers;
  for (const auto line : facts) {
    std::int64_t id = 0;
    const auto* last = line.data() + line.size();
    const auto [at, problem] = std::from_chars(line.data(), last, id);
    if (problem == std::errc{} && at != last && *at == '=') peers[id].assign(at + 1, last);
  }
  return peers;
}

} // namespace

void add_standing(report_member& report, const replica_standing& standing) {
  auto& text = report.cluster.value;
  if (!standing.is_verified) text += "\nunverified";
  if (standing.is_master) text += "\nmaster";
  if (standing.is_restored) text += "\nrestored";
  append_peers(text, standing.peers);
}

replica_standing standing_of(const report_member& report) {
  const auto facts = facts_in(report.cluster.value);
  const auto has = [&](std::string_view fact) { return std::ranges::count(facts, fact) > 0; };
  return {!has("unverified"), has("master"), peers_in(facts), has("restored")};
}

/// A master finds its peers behind its own address. Only masters read `gone`, so a slave's own id
/// there allows it to discard.
member_told as_member_told(const replica_directive& directive, std::int64_t to) {
  auto told = directive.told;
  if (told.reign.master != to) {
    told.gone.assign(directive.may_discard ? 1 : 0, to);
    return told;
  }
  std::map<std::int64_t, std::string> peers;
  for (const auto& one : directive.replicas)
    if (one.id != to) peers.emplace(one.id, one.address);
  append_peers(told.reign.address, peers);
  return told;
}

replica_directive as_directive(member_told told, std::int64_t to) {
  replica_directive result{std::move(told), -1};
  auto& address = result.told.reign.address;
  for (auto& [id, peer] : peers_in(facts_in(address)))
    result.replicas.push_back({id, std::move(peer)});
  address.resize(std::min(address.find('\n'), address.size()));
  result.may_discard =
    result.told.reign.master != to && std::ranges::count(result.told.gone, to) > 0;
  return result;
}

} // namespace cafmq
