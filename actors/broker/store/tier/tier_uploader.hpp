#pragma once

#include <chrono>
#include <map>

#include "actors/broker/store/tier/range_builder.hpp"

namespace cafmq {

/// A master's state at a moment when all catalogs in its log are synced and confirmed.
struct tier_round {
  std::shared_ptr<const tier_policy> policy;
  std::shared_ptr<const tier_catalog> catalog;
  log_epoch epoch;
  log_position stable_end;  ///< the log is synced and confirmed up to here
  bool is_restored = false; ///< the store is a copy, whose original may still use the objects
  std::chrono::steady_clock::time_point time{};
};

/// The next catalog. It is refused unless the log still has that epoch and that catalog.
struct catalog_change {
  log_epoch epoch;
  std::int64_t former_sequence = 0;
  byte_block encoded;
};

struct tier_uploader_parts {
  std::shared_ptr<const store_contents> contents;
  std::shared_ptr<object_store> objects;
  std::string store_id;
  task_poster post;
  /// Appends to the log. Calls back later, in the uploader's thread.
  std::function<void(catalog_change, object_store::callback<void>)> commit;
  std::function<bool()> has_lease;
  std::function<std::optional<std::string>()> metadata; ///< for `saved_catalog`
  tier_sizes sizes{};
};

/// The listed copies that are the newest of their lineage, the highest sequence number first.
std::vector<object_store::listed_object>
newest_catalogs(const std::vector<object_store::listed_object>& listed);

/// A master's work on the tier, one step at a time:
///
///   claim    once per epoch: compare the log's catalog with the bucket's, and log a new one
///   publish  copy the confirmed catalog to the bucket
///   expire   log a catalog without what has expired
///   sweep    delete the objects that no catalog has listed for tieredStoreDeleteDelay
///   upload   write and verify the objects of the next range, and log a catalog with them
///
/// A step that fails is tried again with the next policy.
class tier_uploader {
public:
  explicit tier_uploader(tier_uploader_parts parts);

  void advance(tier_round round);

private:
  using listing = std::vector<object_store::listed_object>;
  using time_point = std::chrono::steady_clock::time_point;
  enum class step : std::uint8_t { claim, publish, expire, sweep, upload };

  /// Ends with the master epoch.
  struct session {
    std::string writer;
    std::optional<step> running;
    std::set<step> postponed; ///< until the next policy
    std::map<step, std::string> problems;
    std::int64_t awaited = 0; ///< the sequence number of the catalog that was logged last
    std::int64_t claimed = 0; ///< likewise of the first; 0: a claim is due
    bool must_fork = false;
    std::int64_t catalog_bytes = 0;
    std::int64_t published = 0;
    topic_retentions published_retentions;
    std::int64_t turns = 0;
    std::int64_t uploads = 0;
    std::unique_ptr<range_builder> builder;
    std::optional<time_point> damage_since;
    std::optional<time_point> swept_at;
    std::pair<std::int64_t, bool> swept_with;  ///< sequence number and tieredStoreDeleteInherited
    std::map<std::string, time_point> garbage; ///< since when
  };

  template <class T, class Then>
  object_store::callback<T> then(Then next);
  void run_next();
  void end_step(const caf::error& why = {});
  void commit(tier_catalog next);
  void put(const std::string& name, const byte_block& contents, const std::function<void()>& next);

  void claim();
  void adopt(listing candidates, bool is_contested);
  void finish_claim(tier_catalog next, bool forks);
  bool was_in_log(const tier_catalog& other) const;
  bool has_rival(const listing& catalogs, std::int64_t known) const;
  void publish();
  void expire();
  log_position upload_end() const;
  bool awaits_repair(log_position end);
  void begin_upload(log_position end);
  void upload(log_position end);
  bool is_sweep_due() const;
  void sweep();
  void find_garbage(std::vector<std::string> lineages, std::set<std::string> garbage);
  void remove_garbage(const std::string& after, int count_max);

  const tier_catalog& catalog() const { return *round_.catalog; }

  tier_uploader_parts parts_;
  tier_state& state_;
  tier_cache tables_;
  tier_round round_;
  session session_;
};

} // namespace cafmq
