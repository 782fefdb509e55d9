#pragma once

#include <caf/scoped_actor.hpp>
#include <chrono>

#include "actors/support/request_actor.hpp"
#include "runtime/client/client_core.hpp"

namespace cafmq {

/// How a thread of the application calls an actor of its client.
template <class Handle, class Request, class Reply = reply_to<Handle, Request>>
result<Reply> request_and_wait(client_core& core, const Handle& actor,
                               std::chrono::milliseconds limit, const Request& request) {
  if (core.has_forked()) return failure_of(fork_error());
  result<Reply> response = failure{};
  const visit here;
  const caf::scoped_actor self{core.system()};
  self->request(actor, limit, request)
    .receive([&](const Reply& reply) { response = reply; },
             [&](const caf::error& why) { response = failure_of(why); });
  return response;
}

template <class T>
result<done> as_done(const result<T>& response) {
  if (response) return done{};
  return response.error();
}

} // namespace cafmq
