#pragma once

#include <caf/scheduled_actor.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>

#include "runtime/client/message_listener.hpp"

namespace cafmq {

class message_trace;

/// The requests in flight to an application's listener. It lives in the state of an actor, for
/// which it monitors the listener. Each call completes once.
class listener_calls {
public:
  using completion = std::function<void(const consume_outcome&)>;

  /// How often the owner calls `expire`.
  static constexpr std::chrono::milliseconds check_interval{250};

  struct options {
    any_listener listener;
    std::int32_t concurrency = 1;
    std::chrono::milliseconds timeout{0}; ///< 0: none
    std::weak_ptr<message_trace> trace{};
  };

  listener_calls(caf::scheduled_actor* self, options wanted);

  std::int32_t in_flight() const { return static_cast<std::int32_t>(open_.size()); }
  std::int32_t room() const { return options_.concurrency - in_flight(); }

  /// `then` gets `not_begun` if the messages have reached no living actor.
  /// Pre: there is one message, or several for a `batch_listener`.
  void call(std::span<const received_message> messages, completion then);
  /// Fails the calls that have exceeded the timeout. CAF's own timeouts would each stay in memory
  /// until they expire, also after a response.
  void expire();
  /// The listener has exited, so its promises will not be delivered.
  void abandon();

private:
  struct open_call {
    received_message first;
    completion then;
    std::chrono::milliseconds age{0};
  };

  void complete(std::uint64_t number, const consume_outcome& outcome);
  void fail(std::uint64_t number, const caf::error& why);

  caf::scheduled_actor* self_;
  options options_;
  std::map<std::uint64_t, open_call> open_;
  std::uint64_t last_ = 0;
};

} // namespace cafmq
