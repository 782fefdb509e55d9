#include "actors/rules/pop_merging.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace cafmq {

namespace {

/// A replica that has restarted no longer knows that consumers were with it; its pops show it.
bool has_popped_further(const pop_progress& one, const pop_progress& other) {
  return std::tie(one.since, one.next) > std::tie(other.since, other.next);
}

/// A message is finished if it is finished on either replica.
pop_progress merged_pops(const pop_progress& mine, pop_progress theirs) {
  std::erase_if(theirs.open, [&](const open_message& one) {
    return one.offset < mine.next
           && !std::ranges::binary_search(mine.open, one.offset, {}, &open_message::offset);
  });
  for (const auto& one : mine.open)
    if (one.offset >= theirs.next) theirs.open.push_back(one);
  if (mine.next > theirs.next) theirs.ahead = mine.ahead;
  theirs.next = std::max(theirs.next, mine.next);
  return theirs;
}

} // namespace

void merge_pops(std::vector<pop_progress>& mine, pop_progress theirs, bool is_newer) {
  const auto known = std::ranges::find(mine, theirs.queue, &pop_progress::queue);
  if (known == mine.end())
    mine.push_back(std::move(theirs));
  else if (is_newer ? known->since <= theirs.since : has_popped_further(theirs, *known))
    *known = merged_pops(*known, std::move(theirs));
}

} // namespace cafmq
