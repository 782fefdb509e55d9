#include "runtime/cli/trace_environment.hpp"

#include <cstdlib>

#include "messages/trace_context.hpp"

namespace cafmq::program {

trace_environment::trace_environment() {
  const char* parent = std::getenv("TRACEPARENT");
  const char* state = std::getenv("TRACESTATE");
  if (parent == nullptr || trace_id_of(parent).empty()) return;
  parent_ = parent;
  if (state != nullptr) state_ = state;
}

void trace_environment::mark(message& one) const {
  if (parent_.empty() || !one.get(property::traceparent).empty()) return;
  one.set(property::traceparent, parent_);
  if (!state_.empty()) one.set(property::tracestate, state_);
}

} // namespace cafmq::program
