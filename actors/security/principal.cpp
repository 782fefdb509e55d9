#include "actors/security/principal.hpp"

#include <array>
#include <string>
#include <utility>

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
  if (names_address(rules->trusted_sources, claimed.address)) {
    auto trusted = unrestricted();
    trusted.rules_ = std::move(rules);
    trusted.address_ = claimed.address;
    return trusted;
  }
  if (claimed.user.empty()) return anonymous();
  const auto user = rules->users.find(claimed.user);
  const bool is_known = user != rules->users.end();
  const bool is_trusted = is_known && names_address(user->second.trusted_sources, claimed.address);
  if (!is_trusted && (!is_known || !claimed.is_signed_with(user->second.secret)))
    return make_error(errc::no_permission, "authentication failed for access key "
                                             + std::string{claimed.user}
                                             + ": unknown key or wrong secret");
  if (!user->second.is_enabled)
    return make_error(errc::no_permission, "user " + user->first + " is disabled");
  principal result;
  result.level_ = is_trusted || user->second.is_super ? level::super
                  : rules->applies_policies           ? level::by_policies
                                                      : level::without_policies;
  result.user_ = &*user;
  result.rules_ = std::move(rules);
  result.address_ = claimed.address;
  return result;
}

principal principal::renewed(std::shared_ptr<const access_list> rules) const {
  if (!is_revocable() || rules == rules_) return *this;
  const auto has_same_secret = [&](std::string_view now) { return now == user_->second.secret; };
  auto result = authenticate(std::move(rules), {name(), address_, has_same_secret});
  return result ? std::move(*result) : principal{};
}

caf::error principal::check(const access_need& need) const {
  if (is_unrestricted()) return {};
  if (level_ == level::none) return anonymous();
  if (level_ == level::guest) {
    if ((need.any_of & (may_publish | may_subscribe | may_get | may_list)) != 0) return {};
    return untrusted_change();
  }
  if (may(user_->second, need, address_)) return {};
  return make_error(
    errc::no_permission,
    "user " + user_->first + " lacks the " + action_names(need.any_of) + " permission on "
      + need.resource
      + (need.needs_whole_name ? "; an internal topic needs a policy with its whole name" : ""));
}

caf::error untrusted_change() {
  return make_error(errc::no_permission,
                    "without users, only trusted peers may administer this cluster; connect from "
                    "one of node.trustedAddresses or with an operator certificate, or turn on "
                    "broker.aclEnable");
}

} // namespace cafmq::gateway
