#include <algorithm>
#include <doctest/doctest.h>
#include <memory>
#include <string>
#include <sys/socket.h>
#include <unistd.h>

#include "runtime/net/link_transport.hpp"

namespace cafmq::test::link_transport_test {
namespace {

TEST_CASE("link_transport: a refusal is kept, whatever the size of the first read") {
  const auto refusal = link_refusal("it has users");
  for (const std::size_t size : {1, 32, 4'095, 4'096, 65'536})
    for (const auto& first : {refusal, std::string(40, '\0')}) {
      CAPTURE(size);
      int ends[2];
      REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
      REQUIRE(::write(ends[1], first.data(), first.size()) == std::ssize(first));
      const auto kept = std::make_shared<std::string>();
      link_transport transport;
      transport.refusal = kept;
      std::string bytes(size, ' ');
      std::size_t count = 0;
      const auto state = transport.read_some(count, ends[0], bytes.data(), size);
      const bool is_refused = first == refusal;
      CHECK((state == link_transport::rw_state::failure) == is_refused);
      CHECK(count == (is_refused ? 0 : std::min(size, first.size())));
      CHECK(*kept == (is_refused ? refusal : ""));
      ::close(ends[0]);
      ::close(ends[1]);
    }
}

} // namespace
} // namespace cafmq::test::link_transport_test
