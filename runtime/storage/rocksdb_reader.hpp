#pragma once

#include <caf/expected.hpp>
#include <map>
#include <string>

namespace cafmq {

/// Whether `directory` holds a RocksDB database.
bool is_rocksdb(const std::string& directory);

/// All entries of the default column family of a small database. Writes nothing. The RocksDB
/// library is loaded only here, since nothing but a migration needs it. Error: io_error.
caf::expected<std::map<std::string, std::string>> read_rocksdb(const std::string& directory);

} // namespace cafmq
