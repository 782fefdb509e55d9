#include <doctest/doctest.h>

#include "runtime/net/socket_backlog.hpp"

namespace cafmq::socket_backlog_test {

using namespace std::chrono_literals;

TEST_CASE("socket_backlog: the wait grows until the socket is empty or its buffers are replaced") {
  const socket_backlog::time_point start;
  socket_backlog backlog;
  backlog.note_read(1, true, start);
  backlog.note_read(1, true, start + 100ms);
  CHECK(backlog.wait() == 100ms);
  backlog.note_read(1, true, start + 9s);
  CHECK(backlog.wait() == 100ms + socket_backlog::pause_max);
  SUBCASE("empty") { backlog.note_read(1, false, start + 9s); }
  SUBCASE("replaced") { backlog.note_read(socket_backlog::buffered_bytes_max, true, start + 9s); }
  backlog.note_read(1, true, start + 10s);
  CHECK(backlog.wait() == 0s);
}

} // namespace cafmq::socket_backlog_test
