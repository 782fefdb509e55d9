#pragma once

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/result.hpp>

#include "messages/errors.hpp"

namespace cafmq::test {

/// For stand-ins: what no test asks of them.
template <class Reply, class Request>
auto refuse() {
  return [](const Request&) -> caf::result<Reply> {
    return make_error(errc::no_permission, "a stand-in does not answer this");
  };
}

template <class Notice>
auto ignore() {
  return [](const Notice&) {};
}

/// Starts a stand-in that handles only some requests of `Handle`.
template <class Handle, class... Arguments>
Handle spawn_partial(caf::actor_system& system, Arguments... arguments) {
  return caf::actor_cast<Handle>(system.spawn(std::move(arguments)...));
}

} // namespace cafmq::test
