#pragma once

#include <string>

#include "messages/message.hpp"

namespace cafmq::program {

/// The trace that this command was started in: the variables TRACEPARENT and TRACESTATE, which
/// tools for OpenTelemetry set. What the command sends belongs to it.
class trace_environment {
public:
  trace_environment();

  /// Unless the message has a trace of its own.
  void mark(message& one) const;

private:
  std::string parent_; ///< empty: there is no trace
  std::string state_;
};

} // namespace cafmq::program
