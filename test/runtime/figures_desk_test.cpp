#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

#include "runtime/actor_system.hpp"
#include "runtime/figures_desk.hpp"

using namespace cafmq;

TEST_CASE("figures_desk: a broker that hangs with its disk does not hang those who watch it") {
  using namespace std::chrono_literals;
  auto system = make_actor_system({});
  const auto mute = system->spawn([](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[](caf::ok_atom) {}};
  });
  const auto counters = std::make_shared<broker_counters>();
  counters->messages_in = 7;
  counters->topics.of({"orders"})->in(message_type::normal).add(7, 700);
  {
    figures_desk desk{*system,
                      {caf::actor_cast<broker_handle>(mute), counters,
                       caf::actor_cast<name_server_handle>(mute),
                       caf::actor_cast<controller_handle>(mute)}};
    const auto begin = std::chrono::steady_clock::now();
    const auto found = desk.look(50ms);
    CHECK(std::chrono::steady_clock::now() - begin < 5s);
    REQUIRE(found.broker);
    CHECK(found.broker->messages_in == 7);
    CHECK(found.broker->traffic.topics.size() == 1);
    CHECK_FALSE(found.broker->status);
    CHECK(found.silent == std::vector<std::string>{"broker", "name server", "controller"});
    CHECK(found.machine.open_files > 0);
  }
  caf::anon_send_exit(mute, caf::exit_reason::kill);
}
