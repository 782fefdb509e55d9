#pragma once

#include <chrono>
#include <cstdint>
#include <map>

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
  /// Fails the requests that have exceeded `consume_timeout`. CAF's own timeouts would each stay in
  /// memory until they expire, also after a response.
  void expire();
  std::chrono::steady_clock::time_point next_deadline() const;

private:
  struct request {
    delivery_id delivery;
    batch_part part;
    std::chrono::steady_clock::time_point began;
  };

  void feed_actor();
  std::chrono::nanoseconds elapsed(const request& one) const;
  void succeed(std::uint64_t number, const consume_result& result);
  void fail(std::uint64_t number, const caf::error& why);

  consumer_state* consumer_ = nullptr;
  work_line line_; ///< for an actor
  std::int32_t concurrency_ = 1;
  std::map<std::uint64_t, request> in_flight_;
  std::uint64_t last_ = 0;
};

} // namespace cafmq::consuming
