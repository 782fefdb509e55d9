#include "actors/security/access_rules.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include "messages/address_pattern.hpp"

namespace cafmq::gateway {

namespace {

/// `words_before_colon:name`, with one * at its end, or everything.
struct matched {
  bool does = false;
  std::size_t closeness = 0;
};

matched match(std::string_view pattern, std::string_view resource) {
  constexpr std::size_t whole = 1'000;
  if (pattern == "*") return {true, 0};
  if (!pattern.ends_with('*')) return {pattern == resource, whole};
  pattern.remove_suffix(1);
  return {resource.starts_with(pattern), pattern.size()};
}

/// Of the entries that say something, the last in this order counts.
bool is_granted(const access_user& user, std::string_view resource, int action,
                std::uint32_t client_address) {
  using rank = std::tuple<bool, std::size_t, bool>;
  std::optional<rank> best;
  for (const auto& entry : user.entries) {
    const auto [does, closeness] = match(entry.resource, resource);
    if (!does || (entry.actions & action) == 0
        || (!entry.sources.empty() && !names_address(entry.sources, client_address)))
      continue;
    best = std::max(best, std::optional{rank{!entry.is_default, closeness, !entry.allows}});
  }
  return best && !std::get<2>(*best);
}

} // namespace

bool may(const access_user& user, const access_need& need, std::uint32_t client_address) {
  if (user.is_super) return true;
  for (int action = 1; action < may_all; action <<= 1)
    if ((need.any_of & action) != 0 && is_granted(user, need.resource, action, client_address))
      return true;
  return false;
}

} // namespace cafmq::gateway
