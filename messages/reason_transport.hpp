#pragma once

#include <caf/fwd.hpp>
#include <optional>
#include <span>
#include <string>

#include "messages/errors.hpp"

// Released peers show an error's sentence only if its context is exactly one string. They ignore
// bytes behind the content of a BASP payload, so that is where a response has the reason:
//
//   BASP header | no stages | "@<>+@error" | code | category | "@<>+@str" | sentence | 0 | reason
//
// An error that is part of another message gets no such trailer.

namespace cafmq {

/// `reason` may be `none`, or that of a later release.
caf::error error_with_reason(errc code, error_reason reason, std::string sentence);
/// For an error of a peer that sends no reasons, not even `none`.
caf::error error_of_released_peer(errc code, std::string sentence);
/// Empty, if `x` has no sentence or comes from such a peer.
std::optional<error_reason> carried_reason(const caf::error& x);

bool has_reason_trailer(std::span<const char> payload);
/// CAF's reader of errors cannot be replaced, so this gives the payload the type name of
/// `register_reason_reader` before CAF reads it. Pre: `has_reason_trailer`.
void select_reason_reader(std::span<char> payload);
void register_reason_reader(caf::actor_system_config& config);

} // namespace cafmq
