#include "runtime/console/connection_pool.hpp"

#include <algorithm>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "actors/support/thread_name.hpp"

namespace cafmq::web {

namespace {

/// Time for a client to send its request before it can be replaced.
constexpr std::chrono::milliseconds newcomer_grace{50};
constexpr std::chrono::milliseconds room_wait{10};

} // namespace

connection_pool::~connection_pool() {
  for (auto& one : connections_)
    one.thread.join();
}

std::size_t connection_pool::size_for(std::size_t files_max) {
  // Clients of the broker leave a quarter of the files free, or 256. The store needs most of them.
  return std::clamp<std::size_t>(files_max / 16, 8, files_max > 16'384 ? 256 : 64);
}

std::size_t connection_pool::count_open() {
  const std::lock_guard lock{mutex_};
  connections_.remove_if([](connection& one) {
    if (one.socket < 0) one.thread.join();
    return one.socket < 0;
  });
  return connections_.size();
}

bool connection_pool::make_room() {
  if (count_open() < size_max_) return true;
  close_idle();
  return count_open() < size_max_;
}

void connection_pool::close_idle() {
  std::unique_lock lock{mutex_};
  const auto oldest = std::ranges::find(connections_, true, &connection::is_waiting);
  if (oldest != connections_.end()
      && std::chrono::steady_clock::now() - oldest->accepted >= newcomer_grace)
    ::shutdown(oldest->socket, SHUT_RDWR);
  closed_.wait_for(lock, room_wait);
}

void connection_pool::add(int socket, std::function<void()> serve) {
  const std::lock_guard lock{mutex_};
  auto& added = connections_.emplace_back(connection{socket, std::chrono::steady_clock::now()});
  try {
    added.thread = std::thread{[this, &added, work = std::move(serve)] {
      name_this_thread("console.http");
      work();
      const std::lock_guard closing{mutex_}; // else `close_idle` could shut down a reused number
      ::shutdown(added.socket, SHUT_RDWR);
      ::close(std::exchange(added.socket, -1));
      closed_.notify_one();
    }};
  } catch (const std::system_error&) { // the limit of threads: this client is turned away
    ::close(socket);
    connections_.pop_back();
  }
}

void connection_pool::set_waiting(int socket, bool is_waiting) {
  const std::lock_guard lock{mutex_};
  std::ranges::find(connections_, socket, &connection::socket)->is_waiting = is_waiting;
}

} // namespace cafmq::web
