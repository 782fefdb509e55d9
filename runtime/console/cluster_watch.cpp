#include "runtime/console/cluster_watch.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "actors/support/thread_name.hpp"
#include "runtime/admin/reports/group_findings.hpp"
#include "runtime/client/client_core.hpp"
#include "runtime/net/link_reuse.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::web {

namespace {

using namespace std::chrono_literals;

constexpr auto between_looks = 5s;
constexpr auto between_watched_looks = 2s;
/// Pages ask again every few seconds; after this nobody looks any more.
constexpr auto attention = 15s;
constexpr auto first_look_limit = 4s;

/// While nobody looks, groups and topics only feed the charts. So their cost per second is limited.
/// Each console has its own `phase`, or those that started together would all ask at once.
std::chrono::steady_clock::time_point next_unwatched_look(std::chrono::steady_clock::time_point now,
                                                          std::size_t groups,
                                                          std::chrono::milliseconds phase) {
  constexpr std::size_t groups_max = 3'000;
  const auto period = 20ms * static_cast<int>(std::clamp<std::size_t>(groups, 1, groups_max));
  return now + period - (now.time_since_epoch() + phase) % period;
}

/// It has an actor system of its own, so no large response queues in front of the node's leases.
client polling_client(client_config config) {
  const visit here;
  client result{std::move(config), {.log = [](const log_line&) {}}};
  if (result.core()->config().protocol == client_protocol::native)
    enable_link_reuse(result.core()->connector());
  return result;
}

} // namespace

cluster_watch::cluster_watch(client_config config)
    : client_(polling_client(std::move(config))), cluster_(client_), thread_([this] { run(); }) {}

cluster_watch::~cluster_watch() {
  {
    std::lock_guard lock{mutex_};
    ends_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

std::shared_ptr<const cluster_look> cluster_watch::look(bool with_groups) {
  auto seen = std::make_shared<cluster_look>();
  auto report = look_at(cluster_, controllers_);
  seen->at = system_wall_clock()();
  if (!report) {
    seen->problem = report.message();
    return seen;
  }
  seen->cluster.report = *std::move(report);
  controllers_.clear();
  for (const auto& one : seen->cluster.report.controllers)
    controllers_.push_back(one.address);
  if (!with_groups) return seen;
  if (auto groups = cluster_.groups(false)) {
    seen->cluster.groups = *std::move(groups);
    seen->cluster.transactions = transactions_to_examine(cluster_, seen->cluster.report);
  } else {
    seen->cluster.groups.unreachable.push_back({{}, groups.message()});
  }
  count_dead_letters();
  seen->cluster.dead_letters = dead_letters_;
  return seen;
}

/// Each broker is asked for each group, so this takes no more than a tenth of the time.
void cluster_watch::count_dead_letters() {
  constexpr auto shortest_pause = 10s;
  constexpr int times_as_long = 10;
  const auto begin = std::chrono::steady_clock::now();
  if (begin < dead_letters_due_) return;
  if (auto counts = cluster_.dead_letter_counts()) dead_letters_ = std::move(counts->groups);
  const auto end = std::chrono::steady_clock::now();
  dead_letters_due_ =
    end
    + std::max<std::chrono::steady_clock::duration>(shortest_pause, (end - begin) * times_as_long);
}

void cluster_watch::run() {
  name_this_thread("console.poll");
  std::unique_lock lock{mutex_};
  std::chrono::steady_clock::time_point groups_due{};
  const std::chrono::milliseconds phase{std::random_device{}()};
  const auto is_watched = [this] { return std::chrono::steady_clock::now() - asked_ < attention; };
  while (!ends_) {
    const bool with_groups = is_watched() || std::chrono::steady_clock::now() >= groups_due;
    lock.unlock();
    auto seen = look(with_groups);
    lock.lock();
    const auto begin = std::chrono::steady_clock::now();
    if (seen->problem.empty()) history_.add(seen->cluster.report, seen->at);
    has_skipped_groups_ = !with_groups;
    if (with_groups) {
      const auto& all = seen->cluster.groups;
      if (seen->problem.empty()) lags_.add(all.groups, seen->at, all.details);
      groups_due = next_unwatched_look(begin, all.groups.size(), phase);
      latest_ = std::move(seen);
      changed_.notify_all();
      lock.unlock();
      const auto counted = cluster_.traffic();
      lock.lock();
      if (counted) rates_.add(*counted, std::chrono::steady_clock::now());
    }
    const auto is_due = [&] {
      const auto waited = std::chrono::steady_clock::now() - begin;
      return ends_
             || (is_watched() ? has_skipped_groups_ || waited >= between_watched_looks
                              : waited >= between_looks);
    };
    while (!is_due())
      changed_.wait_for(lock, between_watched_looks);
  }
}

std::shared_ptr<const cluster_look> cluster_watch::latest() {
  std::unique_lock lock{mutex_};
  asked_ = std::chrono::steady_clock::now();
  if (has_skipped_groups_) changed_.notify_all();
  changed_.wait_for(lock, first_look_limit,
                    [this] { return (latest_ != nullptr && !has_skipped_groups_) || ends_; });
  if (latest_) return latest_;
  auto nothing = std::make_shared<cluster_look>();
  nothing->problem = "the cluster has not responded yet";
  return nothing;
}

cluster_history cluster_watch::history() {
  std::lock_guard lock{mutex_};
  return history_;
}

std::vector<lag_moment> cluster_watch::lags(const group_name& group, wall_time_ms since) {
  std::lock_guard lock{mutex_};
  return lags_.of(group, since);
}

traffic_rates cluster_watch::rates() {
  std::lock_guard lock{mutex_};
  return rates_;
}

} // namespace cafmq::web
