#include "runtime/net/remoting_socket.hpp"

#include <cerrno>
#include <optional>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "messages/admin/cluster_info.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/tls_dial.hpp"

namespace cafmq {

namespace {

/// Each header names the language of its sender: in the binary format by the byte after the code.
bool is_java_frame(std::string_view frame, const remoting::command& read) {
  constexpr std::size_t language_at = remoting::frame_prefix_bytes + sizeof(std::int16_t);
  if (read.format == remoting::header_format::binary) return frame[language_at] == 0;
  return frame.substr(0, read.frame_bytes - read.body.size()).find(R"("language":"JAVA")")
         != std::string_view::npos;
}

} // namespace

remoting_socket::remoting_socket(std::string address, remote::credentials who)
    : address_(std::move(address)), calls_(std::move(who)) {}

remoting_socket::~remoting_socket() {
  if (socket_ >= 0) ::close(socket_);
}

caf::expected<std::unique_ptr<remoting_socket>>
remoting_socket::open(const std::string& address, std::chrono::milliseconds limit,
                      const tls_dialing* tls, remote::credentials who) {
  const auto target = parse_address(address);
  if (!target) return target.error();
  std::unique_ptr<remoting_socket> result{new remoting_socket{address, std::move(who)}};
  if (tls == nullptr) {
    const auto socket = dial(*target, limit);
    if (!socket) return socket.error();
    result->socket_ = *socket;
    return result;
  }
  const auto verified = dial_server(*target, limit, *tls);
  if (!verified) return verified.error();
  result->socket_ = (*verified)->release_socket();
  result->tls_ = (*verified)->release_session();
  return result;
}

caf::error remoting_socket::closed() const {
  return make_error(errc::broker_not_exist,
                    "the server at " + address_ + " has closed the connection");
}

caf::error remoting_socket::await(short event, deadline until) const {
  const auto left =
    std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
  pollfd interest{socket_, event, 0};
  if (left.count() > 0 && ::poll(&interest, 1, static_cast<int>(left.count())) != 0) return {};
  return make_error(errc::request_timeout, "the server at " + address_ + " does not respond");
}

caf::error remoting_socket::write(const std::vector<char>& bytes, deadline until) {
  for (std::size_t done = 0; done < bytes.size();) {
    if (auto problem = await(POLLOUT, until)) return problem;
    const auto sent = ::send(socket_, bytes.data() + done, bytes.size() - done, MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return closed();
    if (sent > 0) done += static_cast<std::size_t>(sent);
  }
  return {};
}

caf::expected<std::vector<char>> remoting_socket::read(deadline until) {
  if (auto problem = await(POLLIN, until)) return problem;
  constexpr std::size_t bytes_at_once = std::size_t{64} * 1024;
  std::vector<char> bytes(bytes_at_once);
  const auto got = ::recv(socket_, bytes.data(), bytes.size(), 0);
  if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) return closed();
  bytes.resize(got < 0 ? 0 : static_cast<std::size_t>(got));
  if (!tls_) return bytes;
  std::vector<char> plain, out;
  if (!tls_->receive({bytes.data(), bytes.size()}, plain, out)) return closed();
  if (auto problem = write(out, until)) return problem;
  return plain;
}

caf::expected<remoting_response> remoting_socket::ask(remote::call what,
                                                      std::chrono::milliseconds limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  std::optional<remoting_response> result;
  std::string_view rest; // of the frames that are being read
  auto frame = calls_
                 .ask(std::move(what),
                      [&](const remoting::command& answer) {
                        result = {static_cast<remoting::response_code>(answer.code),
                                  std::string{answer.remark},
                                  {answer.fields.begin(), answer.fields.end()},
                                  std::string{answer.body},
                                  is_java_frame(rest, answer)};
                      })
                 .joined();
  if (std::vector<char> encrypted; tls_) {
    if (!tls_->send({frame.data(), frame.size()}, encrypted)) return closed();
    frame = std::move(encrypted);
  }
  if (auto problem = write(frame, until)) return problem;
  while (!result) {
    const auto bytes = read(until);
    if (!bytes) return bytes.error();
    auto frames = cutter_.take(*bytes);
    const remote::frames_received received{frames ? std::move(*frames) : std::vector<char>{}};
    rest = {received.frames.data(), received.frames.size()};
    const auto skip = [&](const remoting::command& other) {
      rest.remove_prefix(other.frame_bytes);
    };
    if (!frames || !calls_.take(received, skip))
      return make_error(errc::broker_not_exist,
                        "the server at " + address_ + " does not speak the remoting protocol");
  }
  return std::move(*result);
}

apache_server probe_apache_server(const std::string& address, std::chrono::milliseconds limit) {
  const auto connection = remoting_socket::open(address, limit, nullptr, {});
  if (!connection) return apache_server::none;
  const auto response = (*connection)->ask({remoting::request_code::get_cluster_info}, limit);
  if (!response || !response->is_from_java) return apache_server::none;
  switch (response->code) {
    case remoting::response_code::success: return apache_server::name_server;
    case remoting::response_code::system_busy: return apache_server::none; // either may say that
    default: return apache_server::broker;
  }
}

} // namespace cafmq
