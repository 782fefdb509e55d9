#include "runtime/console/guarded_server.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <netdb.h>
#include <optional>
#include <poll.h>
#include <string_view>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "config/config_check.hpp"
#include "runtime/net/tls_session.hpp"

namespace cafmq::web {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

// Browsers connect before they know what to ask for, so a short silence is usual.
constexpr auto head_limit = 10s;
constexpr auto body_limit = 30s;
constexpr auto answer_limit = 60s;

/// A connection with one request, which has a size and a time.
class guarded_connection : public httplib::Stream {
public:
  /// `door`: the server's socket, which is invalid when the server ends.
  guarded_connection(socket_t socket, const std::atomic<socket_t>& door,
                     const std::shared_ptr<ssl_ctx_st>& identity)
      : socket_(socket), door_(door) {
    if (identity) tls_.emplace(identity);
  }
  ~guarded_connection() override {
    ::shutdown(socket_, SHUT_RDWR);
    ::close(socket_);
  }
  guarded_connection(const guarded_connection&) = delete;

  /// The headers are complete, so a body may follow.
  void allow_body() {
    left_ = guarded_server::body_bytes_max;
    deadline_ = steady_clock::now() + body_limit;
  }

  ssize_t read(char* to, std::size_t size) override {
    while (taken_ == plain_.size()) {
      plain_.clear();
      taken_ = 0;
      if (const auto count = receive(); count <= 0) return count;
    }
    size = std::min({size, plain_.size() - taken_, left_});
    if (size == 0) return -1; // it says too much
    std::copy_n(plain_.begin() + static_cast<std::ptrdiff_t>(taken_), size, to);
    taken_ += size;
    left_ -= size;
    return static_cast<ssize_t>(size);
  }

  ssize_t write(const char* from, std::size_t size) override {
    deadline_ = steady_clock::now() + answer_limit; // what it asks for may have taken long
    if (!tls_) return send({from, size}) ? static_cast<ssize_t>(size) : -1;
    std::vector<char> out;
    const bool is_sent = tls_->send({from, size}, out) && send({out.data(), out.size()});
    return is_sent ? static_cast<ssize_t>(size) : -1;
  }

  bool is_readable() const override { return taken_ < plain_.size() || wait_for(POLLIN); }
  bool is_writable() const override { return wait_for(POLLOUT); }
  socket_t socket() const override { return socket_; }
  void get_remote_ip_and_port(std::string& ip, int& port) const override {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    std::array<char, NI_MAXHOST> name{};
    if (::getpeername(socket_, reinterpret_cast<sockaddr*>(&address), &size) == 0
        && ::getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, name.data(),
                         name.size(), nullptr, 0, NI_NUMERICHOST)
             == 0)
      ip = name.data();
    port = 0;
  }
  void get_local_ip_and_port(std::string&, int&) const override {} // nobody asks

private:
  /// False: its time is over, or the server ends.
  bool wait_for(short what) const {
    constexpr auto short_time = 100ms;
    while (door_ != INVALID_SOCKET && steady_clock::now() < deadline_) {
      pollfd place{socket_, what, 0};
      if (::poll(&place, 1, static_cast<int>(short_time.count())) > 0) return true;
    }
    return false;
  }

  /// More of what it says; 0: it has ended, below: it failed.
  ssize_t receive() {
    std::array<char, 16 * 1024> part;
    if (!wait_for(POLLIN)) return -1;
    const auto count = ::recv(socket_, part.data(), part.size(), 0);
    if (count <= 0) return count;
    const std::string_view bytes{part.data(), static_cast<std::size_t>(count)};
    if (!tls_) {
      plain_.assign(bytes.begin(), bytes.end());
      return count;
    }
    if (!std::exchange(has_spoken_, true) && bytes.front() != tls_session::first_byte) {
      send("HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"
           "This address begins with https://\n");
      return -1;
    }
    std::vector<char> out;
    const bool is_understood = tls_->receive(bytes, plain_, out);
    return send({out.data(), out.size()}) && (is_understood || !plain_.empty()) ? count : -1;
  }

  bool send(std::string_view bytes) {
    while (!bytes.empty()) {
      if (!wait_for(POLLOUT)) return false;
      const auto count = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (count < 0 && (errno == EAGAIN || errno == EINTR)) continue;
      if (count < 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(count));
    }
    return true;
  }

  const socket_t socket_;
  const std::atomic<socket_t>& door_;
  std::optional<tls_session> tls_;
  std::vector<char> plain_; ///< what has arrived; `taken_` bytes of it were read
  std::size_t taken_ = 0;
  std::size_t left_ = guarded_server::head_bytes_max; ///< that may still be read
  steady_clock::time_point deadline_ = steady_clock::now() + head_limit;
  bool has_spoken_ = false;
};

/// Threads that come when all others have work.
class growing_pool : public httplib::TaskQueue {
public:
  void enqueue(std::function<void()> work) override {
    constexpr std::size_t threads_max = 256, waiting_max = 64;
    std::unique_lock lock{mutex_};
    // The others stay with the system: each that is accepted takes one of the broker's files.
    taken_.wait(lock, [this] { return waiting_.size() < waiting_max; });
    waiting_.push_back(std::move(work));
    if (waiting_.size() > idle_ && threads_.size() < threads_max)
      threads_.emplace_back([this] { run(); });
    come_.notify_one();
  }

  void shutdown() override {
    {
      std::lock_guard lock{mutex_};
      ends_ = true;
    }
    come_.notify_all();
    for (auto& thread : threads_)
      thread.join();
  }

private:
  void run() {
    std::unique_lock lock{mutex_};
    for (;;) {
      ++idle_;
      come_.wait(lock, [this] { return ends_ || !waiting_.empty(); });
      --idle_;
      if (waiting_.empty()) return;
      const auto work = std::move(waiting_.front());
      waiting_.pop_front();
      taken_.notify_one();
      lock.unlock();
      work();
      lock.lock();
    }
  }

  std::mutex mutex_;
  std::condition_variable come_, taken_;
  std::deque<std::function<void()>> waiting_;
  std::vector<std::thread> threads_;
  std::size_t idle_ = 0;
  bool ends_ = false;
};

/// The library would answer browsers with Brotli at its slowest level, which takes far longer than
/// the answer itself. On this machine even gzip gains nothing.
void choose_encoding(httplib::Request& request) {
  const std::string name = "Accept-Encoding";
  const bool takes_gzip = request.get_header_value(name).find("gzip") != std::string::npos;
  request.headers.erase(name);
  if (takes_gzip && !is_loopback(request.remote_addr)) request.set_header(name, "gzip");
}

} // namespace

guarded_server::guarded_server(std::shared_ptr<ssl_ctx_st> identity)
    : identity_(std::move(identity)) {
  new_task_queue = [] { return new growing_pool; };
}

bool guarded_server::process_and_close_socket(socket_t socket) {
  guarded_connection connection{socket, svr_sock_, identity_};
  bool is_closed = false;
  try {
    return process_request(connection, true, is_closed, [&](httplib::Request& request) {
      request.ranges.clear(); // thousands of ranges make an answer of gigabytes
      choose_encoding(request);
      connection.allow_body();
    });
  } catch (const std::exception&) {
    return false; // what the library cannot read ends its connection, and not the broker
  }
}

} // namespace cafmq::web
