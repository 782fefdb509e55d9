#pragma once

#include <string>
#include <vector>

#include "messages/access.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

/// A request needs one of these actions on a resource, "Topic:orders".
struct access_need {
  std::string resource;
  std::uint8_t any_of = 0;

  bool operator==(const access_need&) const = default;
};

/// Whether the user may do that from there. An entry that names the resource more closely counts
/// before others, and a refusal before a permission.
bool may(const access_user& user, const access_need& need, std::uint32_t client_address);

} // namespace cafmq::gateway
