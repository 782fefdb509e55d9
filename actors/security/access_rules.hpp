#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "messages/access.hpp"
#include "messages/address_pattern.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

/// A request needs one of these actions on a resource, "Topic:orders".
struct access_need {
  std::string resource;
  std::uint8_t any_of = 0;
  bool needs_whole_name = false; ///< no entry with a wildcard grants it

  bool operator==(const access_need&) const = default;
};

/// As a need: no topic may be denied.
inline constexpr std::string_view all_topics = "Topic:*";

/// Whether the user may do that from there. Of the entries that mention one of the actions, those
/// that name the resource most closely decide (RocketMQ: AclAuthorizationHandler.java). Among them,
/// a denied action stays denied.
bool may(const access_user& user, const access_need& need, const ip_address& client);

} // namespace cafmq::gateway
