#pragma once

#include <cstdint>

#include "actors/client/consumer/batch_sizing.hpp"
#include "actors/client/consumer/shared_batch.hpp"

namespace cafmq::consuming {

struct consumer_state;

/// Where a consumer's deliveries go: to the threads of a program, which share them out among
/// themselves, or to an actor, which gets a part when it is free.
class listener_desk {
public:
  void open(consumer_state& consumer);
  void deliver(consume_batch batch);
  /// Tells the machine what no listener has begun.
  void recall(const message_queue& queue);

private:
  void feed_actor();

  consumer_state* consumer_ = nullptr;
  work_line line_;           ///< for an actor
  std::int32_t at_work_ = 0; ///< parts that it has
  batch_sizing sizing_;
};

} // namespace cafmq::consuming
