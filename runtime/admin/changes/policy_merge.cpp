#include "runtime/admin/changes/policy_merge.hpp"

#include <algorithm>
#include <set>
#include <string_view>

namespace cafmq {

namespace {

std::set<std::string_view> source_set(std::string_view list) {
  std::set<std::string_view> result;
  while (!list.empty()) {
    const auto end = std::min(list.find_first_of(";, "), list.size());
    if (end > 0) result.insert(list.substr(0, end));
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return result;
}

} // namespace

access_entry unnamed_part(access_entry known, const access_entry& named) {
  known.actions &= static_cast<std::uint8_t>(~named.actions);
  return known;
}

std::optional<access_entry> merged_policy(const access_entry& known, const access_entry& named) {
  if (unnamed_part(known, named).actions == 0) return named;
  if (known.allows != named.allows || source_set(known.sources) != source_set(named.sources))
    return std::nullopt;
  auto result = known;
  result.actions |= named.actions;
  return result;
}

} // namespace cafmq
