#pragma once

#include "messages/ids.hpp"
#include "runtime/backup/http_transport.hpp"

namespace cafmq::backup {

/// The headers that sign a request with AWS Signature Version 4: host, x-amz-date and
/// authorization. libcurl before 8.10 sorts a header after those whose names begin with its name,
/// which breaks the two headers of SSE-KMS. Pre: the request's headers are `name: value` with names
/// in lower case, x-amz-content-sha256 among them.
std::vector<std::string> signature_headers(const http_request& request, const signing_key& key,
                                           wall_time_ms now);

} // namespace cafmq::backup
