#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "actors/security/principal.hpp"
#include "actors/security/shared_rules.hpp"
#include "runtime/admin/admin.hpp"

namespace cafmq::web {

/// By name; only those that have users.
using rules_by_cluster = std::map<std::string, gateway::shared_rules>;

/// Fetches the brokers' users over the native protocol. Thread-safe.
class cluster_users {
public:
  /// As they are after the call has begun, so a replaced password never counts. Error: a cluster
  /// has no broker that responds.
  caf::expected<rules_by_cluster> current(admin& cluster);

private:
  caf::error fetch(admin& cluster);

  std::mutex mutex_;
  std::chrono::steady_clock::time_point fetch_began_{};
  caf::error problem_;
  rules_by_cluster rules_;
  std::map<std::string, std::string> sources_; ///< the address that has responded last, by cluster
};

/// A user of the brokers at the console. The pages show all clusters of the name servers, so each
/// cluster that has users must accept it.
class cluster_login {
public:
  /// Nothing: unknown or disabled, or a wrong password. No address replaces the password.
  static std::optional<cluster_login> make(const rules_by_cluster& clusters,
                                           const std::string& name, const std::string& password,
                                           const ip_address& from);

  /// `page` is a path behind /api/. Error: no_permission.
  caf::error check_page(std::string_view page) const;
  bool may_read(const received_message& message) const;
  /// Whether it may change settings, brokers and users.
  bool may_administer() const;
  /// Why it can make no change here; empty: the brokers decide about each.
  const std::string& obstacle_to_changes() const { return obstacle_; }
  /// For its changes, from the console's own settings. Those serve a super user as they are, if
  /// the nodes trust them.
  client_config client_for_changes(client_config console, bool is_trusted = true) const;

private:
  std::map<std::string, gateway::principal> principals_; ///< by cluster
  std::string name_, password_, obstacle_;
};

} // namespace cafmq::web
