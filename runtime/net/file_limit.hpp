#pragma once

#include <cstdint>

namespace cafmq {

/// Lets this process open as many files and connections as the system permits it (the hard limit).
void raise_file_limit();

/// How many of this process's files may be connections of clients: a part stays free for the store,
/// which must be able to open its files when clients have taken all else.
std::int64_t file_number_max_for_clients();

/// How many remoting and gRPC connections fit below that number, beside the node's own files and
/// links.
std::size_t client_connections_by_files();

} // namespace cafmq
