#include "runtime/testing/scenario/tier_steps.hpp"

#include <algorithm>
#include <utility>

#include "config/settings.hpp"
#include "messages/errors.hpp"

namespace cafmq::scenario {

namespace {

/// Marks the catalogs of copies.
constexpr wall_time_ms copy_restored_at = 1;

bool is_same_object(const bucket_objects::value_type& x, const bucket_objects::value_type& y) {
  return x.first == y.first && x.second.view() == y.second.view();
}

/// What a replica finds at a wrong location. `stale` lacks the last upload.
bucket_objects wrong_tier(const std::string& kind, bucket_objects tier, tier_catalog catalog) {
  if (kind == "foreign") {
    catalog.lineages = {"0123456789ab"};
    catalog.log_id = "another log";
    return {{name_of(catalog), encode_catalog({name_of(catalog), catalog})}};
  }
  if (kind != "stale" || catalog.ranges.empty()) return {};
  const auto last = sequence_of_object(catalog.ranges.back().name);
  std::erase_if(tier, [&](const auto& one) {
    const auto name = parse_catalog_name(one.first);
    return (name ? name->sequence : sequence_of_object(one.first)) >= last;
  });
  return tier;
}

std::vector<std::string> objects_of_kind(const std::string& kind, const tier_catalog& catalog) {
  if (kind == "catalog") return {name_of(catalog)};
  std::vector<std::string> names;
  for (const auto& range : catalog.ranges)
    for (const auto& [name, size] : objects_of(range))
      if ((name == range.index_name()) == (kind == "index")) names.push_back(name);
  return names;
}

} // namespace

object_listing listing_of(const bucket_objects& tier) {
  object_listing listed;
  for (const auto& [name, contents] : tier)
    listed.push_back({name, std::ssize(contents)});
  return listed;
}

std::vector<tier_catalog> catalogs_among(const bucket_objects& tier, std::size_t per_lineage) {
  std::vector<tier_catalog> found;
  for (const auto& one : newest_catalogs(listing_of(tier), per_lineage))
    if (auto saved = decode_catalog(one.name, tier.at(one.name).view()))
      found.push_back(std::move(saved->catalog));
  return found;
}

broker_config config_of_copy(const broker_config& original) {
  auto config = standalone_settings().broker;
  config.broker_cluster_name = original.broker_cluster_name;
  config.broker_name = original.broker_name;
  config.store = original.store;
  config.store.restored_at_ms = copy_restored_at;
  config.store.tiered_store_file_reserved_time = {};
  config.store.tiered_store_delete_delay = std::chrono::seconds{1};
  config.store.tiered_store_delete_inherited = true;
  return config;
}

caf::error tier_steps::apply(const step& what, const std::string& replica,
                             const random_source& random) {
  if (what.file == "own") {
    set_location(replica, std::nullopt);
    return {};
  }
  const auto folder = folder_of(replica, std::nullopt);
  const auto tier = read(folder);
  auto catalogs = catalogs_among(tier, 2);
  std::erase_if(catalogs, [](const auto& one) { return one.restored_at == copy_restored_at; });
  // Before that, every location is as good as another.
  if (catalogs.empty() || catalogs.front().established == 0)
    return make_error(errc::invalid_parameter, "the log has no tier yet");
  if (what.what == deed::run_copy)
    return start_copy(replica, copies_.emplace_back("copy-" + std::to_string(copies_.size() + 1)));
  if (what.what == deed::misplace_tier) {
    const auto location = what.file + "-" + std::to_string(wrong_folders_.size());
    const auto wrong = folder_of(replica, location);
    misplaced_.insert(replica);
    wrong_folders_[wrong] = wrong_tier(what.file, tier, catalogs.front());
    for (const auto& [name, contents] : wrong_folders_[wrong])
      put(wrong + name, contents);
    set_location(replica, what.file == "none" ? "" : location);
    return {};
  }
  auto names = objects_of_kind(what.file, catalogs.front());
  std::erase_if(names, [&](const auto& name) { return !tier.contains(name); });
  if (names.empty()) return make_error(errc::invalid_parameter, "there is none");
  const auto& name = names[random() % names.size()];
  const auto& original = tier.at(name);
  if (what.file == "data") originals_.try_emplace(folder + name, original);
  byte_block::bytes flipped(original.data(), original.data() + original.size());
  flipped[random() % flipped.size()] ^= 1U;
  if (what.what == deed::lose_object)
    erase(folder + name);
  else
    put(folder + name, byte_block{std::move(flipped)});
  return {};
}

std::set<std::string> tier_steps::correct() {
  for (const auto& [key, contents] : std::exchange(originals_, {}))
    put(key, contents);
  for (const auto& replica : misplaced_)
    set_location(replica, std::nullopt);
  return std::exchange(misplaced_, {});
}

std::vector<std::string> tier_steps::take_changed_locations() {
  std::vector<std::string> problems;
  for (const auto& [wrong, objects] : std::exchange(wrong_folders_, {}))
    if (!std::ranges::equal(read(wrong), objects, is_same_object))
      problems.push_back("a replica has changed the wrong location " + wrong);
  return problems;
}

} // namespace cafmq::scenario
