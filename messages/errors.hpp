#pragma once

#include <caf/atom.hpp>
#include <caf/error.hpp>
#include <caf/make_message.hpp>
#include <cstdint>
#include <string>

#include "messages/errc.hpp"

namespace cafmq {

inline constexpr caf::atom_value error_category = caf::atom("cafmq");

inline caf::error make_error(errc code) {
  return {static_cast<std::uint8_t>(code), error_category};
}

/// An error with its context: what, where and what to do, in one sentence.
caf::error make_error(errc code, std::string context);

/// A refusal by a rate quota. Its code is system_busy, which every protocol has a throttling code
/// for. Its sentence tells it from other causes, because only that passes all protocols unchanged.
caf::error make_quota_error(const std::string& context);
bool is_quota_error(const caf::error& x);

/// service_not_available, for a send whose queue must be chosen again from a current route.
caf::error make_layout_error(const std::string& context);
bool is_layout_error(const caf::error& x);

/// not_supported, for a request that the server's release does not have.
caf::error outdated_server_error();

/// Our code inside `x`; `none` for success, `request_timeout` and `system_error` for CAF's own
/// errors.
errc code_of(const caf::error& x);

/// `x` as one sentence for people: the context where there is one, else the description of the
/// code.
std::string sentence(const caf::error& x);

} // namespace cafmq
