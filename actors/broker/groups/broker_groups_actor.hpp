#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "actors/broker/groups/dead_letter_registry_actor.hpp"
#include "actors/broker/groups/group_reports_actor.hpp"
#include "actors/broker/groups/progress_lookup_actor.hpp"

namespace cafmq {

/// The classes that keep a broker's groups, connected to each other.
class broker_groups {
public:
  broker_groups(const broker_context& broker, snapshot_worker& listing_worker, group_ports ports,
                std::map<group_name, group_settings> stored)
      : ports_(std::move(ports)),
        catalog_(broker, listing_worker, ports_, listener(), std::move(stored)),
        broadcasts_(broker), consumers_(broker, ports_, catalog_, broadcasts_, listener()),
        producers_(broker, ports_, consumers_, listener()),
        reports_(broker, ports_, consumers_, producers_, broadcasts_),
        dead_letters_(broker, catalog_), progress_(broker, broadcasts_) {}

  group_catalog& catalog() { return catalog_; }
  broadcast_tracker& broadcasts() { return broadcasts_; }
  consumer_groups& consumers() { return consumers_; }
  producer_groups& producers() { return producers_; }
  group_reports& reports() { return reports_; }
  dead_letter_registry& dead_letters() { return dead_letters_; }
  progress_lookup& progress() { return progress_; }

  /// Ends all groups. `then`: their last offsets and owners are at the metadata store.
  void close(const caf::error& why, const std::function<void()>& then) {
    reports_.end_monitor();
    consumers_.close([=, this] {
      end(why);
      then();
    });
  }

  /// Ends all groups at once. Requests that wait for one fail with `why`.
  void end(const caf::error& why) {
    reports_.end_monitor();
    consumers_.end(why);
    producers_.end();
  }

  /// False when the dead actor was neither a group nor the lag monitor.
  bool handle_down(const caf::actor_addr& who) {
    return consumers_.handle_down(who) || producers_.handle_down(who) || reports_.handle_down(who);
  }

private:
  group_listener listener() {
    return [this](const std::set<group_name>& groups) { reports_.update(groups); };
  }

  group_ports ports_;
  group_catalog catalog_;
  broadcast_tracker broadcasts_;
  consumer_groups consumers_;
  producer_groups producers_;
  group_reports reports_;
  dead_letter_registry dead_letters_;
  progress_lookup progress_;
};

} // namespace cafmq
