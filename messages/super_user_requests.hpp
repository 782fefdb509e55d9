#pragma once

#include <string_view>

#include "messages/request_table.hpp"

namespace cafmq {

/// Whether the permission of its row is `super_user()`.
template <class Request>
inline constexpr bool needs_super_user = false;

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names
#define CAFMQ_NEEDS_SUPER_USER(name, reply, to, needed, how, from, permission)                     \
  template <>                                                                                      \
  inline constexpr bool needs_super_user<name> = std::string_view{#permission} == "super_user()";
CAFMQ_REQUESTS(CAFMQ_NEEDS_SUPER_USER)
#undef CAFMQ_NEEDS_SUPER_USER
// NOLINTEND(bugprone-macro-parentheses)

} // namespace cafmq
