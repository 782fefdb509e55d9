#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/store/tier/tier_location.hpp"
#include "actors/support/ports.hpp"
#include "config/broker_config.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

using bucket_objects = std::map<std::string, byte_block>; ///< by name

object_listing listing_of(const bucket_objects& tier);
/// The intact ones, the newest first.
std::vector<tier_catalog> catalogs_among(const bucket_objects& tier, std::size_t per_lineage);

/// A copy has all that a backup could carry to make it delete, and keeps nothing itself.
broker_config config_of_copy(const broker_config& original);

/// An operator's mistakes with a tier. A subclass supplies the simulated or the real objects.
class tier_steps {
public:
  virtual ~tier_steps() = default;

  /// Error: why it has changed nothing.
  caf::error apply(const step& what, const std::string& replica, const random_source& random);
  /// Restores the data objects and the locations, and returns the replicas that must restart for
  /// that. Indexes and catalogs stay lost, because the cluster can write them again.
  std::set<std::string> correct();
  /// A problem for each wrong location that a replica has changed. Later calls leave those out.
  std::vector<std::string> take_changed_locations();
  /// The processes that `runCopy` has started.
  const std::vector<std::string>& copies() const { return copies_; }

private:
  /// Where the replica's objects are, with a slash at the end. nullopt: at its own location.
  virtual std::string folder_of(const std::string& replica,
                                const std::optional<std::string>& location) = 0;
  virtual bucket_objects read(const std::string& folder) = 0;
  virtual void put(const std::string& key, const byte_block& contents) = 0;
  virtual void erase(const std::string& key) = 0;
  /// From its next start on. Empty: it has no tier.
  virtual void set_location(const std::string& replica,
                            const std::optional<std::string>& location) = 0;
  virtual caf::error start_copy(const std::string& replica, const std::string& name) = 0;

  std::map<std::string, bucket_objects> wrong_folders_; ///< as they must stay
  std::set<std::string> misplaced_;
  bucket_objects originals_; ///< of data objects, by key
  std::vector<std::string> copies_;
};

} // namespace cafmq::scenario
