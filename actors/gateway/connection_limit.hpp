#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace cafmq::gateway {

/// Chooses the connection to close when there are too many. Refusing each new one instead would let
/// a stranger lock the users out.
class connection_limit {
public:
  using connection_id = std::uint64_t; ///< a newer connection has a higher one

  explicit connection_limit(std::size_t count_max) : count_max_(count_max) {}

  std::size_t count_max() const { return count_max_; }

  /// Beyond the limit it removes and returns the oldest unauthenticated connection of the host that
  /// has the most of them. That is the new one if all others are authenticated.
  std::optional<connection_id> add(connection_id id, const std::string& host);
  // These ignore an unknown id.
  /// Protects it, unless `user` has three quarters of the places that other users leave. Then it
  /// is treated as unauthenticated. There is no such limit without a user.
  void mark_authenticated(connection_id id, const std::string& user = {});
  void remove(connection_id id);

private:
  void set_anonymous(connection_id id, bool is_anonymous);

  std::size_t count_max_;
  std::map<connection_id, std::string> hosts_;
  std::map<connection_id, std::string> users_; ///< of the protected connections
  std::map<std::string, std::size_t> counts_;  ///< of `users_`, by user
  std::map<std::string, std::set<connection_id>> anonymous_;
  /// For each of `anonymous_`: its negated size and its oldest connection.
  std::set<std::pair<std::ptrdiff_t, connection_id>> victims_;
};

} // namespace cafmq::gateway
