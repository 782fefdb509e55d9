#pragma once

#include <memory>

#include "actors/support/log.hpp"

namespace cafmq::log {

/// While one lives, what its thread logs goes to `target` and not to the sink of the process. So
/// each client of a program has a log of its own. Null: nothing changes.
class redirection {
public:
  explicit redirection(std::shared_ptr<const sink> target);
  ~redirection();
  redirection(const redirection&) = delete;
  redirection& operator=(const redirection&) = delete;

private:
  std::shared_ptr<const sink> outer_;
};

} // namespace cafmq::log
