#pragma once

#include <caf/actor_clock.hpp>

namespace cafmq {
class message_store;
}

namespace cafmq::writing {

struct commit_log_state;

/// One job of the commit log actor. It keeps its state private, and reaches the others by `log_`.
class writer_part {
public:
  explicit writer_part(commit_log_state& log) : log_(log) {}
  writer_part(const writer_part&) = delete;
  writer_part& operator=(const writer_part&) = delete;

protected:
  using time_point = caf::actor_clock::time_point;

  message_store& store() const;
  time_point now() const;

  commit_log_state& log_;
};

} // namespace cafmq::writing
