#include "runtime/net/site_greeting.hpp"

#include <algorithm>
#include <array>
#include <sstream>

#include "messages/address_pattern.hpp"

namespace cafmq {

namespace {

constexpr std::array<std::string_view, 3> purposes{"follow", "client", "proxy"};

} // namespace

std::string site_greeting::text() const {
  std::string result{purposes.at(static_cast<std::size_t>(is_for))};
  if (is_for != purpose::follow)
    result += " " + client.host + " " + std::to_string(client.port) + " "
              + std::to_string(static_cast<int>(transport));
  return result + "\n";
}

std::optional<site_greeting> site_greeting::read(std::string_view line) {
  if (line.size() > bytes_max || !line.ends_with('\n')) return std::nullopt;
  std::istringstream words{std::string{line}};
  std::string word, host;
  words >> word;
  const auto* found = std::ranges::find(purposes, word);
  if (found == purposes.end()) return std::nullopt;
  site_greeting result{static_cast<purpose>(found - purposes.begin())};
  if (result.is_for != purpose::follow) {
    proxy_header header;
    int transport = -1;
    words >> host >> header.port >> transport;
    header.source = ip_address::parse(host);
    if (!header.source || transport < 0
        || transport > static_cast<int>(gateway::client_transport::certified))
      return std::nullopt;
    result.client = peer_behind({.is_own_machine = true}, header);
    result.transport = static_cast<gateway::client_transport>(transport);
  }
  return result.text() == line ? std::optional{result} : std::nullopt;
}

} // namespace cafmq
