#pragma once

#include <string>
#include <string_view>

#include "messages/remoting/command.hpp"

namespace cafmq::remoting {

// Clients sign their requests (RocketMQ: AclClientRPCHook.java): the values of all fields, in the
// order of their names, and the body.

inline constexpr std::string_view access_key_field = "AccessKey";
inline constexpr std::string_view signature_field = "Signature";

/// The raw digest of `text` followed by `more`; empty if OpenSSL fails.
std::string hmac_sha1(std::string_view secret, std::string_view text, std::string_view more = {});

/// The signature of a request with these fields.
std::string signature_of(const command_fields& fields, std::string_view body,
                         std::string_view secret);

/// Whether the request is signed with this secret. Some clients leave a field out: those that ask
/// by unique key, and those that send a token.
bool is_signed_with(const command& request, std::string_view secret);

} // namespace cafmq::remoting
