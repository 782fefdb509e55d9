#pragma once

#include <string_view>
#include <utility>

#include "messages/producing.hpp"

// Batches without messages. They take the same way as sends, so they wait where those would.

namespace cafmq {

/// Makes a remoting send a `master_probe`.
inline constexpr std::string_view probe_field = "probe";

/// A producer that gets no response cannot tell a frozen master from a slow connection. So it asks
/// another broker (decision 0011). The receipt has one entry, with only the name, for each broker
/// of the topic whose master responds to the name server.
inline send_batch master_probe(topic_name topic) {
  send_batch probe;
  probe.topic = std::move(topic);
  probe.count = 0;
  probe.repeated = true;
  probe.probe = probe_kind::masters;
  return probe;
}

inline bool is_master_probe(const send_batch& batch) { return batch.probe == probe_kind::masters; }

/// A master responds to it with an empty receipt.
inline send_batch master_ping() {
  auto ping = master_probe({});
  ping.probe = probe_kind::ping;
  return ping;
}

} // namespace cafmq
