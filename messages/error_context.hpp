#pragma once

#include <string>

#include "messages/errors.hpp"
#include "messages/wire.hpp"

namespace cafmq {

/// The context of a `caf::error` of our category.
struct error_context {
  std::string text;
  error_reason reason = error_reason::none;
};
CAFMQ_WIRE(error_context)

} // namespace cafmq
