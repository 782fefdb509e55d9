#pragma once

#include <caf/expected.hpp>

#include "runtime/backup/http_transport.hpp"

namespace cafmq::program {

/// Sends requests with libcurl, which signs them. The library is loaded by this call, so that no
/// other command pays for it or needs it. Call it before other threads start. Error: io_error.
caf::expected<backup::http_transport> make_curl_transport(const std::string& ca_bundle);

} // namespace cafmq::program
