#include "actors/rules/replica_standing.hpp"

#include <charconv>
#include <string_view>

namespace cafmq {

// A line for each fact: `unverified`, `master`, `restored`, and `ID=ADDRESS` for each peer.

void add_standing(report_member& report, const replica_standing& standing) {
  auto& text = report.cluster.value;
  if (!standing.is_verified) text += "\nunverified";
  if (standing.is_master) text += "\nmaster";
  if (standing.is_restored) text += "\nrestored";
  for (const auto& [id, address] : standing.peers)
    text += "\n" + std::to_string(id) + "=" + address;
}

replica_standing standing_of(const report_member& report) {
  replica_standing standing;
  std::string_view rest = report.cluster.value;
  for (auto end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    rest.remove_prefix(end + 1);
    const auto line = rest.substr(0, rest.find('\n'));
    standing.is_verified &= line != "unverified";
    standing.is_master |= line == "master";
    standing.is_restored |= line == "restored";
    std::int64_t id = 0;
    const auto* last = line.data() + line.size();
    const auto [at, problem] = std::from_chars(line.data(), last, id);
    if (problem == std::errc{} && at != last && *at == '=') standing.peers[id].assign(at + 1, last);
  }
  return standing;
}

} // namespace cafmq
