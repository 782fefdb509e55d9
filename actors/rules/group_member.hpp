#pragma once

#include <cstdint>

#include "messages/ids.hpp"

namespace cafmq {

/// A client during its stay in a group. One that comes back under its name, in another process, is
/// another member.
struct group_member {
  client_id client;          ///< empty: nobody, or a tool
  std::uint64_t process = 0; ///< a ticket for who sends; 0: unknown

  auto operator<=>(const group_member&) const = default;
};

} // namespace cafmq
