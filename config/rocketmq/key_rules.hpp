#pragma once

#include <optional>
#include <string>

#include "config/rocketmq/apache_file.hpp"
#include "config/settings.hpp"

// The steps of `read_properties`. Each one translates the keys of one subject.

namespace cafmq::rocketmq {

/// The role that the user named, or that the keys or the name of the file show beyond doubt.
/// nullopt: a fault asks for it.
std::optional<role> role_of(apache_file& file);

/// Keys that have the same name here, and keys of ours written as `section.key`.
void take_same_named_keys(apache_file& file, const std::vector<std::string>& sections);

/// An IPv6 address gets brackets: as a host, and in a list of host:port.
std::string host_with_brackets(const std::string& host);
std::string address_list(const std::string& addresses);

/// `bindAddress`, or `usual`. Returns what was set.
std::string set_bind_address(apache_file& file, const std::string& section,
                             const std::string& usual);

/// Where a broker's data lies.
struct store_place {
  std::string root;
  bool is_ours = false; ///< CafMQ has run on it before
  store_setup setup{};
};
store_place translate_store(apache_file& file);
/// Apache's plug-in for tiered storage becomes a new, empty tier.
void translate_tier(apache_file& file, const store_place& store);

/// Name, addresses, role and replication. Adds what it had to derive to `store.setup`.
void translate_broker(apache_file& file, const std::string& own_address, store_place& store);

/// `is_embedded`: it runs in a name server.
void translate_controller(apache_file& file, bool is_embedded);

/// Users, TLS and trusted addresses. It comes last, and refuses the security keys that are left.
void translate_access(apache_file& file, role of);

/// What users without a setting for the other nodes would do to replication.
std::string peer_access_problem(const settings& values);

} // namespace cafmq::rocketmq
