#pragma once

#include <string>

#include "config/client_config.hpp"

namespace cafmq {

/// The section `client` of a configuration file.
struct client_settings {
  client_config client{};
  producer_config producer{};
  consumer_config consumer{};
};

/// Throws std::invalid_argument if the file cannot be read, or with a line for each mistake in it.
client_settings read_client_settings(const std::string& file);
/// Reads the file that the variable CAFMQ_CONFIG names. Without the variable, returns the defaults.
client_settings read_client_settings();

} // namespace cafmq
