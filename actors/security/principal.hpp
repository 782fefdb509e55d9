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
  ip_address address;
  std::function<bool(std::string_view secret)> is_signed_with;
};

/// Who sent a request, with the permissions of that moment. The default has none.
class principal {
public:
  /// For brokers without users, trusted addresses, and steps of an operation that is authorized.
  static principal unrestricted() { return principal{level::super}; }
  /// An untrusted peer of a broker without users: it may send, consume and look, and change
  /// nothing.
  static principal guest() { return principal{level::guest}; }

  principal() = default;

  /// Error: no_permission. It does not reveal whether a user exists.
  static caf::expected<principal> authenticate(std::shared_ptr<const access_list> rules,
                                               const credentials& claimed);

  /// The same user under today's rules, for what is decided after its request. It has no
  /// permissions if it was deleted or disabled, or has another password.
  principal renewed(std::shared_ptr<const access_list> rules) const;

  /// Empty where no user is known.
  std::string_view name() const { return user_ == nullptr ? std::string_view{} : user_->first; }
  /// It may manage super users.
  bool is_super() const { return level_ == level::super; }
  /// No policy applies to it.
  bool is_unrestricted() const { return level_ >= level::without_policies; }
  bool is_authenticated() const { return level_ != level::none; }
  bool has_policies() const { return level_ == level::by_policies; }
  /// Whether a change of the users can take its permissions away.
  bool is_revocable() const { return rules_ != nullptr; }
  /// Whether another request was signed with this user's password. True without a user.
  bool has_signed(const std::function<bool(std::string_view)>& is_signed_with) const {
    return user_ == nullptr || is_signed_with(user_->second.secret);
  }

  /// Error: no_permission, with the user, the action and the resource.
  caf::error check(const access_need& need) const;

private:
  enum class level : std::uint8_t { none, guest, by_policies, without_policies, super };

  explicit principal(level rights) : level_(rights) {}

  std::shared_ptr<const access_list> rules_; ///< owns `user_`
  const decltype(access_list::users)::value_type* user_ = nullptr;
  ip_address address_;
  level level_ = level::none;
};

/// Why a guest may not change something.
caf::error untrusted_change();

} // namespace cafmq::gateway
