#pragma once

#include <caf/expected.hpp>

#include "runtime/backup/http_transport.hpp"

namespace cafmq::backup {

/// Sends requests with libcurl, which signs them. The library is loaded by this call, so that no
/// other command pays for it or needs it. Requests fail within a second after `is_cancelled` has
/// become true. Error: io_error.
caf::expected<http_transport> make_curl_transport(const std::string& ca_bundle,
                                                  std::function<bool()> is_cancelled = {});

} // namespace cafmq::backup
