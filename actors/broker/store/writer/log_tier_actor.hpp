#pragma once

#include <memory>
#include <utility>

#include "actors/broker/store/sealer_actor.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"

namespace cafmq::writing {

/// Applies the tier's catalogs, logs new ones, and tells the sealer when there may be work.
class log_tier : writer_part {
public:
  using writer_part::writer_part;

  /// For this master epoch.
  void use_policy(std::shared_ptr<const tier_policy> policy) { policy_ = std::move(policy); }
  void forget_policy() { policy_ = nullptr; }
  /// Returns whether a refresh is in progress. If not, `refresh_catalog` is quick.
  bool refresh_large_catalog();
  void advance_tier();
  caf::result<metadata_saved> append_catalog(const catalog_change& change);

private:
  void apply_catalog();

  std::shared_ptr<const tier_policy> policy_;
  std::pair<std::int64_t, log_position> tier_seen_{-1, {}};
};

} // namespace cafmq::writing
