#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "messages/copying.hpp"
#include "messages/storing.hpp"

namespace cafmq {

// The records of `metadata_topic`. A change is a list of entries, which is applied as a whole. It
// is written as JSON, and split over consecutive records where it is long. The body of each is
//
//   1 <snapshot> <first> <last> <epoch>\n<part of the JSON text>
//
// A snapshot is a change that is applied to empty tables.

struct topic_changes {
  data_version version; ///< of the table afterwards
  std::vector<topic_config> changed{};
  std::vector<topic_name> removed{};

  bool operator==(const topic_changes&) const = default;
};

struct group_changes {
  data_version version; ///< likewise
  std::map<group_name, group_settings> changed{};
  std::vector<group_name> removed{}; ///< with their progress

  bool operator==(const group_changes&) const = default;
};

struct pop_changes {
  struct of_queue {
    pop_progress progress; ///< `open` has only the messages that are new or have changed
    std::vector<queue_offset> finished{}; ///< ascending

    bool operator==(const of_queue&) const = default;
  };
  group_name group;
  std::vector<of_queue> changed{};
  std::vector<local_queue> removed{};

  bool operator==(const pop_changes&) const = default;
};

/// What operators have set at run time for all replicas, by `section.key`.
struct shared_settings {
  std::map<std::string, std::string> values;

  bool operator==(const shared_settings&) const = default;
};

/// The master has applied retention at `time`, and its log begins at `begin` since.
struct log_expiry {
  log_position begin;
  wall_time_ms time = 0; ///< 0: it never has
  /// As they were at `time`, of the topics whose retention has changed since. 0: the broker's.
  std::map<topic_name, std::chrono::milliseconds> former_retentions{};

  bool operator==(const log_expiry&) const = default;
};

struct log_identity {
  std::string id;

  bool operator==(const log_identity&) const = default;
};

/// The master of this log epoch may lack records that consumers have read, and reuse their offsets.
struct log_cut {
  std::int64_t epoch = 0;
  wall_time_ms time = 0;

  bool operator==(const log_cut&) const = default;
};

/// A remoting consumer whose position in a queue is known to be from after these events.
struct checked_reader {
  group_name group;
  local_queue queue;
  client_id client;
  bool is_broadcasting = false;
  std::int64_t cut_epoch = 0;
  log_position deletion{}; ///< of an earlier topic of that name

  bool operator==(const checked_reader&) const = default;
};

struct cut_changes {
  std::vector<log_cut> cuts{};
  std::vector<checked_reader> readers{};

  bool operator==(const cut_changes&) const = default;
};

using metadata_entry =
  std::variant<topic_changes, group_changes, save_offsets, forget_offsets, pop_changes, save_owners,
               shared_settings, log_expiry, log_identity, cut_changes>;
using metadata_change = std::vector<metadata_entry>;

std::string encode_metadata_change(const metadata_change& change);
/// nullopt: the text is malformed. Entries of later releases are left out.
std::optional<metadata_change> decode_metadata_change(std::string_view text);

struct metadata_part {
  /// Where the newest snapshot begins that is complete with this record; `no_offset`: none is.
  queue_offset snapshot = no_offset;
  queue_offset first;     ///< of the change that this record belongs to
  bool is_last = true;    ///< of that change
  std::int64_t epoch = 0; ///< of the log, when the change was made
  std::string_view text{};
};

std::string encode_metadata_part(const metadata_part& part);
/// `text` points into `body`. nullopt: it is malformed.
std::optional<metadata_part> decode_metadata_part(std::string_view body);

} // namespace cafmq
