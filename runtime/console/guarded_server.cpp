#include "runtime/console/guarded_server.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <fcntl.h>
#include <netdb.h>
#include <optional>
#include <poll.h>
#include <string_view>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "actors/support/thread_name.hpp"
#include "config/config_check.hpp"
#include "runtime/console/connection_pool.hpp"
#include "runtime/net/tls_session.hpp"

namespace cafmq::web {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

// Browsers connect before they know what to ask for, so a short silence is usual.
constexpr auto head_limit = 10s;
constexpr auto body_limit = 30s;
constexpr auto answer_limit = 60s;
constexpr int end_check_ms = 100;

/// A connection with one request, which has a size and a time.
class guarded_connection : public httplib::Stream {
public:
  guarded_connection(socket_t socket, connection_pool& pool, const std::atomic<bool>& server_ends,
                     const std::shared_ptr<ssl_ctx_st>& identity)
      : socket_(socket), pool_(pool), server_ends_(server_ends) {
    if (identity) tls_.emplace(identity).decline_http2();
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
    pollfd place{socket_, what, 0};
    const auto has_time = [this] { return !server_ends_ && steady_clock::now() < deadline_; };
    if (!has_time()) return false;
    if (::poll(&place, 1, 0) > 0) return true;
    pool_.set_waiting(socket_, true);
    bool is_ready = false;
    while (!is_ready && has_time())
      is_ready = ::poll(&place, 1, end_check_ms) > 0;
    pool_.set_waiting(socket_, false);
    return is_ready;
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
  connection_pool& pool_;
  const std::atomic<bool>& server_ends_;
  std::optional<tls_session> tls_;
  std::vector<char> plain_; ///< what has arrived; `taken_` bytes of it were read
  std::size_t taken_ = 0;
  std::size_t left_ = guarded_server::head_bytes_max; ///< that may still be read
  steady_clock::time_point deadline_ = steady_clock::now() + head_limit;
  bool has_spoken_ = false;
};

/// The library would answer browsers with Brotli at its slowest level, which takes far longer than
/// the answer itself. On this machine even gzip gains nothing.
void choose_encoding(httplib::Request& request) {
  const std::string name = "Accept-Encoding";
  const bool takes_gzip = request.get_header_value(name).find("gzip") != std::string::npos;
  request.headers.erase(name);
  if (takes_gzip && !is_loopback(request.remote_addr)) request.set_header(name, "gzip");
}

/// The library limits the size of a body before it decompresses it, and not after.
bool refuse_compressed(const httplib::Request& request, httplib::Response& to) {
  const auto [first, last] = request.headers.equal_range("Content-Encoding");
  if (std::all_of(first, last, [](const auto& header) { return header.second == "identity"; }))
    return false;
  constexpr int unsupported_media_type = 415;
  to.status = unsupported_media_type;
  to.set_header("Accept-Encoding", "identity");
  to.set_content(R"({"problem":"compressed requests are not accepted"})", "application/json");
  return true;
}

} // namespace

guarded_server::guarded_server(identity_source identity) : identity_(std::move(identity)) {}

guarded_server::~guarded_server() { end(); }

void guarded_server::start(request_guard is_refused) {
  set_pre_routing_handler(
    [guard = std::move(is_refused)](const httplib::Request& request, httplib::Response& to) {
      return guard(request, to) || refuse_compressed(request, to) ? HandlerResponse::Handled
                                                                  : HandlerResponse::Unhandled;
    });
  // The library lets five connections wait, and a browser comes with more for each page: the others
  // would try again after a second.
  ::listen(svr_sock_, SOMAXCONN);
  ::fcntl(svr_sock_, F_SETFL, O_NONBLOCK);
  acceptor_ = std::thread{[this] { accept_connections(); }};
}

void guarded_server::end() {
  ends_ = true;
  if (svr_sock_ == INVALID_SOCKET) return;
  ::shutdown(svr_sock_, SHUT_RDWR); // wakes the acceptor
  if (acceptor_.joinable()) acceptor_.join();
  ::close(svr_sock_.exchange(INVALID_SOCKET));
}

/// The library's own loop gives up after some errors, and cannot close idle connections.
void guarded_server::accept_connections() {
  name_this_thread("console.accept");
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  connection_pool pool{connection_pool::size_for(files.rlim_max)}; // a node raises its soft limit
  int spare = -1; // given up for a probe when the process has no other file left
  while (!ends_) {
    if (spare < 0) spare = ::eventfd(0, EFD_CLOEXEC);
    pollfd port{svr_sock_, POLLIN, 0};
    if (::poll(&port, 1, end_check_ms) <= 0 || !pool.make_room()) continue;
    int socket = ::accept4(svr_sock_, nullptr, nullptr, SOCK_CLOEXEC);
    if (socket < 0 && (errno == EMFILE || errno == ENFILE) && spare >= 0) {
      ::close(std::exchange(spare, -1));
      socket = ::accept4(svr_sock_, nullptr, nullptr, SOCK_CLOEXEC);
    }
    if (socket >= 0)
      pool.add(socket, [this, socket, &pool] { serve(socket, pool); });
    else if (errno == EMFILE || errno == ENFILE)
      pool.close_idle();
    else if (!ends_)
      std::this_thread::sleep_for(10ms);
  }
  if (spare >= 0) ::close(spare);
}

/// In version 0.18 the library's entry point for subclasses takes the addresses; 0.11 asks the
/// stream for them. This is a template so that only the matching call is compiled.
template <class Self>
void guarded_server::process(Self& server, httplib::Stream& stream,
                             const std::function<void(httplib::Request&)>& prepare) {
  bool is_closed = false;
  if constexpr (requires { server.process_request(stream, true, is_closed, prepare); }) {
    server.process_request(stream, true, is_closed, prepare);
  } else {
    std::string remote_address;
    int remote_port = 0;
    stream.get_remote_ip_and_port(remote_address, remote_port);
    server.process_request(stream, remote_address, remote_port, "", 0, true, is_closed, prepare);
  }
}

void guarded_server::serve(socket_t socket, connection_pool& pool) {
  try {
    guarded_connection connection{socket, pool, ends_, identity_ ? identity_() : nullptr};
    process(*this, connection, [&](httplib::Request& request) {
      request.ranges.clear(); // thousands of ranges make an answer of gigabytes
      choose_encoding(request);
      connection.allow_body();
    });
  } catch (const std::exception&) {
    return; // what the library cannot read ends its connection, and not the broker
  }
}

} // namespace cafmq::web
