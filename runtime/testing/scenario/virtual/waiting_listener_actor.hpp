#pragma once

#include <caf/fwd.hpp>
#include <deque>
#include <functional>
#include <memory>

#include "messages/client_consuming.hpp"

namespace cafmq::scenario {

/// A batch that waits for a function outside of all actors.
struct waiting_batch {
  consume_batch batch;
  std::function<void(consume_result)> answer;
};

/// What a consumer's listener has got, and nobody has consumed yet.
struct batch_line {
  std::deque<waiting_batch> batches{};
  bool is_open = true; ///< else nothing is added
};

/// A listener that puts everything into the line, and passes the answers on.
listener_handle spawn_waiting_listener(caf::actor_system& system, std::shared_ptr<batch_line> line);

} // namespace cafmq::scenario
