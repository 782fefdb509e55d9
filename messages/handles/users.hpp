#pragma once

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

namespace gateway {
struct catch_up_users;
}

// clang-format off
/// Keeps the users of a broker.
using access_keeper_handle = typed_handle<
  struct access_answer(struct access_request), struct users_exchanged(struct exchange_users),
  struct signature_checked(struct check_signature), struct access_rules(struct get_access_rules),
  users_exchanged(gateway::catch_up_users)>;
// clang-format on

} // namespace cafmq
