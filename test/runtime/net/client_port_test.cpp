#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <netinet/in.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <vector>

#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/node/node.hpp"

namespace cafmq::test::client_port_test {
namespace {

/// A RocketMQ client that sends what it likes.
class raw_client {
public:
  explicit raw_client(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    REQUIRE(::connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
  }
  ~raw_client() { ::close(fd_); }
  raw_client(const raw_client&) = delete;
  raw_client& operator=(const raw_client&) = delete;

  void say(const std::vector<char>& bytes) {
    REQUIRE(::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) == std::ssize(bytes));
  }
  /// The next so many answers; fewer when the server hangs up.
  std::vector<std::int32_t> codes(std::size_t count) {
    std::vector<std::int32_t> result;
    std::vector<char> buffer(64 * 1024);
    while (result.size() < count) {
      const auto size = ::recv(fd_, buffer.data(), buffer.size(), 0);
      if (size <= 0) break;
      const auto frames = cutter_.take({buffer.begin(), buffer.begin() + size});
      REQUIRE(frames);
      for (std::span<const char> rest{*frames}; !rest.empty();) {
        const auto answer = reader_.read(rest);
        REQUIRE(answer);
        result.push_back(answer->code);
        rest = rest.subspan(answer->frame_bytes);
      }
    }
    return result;
  }

private:
  int fd_;
  remoting::frame_cutter cutter_;
  remoting::command_reader reader_;
};

/// A request without fields.
std::vector<char> request(std::int32_t code) {
  const auto header = "{\"code\":" + std::to_string(code) + ",\"opaque\":1}";
  std::vector<char> frame{0, 0, 0, static_cast<char>(header.size() + 4),
                          0, 0, 0, static_cast<char>(header.size())};
  frame.insert(frame.end(), header.begin(), header.end());
  return frame;
}

constexpr std::int32_t not_supported = 3;

} // namespace

TEST_CASE("client_port: name servers and brokers answer each request, however it arrives") {
  node running{embedded_node_config("")};
  for (const auto port : {running.name_server_port(), running.broker_port()}) {
    raw_client client{port};
    std::vector<char> many;
    for (int i = 0; i < 1'000; ++i) {
      const auto one = request(9'999);
      many.insert(many.end(), one.begin(), one.end());
    }
    client.say({many.begin(), many.begin() + 5});
    client.say({many.begin() + 5, many.end()});
    CHECK(client.codes(1'000) == std::vector<std::int32_t>(1'000, not_supported));
  }
}

TEST_CASE("client_port: who sends something else is disconnected, and harms nobody") {
  node running{embedded_node_config("")};
  const auto port = running.broker_port();
  raw_client patient{port};
  patient.say({0, 0}); // half a frame for ever
  for (const auto& garbage :
       std::vector<std::vector<char>>{{'G', 'E', 'T', ' ', '/', '\r', '\n', '\r', '\n'},
                                      {0, 0, 0, 5, 0, 0, 0, 1, '['},
                                      {0, 0, 0, 4, 0, 0, 0, 0}}) {
    raw_client client{port};
    client.say(garbage);
    CHECK(client.codes(1).empty());
  }
  raw_client client{port};
  client.say(request(9'999));
  CHECK(client.codes(1) == std::vector<std::int32_t>{not_supported});
}

} // namespace cafmq::test::client_port_test
