#pragma once

#include <map>
#include <optional>

#include "messages/admin.hpp"
#include "messages/group_settings.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

// What only the gateway asks of its own broker. None of it leaves the process.

/// Response: `group_settings_table`, without groups that do not exist. Slaves respond, too.
struct get_group_settings {
  std::optional<group_name> group; ///< nothing: all
};

struct group_settings_table {
  std::map<group_name, group_settings> groups;
};

/// What has lately gone into a topic, out of it to a group, or back from the group for a retry.
/// Response: `recent_traffic`.
struct get_recent_traffic {
  enum type : std::uint8_t { stored, delivered, returned };
  type kind = stored;
  topic_name topic;
  group_name group{};
};

/// The totals are those since the broker's start.
struct recent_traffic {
  message_counts messages{};
  message_counts bytes{}; ///< not counted of returned messages
};

/// Runs retention now. Response: `retention_done`, after its first round. Error: io_error.
struct run_retention {
  bool at_any_hour = false; ///< expired segments go outside the hours of deleteWhen, too
};

struct retention_done {};

/// The node to its broker, before a clean stop. A master that still has timers or open transactions
/// then stays known to the name servers, as missing. Response: `delayed_count`, of both.
struct prepare_stop {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::get_group_settings)
CAFMQ_LOCAL_MESSAGE(cafmq::group_settings_table)
CAFMQ_LOCAL_MESSAGE(cafmq::get_recent_traffic)
CAFMQ_LOCAL_MESSAGE(cafmq::recent_traffic)
CAFMQ_LOCAL_MESSAGE(cafmq::run_retention)
CAFMQ_LOCAL_MESSAGE(cafmq::retention_done)
CAFMQ_LOCAL_MESSAGE(cafmq::prepare_stop)
