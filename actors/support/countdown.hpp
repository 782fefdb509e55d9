#pragma once

#include <caf/error.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace cafmq {

/// Waits for parallel requests of one actor. Copies share their count.
class countdown {
public:
  /// Calls `done` once, with the first error if any, after `count` calls of `finish`.
  countdown(std::size_t count, std::function<void(const caf::error&)> done)
      : state_(std::make_shared<state>(state{count + 1, std::move(done), {}})) {
    finish();
  }

  void finish(const caf::error& why = {}) const {
    if (!state_->first_error) state_->first_error = why;
    if (--state_->open == 0) state_->done(state_->first_error);
  }

  /// As the callback of a request.
  void operator()(const caf::error& why) const { finish(why); }

private:
  struct state {
    std::size_t open;
    std::function<void(const caf::error&)> done;
    caf::error first_error;
  };
  std::shared_ptr<state> state_;
};

} // namespace cafmq
