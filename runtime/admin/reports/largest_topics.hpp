#pragma once

#include <string>

#include "runtime/client/client.hpp"

namespace cafmq {

/// A sentence that names the largest topics and their sizes; empty if none has messages. It samples
/// the topics for about ten seconds at most, those with the most messages first.
std::string largest_topics_text(const client& link);

} // namespace cafmq
