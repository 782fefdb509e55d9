#include "actors/rules/quorum.hpp"

#include "config/planted_bug.hpp"

namespace cafmq {

std::vector<std::int64_t> electable(const replica_set& set, std::span<const vote> votes) {
  std::vector<std::int64_t> result;
  for (const auto& candidate : votes) {
    const auto supporters = std::ranges::count_if(votes, [&](const vote& one) {
      return planted(bug::elect_the_shorter_log) ? one.tip >= candidate.tip
                                                 : one.tip <= candidate.tip;
    });
    if (static_cast<std::size_t>(supporters) >= election_quorum(set))
      result.push_back(candidate.member);
  }
  return result;
}

} // namespace cafmq
