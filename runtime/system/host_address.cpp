#include "runtime/system/host_address.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <filesystem>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <vector>

#include "messages/codec/reserved_address.hpp"

namespace cafmq {

namespace {

/// The best comes first.
enum class address_rank : std::uint8_t { public_ipv4, private_ipv4, ipv6, bridge, unusable };

struct interface_address {
  std::string text;
  address_rank rank = address_rank::unusable;
};

std::string numeric_host(const sockaddr& address) {
  char text[NI_MAXHOST] = "";
  const socklen_t size = address.sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  ::getnameinfo(&address, size, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
  return text;
}

/// RocketMQ: NetworkUtil.getLocalInetAddress.
address_rank rank_of(const ifaddrs& one) {
  if ((one.ifa_flags & IFF_LOOPBACK) != 0) return address_rank::unusable;
  const bool is_ipv6 = one.ifa_addr->sa_family == AF_INET6;
  if (is_ipv6
      && IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(one.ifa_addr)->sin6_addr))
    return address_rank::unusable;
  std::error_code unknown;
  if ((one.ifa_flags & IFF_POINTOPOINT) != 0
      || std::filesystem::exists(std::string{"/sys/class/net/"} + one.ifa_name + "/bridge",
                                 unknown))
    return address_rank::bridge;
  if (is_ipv6) return address_rank::ipv6;
  const auto number = ntohl(reinterpret_cast<const sockaddr_in*>(one.ifa_addr)->sin_addr.s_addr);
  const bool is_private =
    number >> 24 == 10 || number >> 20 == 0xAC1 || number >> 16 == 0xC0A8 || number >> 16 == 0xA9FE;
  return is_private ? address_rank::private_ipv4 : address_rank::public_ipv4;
}

std::vector<interface_address> interface_addresses() {
  std::vector<interface_address> result;
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return result;
  for (const auto* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_UP) == 0) continue;
    if (one->ifa_addr->sa_family == AF_INET)
      result.push_back({numeric_host(*one->ifa_addr), rank_of(*one)});
    else if (one->ifa_addr->sa_family == AF_INET6)
      result.push_back({"[" + numeric_host(*one->ifa_addr) + "]", rank_of(*one)});
  }
  ::freeifaddrs(all);
  return result;
}

std::string reserved_address_for(const std::string& host) {
  const in_addr address{htonl(reserved_address_of(host))};
  char text[INET_ADDRSTRLEN];
  return ::inet_ntop(AF_INET, &address, text, sizeof text);
}

} // namespace

std::string ipv4_of_host(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_family = AF_INET;
  addrinfo* found = nullptr;
  if (host.find(':') != std::string::npos
      || ::getaddrinfo(host.c_str(), nullptr, &wanted, &found) != 0)
    return reserved_address_for(host);
  auto result = numeric_host(*found->ai_addr);
  ::freeaddrinfo(found);
  return result;
}

bool is_host_of_id(const std::string& host, const std::string& address) {
  return host == address || reserved_address_for(host) == address || ipv4_of_host(host) == address;
}

std::string own_address() {
  const auto all = interface_addresses();
  const auto best = std::ranges::min_element(all, {}, &interface_address::rank);
  return best == all.end() || best->rank == address_rank::unusable ? "127.0.0.1" : best->text;
}

bool has_ipv6() {
  return std::ranges::any_of(interface_addresses(),
                             [](const auto& one) { return one.text.starts_with('['); });
}

} // namespace cafmq
