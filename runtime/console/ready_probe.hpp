#pragma once

#include <string>

#include "config/console_config.hpp"

namespace cafmq::web {

/// Requests a health probe's `path` as a load balancer does, without verifying the certificate.
/// Returns why it fails; empty: it succeeds.
std::string probe_console(const std::string& host, const console_config& console,
                          const std::string& path);

} // namespace cafmq::web
