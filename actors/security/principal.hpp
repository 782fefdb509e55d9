#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "actors/security/access_rules.hpp"

namespace cafmq::gateway {

/// What a protocol adapter decodes about the sender of a request.
struct credentials {
  std::string_view user;
  std::uint32_t address = 0; ///< IPv4, host order
  std::function<bool(std::string_view secret)> is_signed_with;
};

/// Who sent a request, with the permissions of that moment. The default has none.
class principal {
public:
  /// For brokers without users, trusted addresses, and steps of an operation that is authorized.
  static principal unrestricted() {
    principal result;
    result.is_unrestricted_ = true;
    return result;
  }

  /// Error: no_permission. It does not reveal whether a user exists.
  static caf::expected<principal> authenticate(std::shared_ptr<const access_list> rules,
                                               const credentials& claimed);

  bool is_unrestricted() const { return is_unrestricted_; }
  bool is_authenticated() const { return is_unrestricted_ || user_ != nullptr; }

  /// Error: no_permission, with the user, the action and the resource.
  caf::error check(const access_need& need) const;

private:
  std::shared_ptr<const access_list> rules_; ///< owns `user_`
  const decltype(access_list::users)::value_type* user_ = nullptr;
  std::uint32_t address_ = 0;
  bool is_unrestricted_ = false;
};

} // namespace cafmq::gateway
