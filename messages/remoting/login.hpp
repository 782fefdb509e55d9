#pragma once

#include <string>
#include <string_view>

// On a verified TLS connection to a broker, CafMQ's client proves its secret once. It asks for a
// challenge, and answers with `login_proof`. From then on its requests on this connection need no
// signature, and its batches may be records. Both steps are native requests, which other servers
// refuse: the client then goes on signing.

namespace cafmq::remoting {

/// The body of the response is the challenge, which is good for one attempt on this connection.
inline constexpr std::string_view challenge_type = "get_challenge";
/// The body is the proof.
inline constexpr std::string_view login_type = "log_in";

/// In a batch: the body is a run of drafts (messages/codec/record.hpp). The response has only the
/// id of the first message. Its body has the start of each other record, in bytes from the first,
/// as big-endian numbers of 32 bits.
inline constexpr std::string_view records_field = "records";

/// Empty if OpenSSL has no random bytes.
std::string new_challenge();

/// Its key differs from that of signatures, so no signed request can stand for it.
std::string login_proof(std::string_view challenge, std::string_view secret);
bool is_login_proof(std::string_view proof, std::string_view challenge, std::string_view secret);

} // namespace cafmq::remoting
