#pragma once

#include <string>

#include "actors/broker/metadata_store/metadata_files.hpp"

namespace cafmq {

/// The files of `directory`, which is made when the first file is written.
metadata_files files_in_directory(const std::string& directory);

/// Those in the folder `config` of a store. On a full disk they use the store's reserve, because
/// they have the settings that free space.
metadata_files files_of_store(const std::string& root);

/// The whole file; nothing where there is none. Error: io_error.
caf::expected<std::optional<std::string>> read_whole_file(const std::string& path);

/// Whether a reader corrects what it finds, such as the mode of a file.
enum class file_repair : std::uint8_t { allowed, forbidden };

struct secret_file {
  std::string text;
  wall_time_ms modified = 0;
};

/// Reads a file that only its owner may read, and corrects its mode. Where it is missing, its .bak
/// counts: older versions could crash between two renames. Error: io_error.
caf::expected<std::optional<secret_file>>
read_secret_file(const std::string& path, file_repair repair = file_repair::allowed);

/// Replaces the file atomically and durably, with mode 600. It keeps no .bak, which would hold
/// replaced passwords. Error: io_error.
caf::expected<void> replace_secret_file(const std::string& path, const std::string& text);

/// Reads `files`, and discards all changes.
metadata_files without_changes(metadata_files files);

/// Files that are gone with the last copy of the functions.
metadata_files files_in_memory();

} // namespace cafmq
