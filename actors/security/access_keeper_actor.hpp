#pragma once

#include <caf/actor_system.hpp>
#include <memory>
#include <optional>

#include "actors/security/access_admin.hpp"
#include "actors/security/principal.hpp"
#include "actors/security/user_exchange_actor.hpp"
#include "actors/security/user_store.hpp"
#include "actors/support/ports.hpp"
#include "messages/errors.hpp"
#include "messages/handles/users.hpp"

namespace cafmq::gateway {

struct access_keeper {
  access_keeper_handle handle;
  std::shared_ptr<const access_desk> desk;
};

/// The principal of a request. `decode` returns its credentials. A broker without users needs none,
/// and lets only trusted peers administer it.
template <class Decode>
caf::expected<principal> authenticate(const std::optional<access_keeper>& users, bool is_trusted,
                                      Decode decode) {
  if (!users) return is_trusted ? principal::unrestricted() : principal::guest();
  return principal::authenticate(users->desk->rules(), decode());
}

struct access_keeper_parts {
  user_sources users;
  cluster_position position;
  wall_clock clock;
  placement where = placement::own_thread;
};

/// Starts the actor that owns the `user_store` of a broker and replicates it. It reports a change
/// as done when the other brokers of the cluster have it on disk. Errors: those of
/// `user_store::open`.
caf::expected<access_keeper> spawn_access_keeper(caf::actor_system& system,
                                                 access_keeper_parts parts);

} // namespace cafmq::gateway
