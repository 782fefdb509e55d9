#include "actors/security/principal.hpp"

#include <array>
#include <string>
#include <utility>

#include "messages/address_pattern.hpp"
#include "messages/errors.hpp"

namespace cafmq::gateway {

namespace {

/// "SUB or GET".
std::string action_names(std::uint8_t actions) {
  constexpr std::array by_bit{"PUB", "SUB", "CREATE", "UPDATE", "DELETE", "GET", "LIST"};
  std::string result;
  for (std::size_t bit = 0; bit < by_bit.size(); ++bit)
    if ((actions >> bit & 1) != 0) result.append(result.empty() ? "" : " or ").append(by_bit[bit]);
  return result;
}

caf::error anonymous() {
  return make_error(errc::no_permission,
                    "the request names no user; give the client an access key and its secret");
}

} // namespace

caf::expected<principal> principal::authenticate(std::shared_ptr<const access_list> rules,
                                                 const credentials& claimed) {
  if (names_address(rules->trusted_sources, claimed.address)) return unrestricted();
  if (claimed.user.empty()) return anonymous();
  const auto user = rules->users.find(claimed.user);
  const auto is_known = user != rules->users.end() && user->second.is_enabled;
  if (is_known && names_address(user->second.trusted_sources, claimed.address))
    return unrestricted();
  if (!is_known || !claimed.is_signed_with(user->second.secret))
    return make_error(errc::no_permission, "authentication failed for access key "
                                             + std::string{claimed.user}
                                             + ": unknown key or wrong secret");
  principal result;
  result.user_ = &*user;
  result.rules_ = std::move(rules);
  result.address_ = claimed.address;
  return result;
}

caf::error principal::check(const access_need& need) const {
  if (is_unrestricted_) return {};
  if (user_ == nullptr) return anonymous();
  if (may(user_->second, need, address_)) return {};
  return make_error(errc::no_permission, "user " + user_->first + " lacks the "
                                           + action_names(need.any_of) + " permission on "
                                           + need.resource);
}

} // namespace cafmq::gateway
