#include "actors/security/access_rules.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace cafmq::gateway {

namespace {

/// Custom entries come before default ones; then a whole name, a longer prefix, a shorter one.
using entry_rank = std::pair<bool, std::size_t>;

std::optional<entry_rank> rank_of(const access_entry& entry, std::string_view resource) {
  std::string_view pattern = entry.resource;
  const bool is_prefix = pattern.ends_with('*');
  if (is_prefix) pattern.remove_suffix(1);
  if (is_prefix ? !resource.starts_with(pattern) : resource != pattern) return std::nullopt;
  return entry_rank{!entry.is_default,
                    is_prefix ? pattern.size() : std::numeric_limits<std::size_t>::max()};
}

bool is_granted(const access_user& user, std::string_view resource, std::uint8_t any_of,
                const ip_address& client, bool needs_whole_name = false) {
  entry_rank best{};
  int allowed = 0, denied = 0;
  for (const auto& entry : user.entries) {
    if ((entry.actions & any_of) == 0) continue;
    if (needs_whole_name && entry.allows && entry.resource.ends_with('*')) continue;
    const auto rank = rank_of(entry, resource);
    if (!rank || *rank < best || (!entry.sources.empty() && !names_address(entry.sources, client)))
      continue;
    if (std::exchange(best, *rank) < *rank) allowed = denied = 0;
    (entry.allows ? allowed : denied) |= entry.actions & any_of;
  }
  return (allowed & ~denied) != 0;
}

} // namespace

bool may(const access_user& user, const access_need& need, const ip_address& client) {
  if (user.is_super) return true;
  if (!is_granted(user, need.resource, need.any_of, client, need.needs_whole_name)) return false;
  if (need.resource != all_topics) return true;
  return std::ranges::all_of(user.entries, [&](const access_entry& entry) {
    return !entry.resource.starts_with("Topic:")
           || is_granted(user, entry.resource, need.any_of, client);
  });
}

} // namespace cafmq::gateway
