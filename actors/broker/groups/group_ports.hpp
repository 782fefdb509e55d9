#pragma once

#include <caf/fwd.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "actors/broker/protocol/group_handles.hpp"
#include "actors/broker/protocol/lag_messages.hpp"
#include "actors/broker/shared/load.hpp"
#include "config/broker_config.hpp"
#include "messages/errors.hpp"
#include "messages/group_progress.hpp"

namespace cafmq {

class lane_coordinator;

/// How many groups a broker knows at most.
inline constexpr std::size_t groups_max = 100'000;

/// Consumer or producer groups of these names were created, changed or removed.
using group_listener = std::function<void(const std::set<group_name>&)>;

struct group_ports {
  /// Not called during construction, because the lanes are built from the groups.
  std::function<lane_coordinator&()> lanes;
  /// The settings of these groups were as given, and may have changed.
  std::function<void(const std::map<group_name, group_settings>&)> on_changed;
  /// As in `route_watches`.
  std::function<void(const consumer_group_handle&)> admit_watcher;
  std::function<void(const caf::actor_addr&)> dismiss_watcher;
  /// Error: is_slave, while a master whose lease has expired may be about to hear of a successor.
  std::function<caf::error()> check_lease;
  std::function<consumer_group_handle(const group_progress&)> make_consumer_group;
  std::function<producer_group_handle(const group_name&)> make_producer_group;
  std::function<lag_monitor_handle()> make_lag_monitor;
  std::shared_ptr<broker_counters> counters;
};

inline caf::error too_many(const broker_config& config, const std::string& what) {
  return make_error(errc::system_busy, "broker " + config.broker_name + " has too many " + what);
}

inline caf::error no_group(const broker_config& config, const group_name& group) {
  return make_error(errc::group_not_exist,
                    "group " + group.value + " is not on broker " + config.broker_name);
}

} // namespace cafmq
