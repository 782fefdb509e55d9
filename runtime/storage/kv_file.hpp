#pragma once

#include <caf/expected.hpp>
#include <string>

#include "actors/name_server/kv_table.hpp"
#include "config/node_config.hpp"
#include "runtime/storage/metadata_directory.hpp"

namespace cafmq {

/// Where the name server of this node keeps its key-value configuration; empty: in memory.
std::string kv_path_of(const node_config& config);

/// Where it keeps the role of its site: beside that file, or in the store of its controller.
std::string site_path_of(const node_config& config);

/// Reads the file, or its .bak where it is missing. Nothing is created before the first change.
/// Errors: io_error, store_corrupt.
caf::expected<kv_storage> open_kv_file(const std::string& path,
                                       file_repair repair = file_repair::allowed);

} // namespace cafmq
