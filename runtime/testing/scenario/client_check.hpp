#pragma once

#include <vector>

#include "config/config_fault.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// The keys of a client that do not go together, or do not fit its topic.
std::vector<config_fault> check_client_keys(const story& of, const client_role& client);
std::vector<config_fault> check_client_keys(const story& of, const application_role& application);

} // namespace cafmq::scenario
