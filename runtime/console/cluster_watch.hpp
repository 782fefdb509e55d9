#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "config/client_config.hpp"
#include "runtime/admin/admin.hpp"
#include "runtime/admin/reports/checkup.hpp"
#include "runtime/console/cluster_history.hpp"
#include "runtime/console/lag_history.hpp"
#include "runtime/console/traffic_rates.hpp"

namespace cafmq::web {

/// What was seen of a cluster at one moment.
struct cluster_look {
  wall_time_ms at = 0;
  checked_cluster cluster;
  std::string problem{}; ///< why nothing could be seen; else empty
};

/// Looks at a cluster again and again, more often while somebody wants to know, so that pages are
/// there at once, whatever the brokers do. Any thread may ask.
class cluster_watch {
public:
  /// Throws std::invalid_argument when an address is wrong.
  explicit cluster_watch(client_config config);
  ~cluster_watch();
  cluster_watch(const cluster_watch&) = delete;

  admin& cluster() { return cluster_; }
  const client& link() const { return client_; }

  /// Waits for the first look, and for the first with groups after a pause.
  std::shared_ptr<const cluster_look> latest();
  cluster_history history();
  /// How the lag of a group went after `since`, the oldest first.
  std::vector<lag_moment> lags(const group_name& group, wall_time_ms since);
  traffic_rates rates();

private:
  void run();
  std::shared_ptr<const cluster_look> look(bool with_groups);
  void count_dead_letters();

  client client_;
  admin cluster_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::shared_ptr<const cluster_look> latest_;
  cluster_history history_;
  lag_history lags_;
  traffic_rates rates_;
  std::chrono::steady_clock::time_point asked_{}; ///< when somebody wanted to know last
  bool ends_ = false;
  bool has_skipped_groups_ = false; ///< so `latest_` is older than the last look
  // Of the thread alone:
  std::vector<dead_letter_count> dead_letters_;
  std::vector<std::string> controllers_; ///< as brokers have named them last
  /// Not at the first look, for which somebody may wait.
  std::chrono::steady_clock::time_point dead_letters_due_ =
    std::chrono::steady_clock::now() + std::chrono::seconds{1};
  std::thread thread_;
};

} // namespace cafmq::web
