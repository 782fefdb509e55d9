#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace cafmq::web {

/// The connections of the console, each with a thread. Their number is limited, since they share
/// the open-file limit with the store. At the limit, a new connection replaces the oldest one that
/// waits for its client, so idle and slow clients cannot keep a health probe out.
class connection_pool {
public:
  explicit connection_pool(std::size_t size_max) : size_max_(size_max) {}
  /// Waits for all connections.
  ~connection_pool();
  connection_pool(const connection_pool&) = delete;
  connection_pool& operator=(const connection_pool&) = delete;

  /// The limit for a process that may open this many files.
  static std::size_t size_for(std::size_t files_max);

  // Only one thread calls the next three functions.

  /// Whether another connection may be added, if need be after `close_idle`.
  bool make_room();
  /// Closes the oldest connection that waits for its client, if any, and waits for a moment.
  void close_idle();
  /// Runs `serve` on a new thread, and closes the socket afterwards.
  void add(int socket, std::function<void()> serve);
  /// Called by `serve` around each wait for its client.
  void set_waiting(int socket, bool is_waiting);

private:
  struct connection {
    int socket = -1; ///< -1: closed, and its thread exits
    std::chrono::steady_clock::time_point accepted;
    bool is_waiting = false;
    std::thread thread{};
  };

  /// Forgets the closed ones.
  std::size_t count_open();

  const std::size_t size_max_;
  std::mutex mutex_;
  std::condition_variable closed_;
  std::list<connection> connections_; ///< oldest first
};

} // namespace cafmq::web
