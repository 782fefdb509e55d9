#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "messages/codec/metadata_json.hpp"
#include "messages/codec/metadata_records.hpp"
#include "messages/handles/typed_handle.hpp"
#include "messages/message_carrier.hpp"

namespace cafmq {

// How the actors of one broker keep its metadata in its log. None of it leaves the process.

// -- to the commit log ----------------------------------------------------------------------------

/// Appends all of these records to `metadata_topic`, or none. Response: `metadata_saved`, when they
/// are written. Errors: is_slave, service_not_available.
struct append_metadata {
  queue_offset first; ///< that the first of them must get
  std::vector<std::string> bodies;
  bool has_grants = false; ///< consumers wait for them, so they may use the last space of the disk
};

/// Response: `send_receipt` with the status that a send would get whose record ends the log now.
/// Errors: outcome_unknown; with `until_safe_from_elections` also io_error, if the master's disk is
/// full or failing and the log lacks the change.
struct confirm_log {
  bool lacks_change = false; ///< what is to be confirmed is only in this replica's files
  std::chrono::milliseconds patience{0}; ///< how long it waits for minInSyncReplicas to be reached
};

// -- to the metadata store ------------------------------------------------------------------------

enum class metadata_role : std::uint8_t {
  following, ///< changes come from the master
  acting,    ///< changes are made here, and kept only in the files
  leading,   ///< changes are made here, and appended to the log
};

/// The sender hears `metadata_learned` from now on, and has heard all of it before the response.
struct change_metadata_role {
  metadata_role role = metadata_role::following;
};
struct metadata_role_changed {
  std::vector<group_name> groups; ///< all that have settings or progress
  std::map<std::string, std::string> settings;
};

/// Response: `metadata_saved`. Error: io_error; nothing has changed then.
struct save_topic_changes {
  topic_changes changes;
};

/// Response: `metadata_saved`. Error: io_error.
struct save_shared_settings {
  shared_settings settings;
};

/// As `confirm_log`, for all changes that were saved before.
struct confirm_metadata {
  std::chrono::milliseconds patience{0};
};

/// From the follower, through the broker: the master keeps its metadata in the log, as its
/// `log_description` says. Response: `metadata_taken`.
struct follow_metadata_log {
  queue_offset snapshot;
};

/// From the commit log of a slave: it has new metadata records, or has lost some.
struct metadata_log_changed {};

/// Retention was applied at the master, which may be this broker.
struct retention_applied {
  log_position begin;
  wall_time_ms time = 0; ///< 0: now
};

// -- to the broker --------------------------------------------------------------------------------

/// The metadata has changed without the broker's doing. Whole tables come before the changes.
struct metadata_learned {
  std::optional<topics_document> all_topics{};
  std::optional<std::map<group_name, group_settings>> all_groups{};
  std::vector<topic_changes> topics{};
  std::vector<group_changes> groups{};
  std::map<std::string, std::optional<std::string>> settings{}; ///< nullopt: it was reset
  std::string log_id{};
};

/// To the metadata store. Response: `all_progress`, of the groups with offsets in these topics.
struct get_topic_progress {
  std::set<topic_name> topics;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::append_metadata)
CAFMQ_LOCAL_MESSAGE(cafmq::confirm_log)
CAFMQ_LOCAL_MESSAGE(cafmq::change_metadata_role)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_role_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::save_topic_changes)
CAFMQ_LOCAL_MESSAGE(cafmq::save_shared_settings)
CAFMQ_LOCAL_MESSAGE(cafmq::confirm_metadata)
CAFMQ_LOCAL_MESSAGE(cafmq::follow_metadata_log)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_log_changed)
CAFMQ_LOCAL_MESSAGE(cafmq::retention_applied)
CAFMQ_LOCAL_MESSAGE(cafmq::metadata_learned)
CAFMQ_LOCAL_MESSAGE(cafmq::get_topic_progress)
