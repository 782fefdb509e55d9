#pragma once

#include <caf/actor_system.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "actors/security/access_admin.hpp"
#include "actors/security/principal.hpp"
#include "messages/errors.hpp"
#include "messages/handles.hpp"

namespace cafmq::gateway {

/// Who may do what now. Sessions look here at each request, in any thread.
class access_desk {
public:
  std::shared_ptr<const access_list> rules() const {
    std::lock_guard lock{mutex_};
    return rules_;
  }
  void set(access_list rules) {
    auto fresh = std::make_shared<const access_list>(std::move(rules));
    std::lock_guard lock{mutex_};
    rules_ = std::move(fresh);
  }

private:
  mutable std::mutex mutex_;
  std::shared_ptr<const access_list> rules_ = std::make_shared<const access_list>();
};

/// Where the users are kept. Blocking.
struct access_files {
  /// The text of plain_acl.yml; nothing where there is none.
  std::function<std::optional<std::string>()> read_plain_acl;
  /// Those that tools have made, likewise. When `save` returns they are on disk.
  std::function<caf::expected<std::optional<std::string>>()> load;
  std::function<caf::expected<void>(const std::string& text)> save;
};

struct access_keeper {
  access_keeper_handle handle;
  std::shared_ptr<const access_desk> desk;
};

/// The principal of a request. `decode` returns its credentials; a broker without users needs none.
template <class Decode>
caf::expected<principal> authenticate(const std::optional<access_keeper>& users, Decode decode) {
  if (!users) return principal::unrestricted();
  return principal::authenticate(users->desk->rules(), decode());
}

/// Starts the actor that keeps the users of a broker. It reads plain_acl.yml again when that has
/// changed. `first_user` ("name:secret") may do everything, until tools have made another user.
/// Error: invalid_parameter, when a file cannot be read at the start: nobody would know who may
/// come.
caf::expected<access_keeper> spawn_access_keeper(caf::actor_system& system, access_files files,
                                                 const std::string& first_user);

} // namespace cafmq::gateway
