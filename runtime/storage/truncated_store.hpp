#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "actors/broker/store/store_directory.hpp"
#include "messages/admin/recall.hpp"
#include "messages/codec/record.hpp"
#include "messages/group_settings.hpp"
#include "messages/producing.hpp"
#include "messages/topic.hpp"

namespace cafmq {

/// A message that a replica has set aside.
struct truncated_message {
  const record_view& record;
  send_batch again; ///< what sends it again, with its id, delay or transaction
};

/// Calls `visit` for each message in the store's folder `truncated`. It leaves out the broker's own
/// records, and those that wait for something whose outcome is in the folder, too. The broker may
/// be running. Returns the paths of the files. Error: io_error.
caf::expected<std::vector<std::string>>
read_truncated(store_directory& directory, const std::function<void(truncated_message)>& visit);

/// What else the folder holds. Of each topic and group, it has the last state.
struct truncated_changes {
  struct recall {
    recall_message request;
    bool has_timer = false; ///< the recalled message is in the folder, too
  };
  /// Of a half or parked message that is not in the folder.
  struct rollback {
    topic_name topic; ///< where it waits
    queue_offset offset;
    log_position common_end; ///< of this log and the master's; 0: unknown
  };
  std::map<topic_name, topic_config> topics;
  std::map<group_name, group_settings> groups;
  std::set<topic_name> deleted_topics;
  std::set<group_name> deleted_groups;
  bool has_settings = false;
  std::vector<recall> recalls;
  std::vector<rollback> rollbacks;
  /// The ids and birth times of those that are in the folder.
  std::set<std::pair<std::string, wall_time_ms>> rolled_back;
  std::map<std::pair<group_name, topic_name>, wall_time_ms> resets;
  std::vector<std::string> paths;
};

/// Error: io_error.
caf::expected<truncated_changes> read_truncated_changes(store_directory& directory);

} // namespace cafmq
