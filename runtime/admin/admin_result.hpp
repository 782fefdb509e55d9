#pragma once

#include <utility>

#include "runtime/admin/cluster_questions.hpp"
#include "runtime/client/outbox.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq {

/// What `operation` returns, or why it was refused.
template <class Operation>
auto result_of(Operation operation) -> result<decltype(operation())> {
  if (client_scope::is_in(client_scope::kind::selector))
    return failure{errc::invalid_parameter, "admin functions cannot be called in a queue selector; "
                                            "call them beforehand, or in another thread"};
  visit here;
  try {
    return operation();
  } catch (refused& end) {
    return std::move(end.why);
  }
}

} // namespace cafmq
