#include <chrono>
#include <doctest/doctest.h>
#include <memory>

#include "runtime/net/client_reading_actor.hpp"

namespace cafmq::client_reading_actor_test {

using namespace std::chrono_literals;

TEST_CASE("client_reading: reads are large only while input keeps waiting and memory suffices") {
  client_connection_state state;
  state.terms = std::make_shared<client_terms>();
  state.terms->memory = std::make_shared<gateway::memory_budget>(1'000'000);
  const socket_backlog::time_point start;
  const auto limit_at = [&](socket_backlog::duration time, bool has_more) {
    state.backlog.note_read(1, has_more, start + time);
    return client_reading::frame_read_limit(state);
  };
  CHECK(limit_at(0ms, true) == client_reading::read_bytes_max);
  CHECK(limit_at(50ms, true) == client_reading::read_bytes_max);
  CHECK(limit_at(51ms, true) == client_reading::large_read_bytes);
  SUBCASE("the socket is empty") { CHECK(limit_at(52ms, false) == client_reading::read_bytes_max); }
  SUBCASE("memory is tight") {
    gateway::memory_lease used{
      std::make_shared<gateway::memory_account>(state.terms->memory, [] {})};
    REQUIRE(used.resize(600'000));
    CHECK(limit_at(52ms, true) == client_reading::read_bytes_max);
  }
}

} // namespace cafmq::client_reading_actor_test
