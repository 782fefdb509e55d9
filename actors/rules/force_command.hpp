#pragma once

#include <string>

namespace cafmq {

/// The command with which an operator decides for a replica. One that has no role yet is not
/// registered, and needs its address.
inline std::string force_command(const std::string& broker, const std::string& member,
                                 const std::string& address = {}) {
  return "cafmq cluster promote " + broker + " " + member + " --force"
         + (address.empty() ? "" : " --at " + address);
}

} // namespace cafmq
