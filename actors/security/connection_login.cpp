#include "actors/security/connection_login.hpp"

#include <utility>

#include "messages/errors.hpp"
#include "messages/remoting/login.hpp"

namespace cafmq::gateway {

const std::string& connection_login::challenge() { return challenge_ = remoting::new_challenge(); }

caf::error connection_login::log_in(const access_list& rules, std::string_view user,
                                    std::string_view proof) {
  const auto asked = std::exchange(challenge_, {});
  const auto known = rules.users.find(user);
  if (known == rules.users.end() || !remoting::is_login_proof(proof, asked, known->second.secret))
    return make_error(errc::no_permission, "the login of access key " + std::string{user}
                                             + " failed: unknown key or wrong proof");
  user_ = user;
  secret_ = known->second.secret;
  return {};
}

credentials connection_login::complete(credentials claimed) const {
  if (!claimed.user.empty() || user_.empty()) return claimed;
  return {user_, claimed.address, [this](std::string_view secret) { return secret == secret_; }};
}

} // namespace cafmq::gateway
