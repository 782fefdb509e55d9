#pragma once

#include <caf/actor.hpp>
#include <caf/expected.hpp>
#include <caf/message.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>

#include "actors/support/ports.hpp"
#include "config/client_config.hpp"
#include "messages/client.hpp"
#include "messages/connector.hpp"

namespace cafmq {

class client_core;

/// Requests whose timeouts run at the same time.
class request_batch {
public:
  virtual ~request_batch() = default;

  /// Returns the request's number in this batch.
  virtual std::size_t send(const caf::actor& to, const caf::message& request,
                           std::chrono::milliseconds limit) = 0;
  /// Waits for the response, or for request_timeout. Call it once for each number.
  virtual caf::expected<caf::message> receive(std::size_t number) = 0;
  /// Whether `receive` would return at once. Pre: the batch has one request.
  virtual bool has_response() = 0;
};

/// All that an admin procedure uses of the outside world. A command's port blocks its thread. The
/// simulator's port suspends the procedure, and resumes it in virtual time (decision 0052).
class admin_port {
public:
  using time_point = std::chrono::steady_clock::time_point;

  virtual ~admin_port() = default;

  virtual const client_config& config() const = 0;
  virtual client_handle routes() const = 0;
  virtual connector_handle connector() const = 0;
  virtual std::unique_ptr<request_batch> open_batch() = 0;

  virtual time_point now() const = 0;
  virtual wall_time_ms wall_now() const = 0;
  virtual void sleep_for(std::chrono::milliseconds duration) = 0;
  /// Calls `work` with each of 0..`count`-1, so that their waits overlap. When all have ended, it
  /// rethrows the first exception.
  virtual void run_together(std::size_t count, const std::function<void(std::size_t)>& work) = 0;
};

/// Real time, and the connections of this client.
std::shared_ptr<admin_port> make_blocking_port(std::shared_ptr<client_core> core);

} // namespace cafmq
