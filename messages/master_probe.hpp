#pragma once

#include <string_view>
#include <utility>

#include "messages/producing.hpp"

// A producer that gets no response cannot tell a frozen master from a slow connection. So it asks
// another broker, with a batch without messages (decision 0011). The receipt has one entry, with
// only the name, for each broker of the topic whose master responds to the name server.

namespace cafmq {

/// Makes a remoting send such a probe.
inline constexpr std::string_view probe_field = "probe";

inline send_batch master_probe(topic_name topic) {
  send_batch probe;
  probe.topic = std::move(topic);
  probe.count = 0;
  probe.repeated = true;
  return probe;
}

/// With `only_finds`, it is a proxy's ping, and any receipt is the response.
inline bool is_master_probe(const send_batch& batch) { return batch.count == 0 && batch.repeated; }

} // namespace cafmq
