#include "actors/broker/store/tier/tier_survey.hpp"

#include <algorithm>

namespace cafmq {

namespace {

std::string lineage_of_object(const std::string& name) { return name.substr(0, name.find('/')); }

/// Earlier catalogs, and uploads that failed before this one, have waited. 0: none has.
std::int64_t elapsed_sequence(const tier_catalog& catalog, const tier_policy& policy) {
  const auto elapsed = count_elapsed(catalog.superseded, policy);
  return elapsed == 0 ? 0 : catalog.superseded[elapsed - 1].end;
}

std::set<std::string> elapsed_grants(const tier_catalog& catalog, const tier_policy& policy) {
  std::set<std::string> lineages;
  for (const auto& one : catalog.granted)
    if (policy.has_waited(one.time)) lineages.insert(one.name);
  return lineages;
}

bool may_delete_in(const tier_catalog& catalog, const std::string& lineage) {
  return lineage == catalog.lineages.back()
         || (std::ranges::count(catalog.lineages, lineage) > 0
             && std::ranges::count(catalog.granted, lineage, &obsolete_name::name) > 0);
}

} // namespace

std::map<std::string, std::int64_t> missing_objects(const tier_catalog& catalog,
                                                    const object_listing& all) {
  auto missing = objects_of(catalog);
  for (const auto& one : all)
    if (const auto found = missing.find(one.name);
        found != missing.end() && one.bytes >= found->second)
      missing.erase(found);
  return missing;
}

/// The predecessors know best. Once their catalogs are deleted, the store that did so knows.
std::set<std::string> deleted_by_others(const tier_catalog& catalog,
                                        const std::map<std::string, std::int64_t>& missing,
                                        const std::vector<tier_catalog>& others) {
  const auto is_predecessor = [&](const tier_catalog& other) {
    return std::ranges::count(catalog.lineages, other.lineages.back()) > 0;
  };
  const bool has_predecessor = std::ranges::any_of(others, is_predecessor);
  std::set<std::string> deleted;
  for (const auto& other : others) {
    if (has_predecessor && !is_predecessor(other)) continue;
    const auto needed = objects_of(other);
    for (const auto& range : catalog.ranges)
      for (const auto& [name, bytes] : objects_of(range))
        if (missing.contains(name) && !needed.contains(name) && range.end <= other.uploaded_until
            && may_delete_in(other, lineage_of_object(name)))
          deleted.insert(name);
  }
  return deleted;
}

/// An object that was written for a later catalog may be a successor's, and stays.
std::vector<std::string> find_garbage(const tier_catalog& catalog, const object_listing& all,
                                      const tier_policy& policy) {
  const auto& own = catalog.lineages.back();
  const auto elapsed = elapsed_sequence(catalog, policy);
  const auto granted = elapsed_grants(catalog, policy);
  auto needed = objects_of(catalog);
  for (const auto& one : catalog.replaced)
    needed.emplace(one.name, 0);
  for (const auto& one : newest_catalogs(all, 2))
    if (parse_catalog_name(one.name).value_or(catalog_name{}).lineage == own)
      needed.emplace(one.name, 0);
  std::vector<std::string> garbage;
  for (const auto& one : all) {
    const auto name = parse_catalog_name(one.name);
    const auto lineage = name ? name->lineage : lineage_of_object(one.name);
    // A catalog is obsolete from the next one on.
    const auto sequence = name ? std::optional{name->sequence + 1} : sequence_of_object(one.name);
    if (sequence && !needed.contains(one.name)
        && (lineage == own ? *sequence <= elapsed : granted.contains(lineage)))
      garbage.push_back(one.name);
  }
  std::ranges::sort(garbage);
  return garbage;
}

std::int64_t elapsed_waits(const tier_catalog& catalog, const tier_policy& policy) {
  return elapsed_sequence(catalog, policy) + std::ssize(elapsed_grants(catalog, policy));
}

} // namespace cafmq
