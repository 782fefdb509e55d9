#pragma once

#include <map>
#include <string>
#include <vector>

#include "messages/ids.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// What a client says of itself. An empty field is unknown.
struct client_software {
  std::string language{}; ///< as in RocketMQ's LanguageCode: "JAVA", "GO"
  std::string version{};

  bool operator==(const client_software&) const = default;
};
CAFMQ_WIRE(client_software)

/// Native clients, and proxies for their gRPC clients, repeat it to each broker. A remoting client
/// says the same in its heartbeats.
struct announce_client {
  client_id client;
  client_software software;
};
CAFMQ_WIRE(announce_client)

/// The console to a broker. Response: `client_software_list`.
struct get_client_software {
  std::vector<client_id> clients;
};
CAFMQ_WIRE(get_client_software)

struct client_software_list {
  std::map<client_id, client_software> known{};
};
CAFMQ_WIRE(client_software_list)

} // namespace cafmq
