#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "messages/access.hpp"
#include "messages/capabilities.hpp"
#include "messages/ids.hpp"

// A broker reads the language and version of a remoting client from its heartbeats. Native clients,
// and proxies for their gRPC clients, announce theirs repeatedly. The console asks for both.

namespace cafmq {

/// Codes of an `access_request`, beside `tunnel_probe_code` and `share_rules_code`. Remoting
/// clients cannot send them, and earlier releases refuse them.
inline constexpr std::int32_t announce_client_code = 30'112;
inline constexpr std::int32_t query_software_code = 30'113;

/// What a client says of itself. An empty field is unknown.
struct client_software {
  std::string language{}; ///< as in RocketMQ's LanguageCode: "JAVA", "GO"
  std::string version{};

  bool operator==(const client_software&) const = default;
};

/// Both texts come from a client, so they are shortened, and reduced to printable ASCII.
client_software stated_software(std::string_view language, std::string_view version);
/// Of the C++ client of this build.
client_software own_software();

/// Whether a broker is of release 1.3 or later.
inline bool takes_announcements(capability_set broker) {
  return broker.has(capability::replica_probes);
}

access_request announcement_of(const client_id& client, const client_software& software);
/// Nothing, if it names no valid client id.
std::optional<std::pair<client_id, client_software>> announced_in(const access_request& request);

/// The clients are the names of its fields.
access_request software_query(const std::vector<client_id>& clients);
/// One entry for each field of the query, in their order.
access_answer software_response(const std::vector<client_software>& found);
/// The clients that the broker knows; none after a refusal.
std::map<client_id, client_software> software_in(const access_request& query,
                                                 const access_answer& response);

} // namespace cafmq
