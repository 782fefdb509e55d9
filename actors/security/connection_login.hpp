#pragma once

#include <caf/error.hpp>
#include <string>
#include <string_view>

#include "actors/security/principal.hpp"

namespace cafmq::gateway {

/// The user who has logged in on a connection (messages/remoting/login.hpp). It stands in for
/// signatures and grants nothing: each request is authenticated with the users of its moment.
class connection_login {
public:
  /// Replaces the last one.
  const std::string& challenge();
  /// Uses up the challenge. Error: no_permission.
  caf::error log_in(const access_list& rules, std::string_view user, std::string_view proof);
  /// The credentials of the login, if the request has none. They point into this object.
  credentials complete(credentials claimed) const;

private:
  std::string challenge_;
  std::string user_;
  std::string secret_;
};

} // namespace cafmq::gateway
