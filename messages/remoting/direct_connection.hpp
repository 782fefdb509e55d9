#pragma once

#include <string_view>

namespace cafmq::remoting {

/// A connection that begins with exactly these bytes is served by the node that it has dialed, also
/// in the standby site, and stays open when the sites change roles. It gains no permission. To
/// other servers this is a one-way `native_request` of an unknown type.
inline constexpr std::string_view direct_connection_frame{
  "\0\0\0\x4B\0\0\0\x47"
  R"({"code":30001,"flag":2,"opaque":0,"extFields":{"type":"cafmq::direct"}})",
  4 + 0x4B};
static_assert(direct_connection_frame.ends_with("}}"));

} // namespace cafmq::remoting
