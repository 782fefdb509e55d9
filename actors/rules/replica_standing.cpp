#include "actors/rules/replica_standing.hpp"

#include <charconv>
#include <string_view>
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

void add_peers(reign& told, const std::map<std::int64_t, std::string>& peers) {
  append_peers(told.address, peers);
}

std::map<std::int64_t, std::string> take_peers(reign& told) {
  auto peers = peers_in(facts_in(told.address));
  told.address.resize(std::min(told.address.find('\n'), told.address.size()));
  return peers;
}

} // namespace cafmq
