#pragma once

#include <string_view>

#include "messages/request_table.hpp"

// With the permission `super_user()`, a super user may send a request as an operator may, even if
// it is otherwise for nodes. The audit log then names the user.

namespace cafmq {

template <class Request>
inline constexpr bool needs_super_user = false;

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#define CAFMQ_NEEDS_SUPER_USER(name, reply, to, needed, how, from, permission)                     \
  template <>                                                                                      \
  inline constexpr bool needs_super_user<name> = std::string_view{#permission} == "super_user()";
CAFMQ_REQUESTS(CAFMQ_NEEDS_SUPER_USER)
#undef CAFMQ_NEEDS_SUPER_USER
// NOLINTEND(bugprone-macro-parentheses)

template <class Request>
inline constexpr auto senders_of =
  needs_super_user<Request> ? request_senders::users : request_traits<Request>::senders;

} // namespace cafmq
