#pragma once

#include <caf/expected.hpp>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/broker/metadata_store/checkpoint_files.hpp"
#include "actors/broker/metadata_store/metadata_tables.hpp"

namespace cafmq {

inline constexpr const char* topics_file = "topics.json";
inline constexpr const char* offsets_file = "consumerOffset.json";
inline constexpr const char* delays_file = "delayOffset.json";
inline constexpr const char* groups_file = "subscriptionGroup.json";

inline constexpr const char* identity_file = "storeIdentity.json";

inline const char* name_of(checkpoint_files::file which) {
  using enum checkpoint_files::file;
  return which == topics ? topics_file : which == groups ? groups_file : offsets_file;
}

/// The small files of a store's config/ directory, by their bare names. Blocking.
struct metadata_files {
  /// Nothing where there is no such file. Error: io_error.
  std::function<caf::expected<std::optional<std::string>>(const std::string& name)> read;
  /// When it returns the new text is on disk, and the former one in `name`.bak; a crash leaves one
  /// of both. Error: io_error.
  std::function<caf::expected<void>(const std::string& name, const std::string& text)> replace;
  /// Keeps an unreadable file under another name for whoever wants to look into it.
  std::function<void(const std::string& name)> set_aside;
};

struct loaded_metadata {
  metadata_tables tables;
  store_identity identity;          ///< without an id: the store is new
  std::vector<std::string> remarks; ///< a sentence for each file that could not be read
  std::set<std::string> found{};    ///< the files that were read, or whose .bak was
  std::map<std::string, std::string> only_as_backup{}; ///< the texts, by the names of their files
  checkpoint_files checkpoints{};
};

/// Reads all of them, as RocketMQ's ConfigManager does: the file; where it is missing or cannot be
/// read, its .bak; else it starts empty. Unreadable files are set aside. Error: io_error.
caf::expected<loaded_metadata> load_metadata(const metadata_files& files);

/// On a disk that takes nothing it only warns: the next start tries again.
void write_identity(const metadata_files& files, const store_identity& identity);

/// How the store was left by the last process that had it.
struct store_past {
  bool has_crashed = false;
  bool syncs_each_message = false; ///< a power cut takes nothing that was acknowledged
  bool has_lost_bytes = false;     ///< all the same: something was torn or damaged
  bool is_restored = false;        ///< from a copy, which may be old
};

/// Before anybody hears of the store: writes down in which run of its machine it is used. When the
/// machine has restarted since a crash, the end of the log may be lost.
void note_machine_run(const metadata_files& files, store_identity& identity,
                      const std::string& machine_run, store_past past);

} // namespace cafmq
