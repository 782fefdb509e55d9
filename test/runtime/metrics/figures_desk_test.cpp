#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

#include "messages/admin/lag_report.hpp"
#include "messages/errors.hpp"
#include "messages/lag_snapshot.hpp"
#include "runtime/metrics/figures_desk.hpp"
#include "runtime/system/actor_system.hpp"

namespace figures_desk_test {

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
  counters->topics.of({"orders"})->count_in(message_type::normal, {{7}, 700}, {});
  {
    figures_desk desk{*system,
                      {caf::actor_cast<gateway_host_handle>(mute), counters,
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

namespace {

/// A broker that has a group when it is asked first, and is a slave after that.
struct former_master {
  owned_actor_system system = make_actor_system({});
  caf::actor broker = system->spawn([]() -> caf::behavior {
    return {[](const get_broker_status& query) {
              CHECK_FALSE(query.asks_log);
              return broker_status{};
            },
            [is_master = true](const get_lag_snapshot&) mutable -> caf::result<lag_snapshot> {
              if (std::exchange(is_master, false))
                return lag_snapshot{{std::make_shared<reported_group>()}};
              return make_error(errc::service_not_available, "it is a slave");
            }};
  });
  std::shared_ptr<broker_counters> counters = std::make_shared<broker_counters>();
  figures_desk desk{*system, {caf::actor_cast<gateway_host_handle>(broker), counters, {}, {}}};

  ~former_master() { caf::anon_send_exit(broker, caf::exit_reason::kill); }
  node_figures look() { return desk.look(std::chrono::seconds{30}); }
};

} // namespace

TEST_CASE_FIXTURE(former_master, "figures_desk: a master that becomes a slave shows no old lag") {
  CHECK(look().broker->groups.size() == 1);
  CHECK(look().broker->groups.empty());
}

TEST_CASE_FIXTURE(former_master, "figures_desk: a log that stops reporting is noticed") {
  using namespace std::chrono_literals;
  counters->log.post({{}, 0, std::chrono::steady_clock::now() + 1h});
  CHECK(look().silent.empty());
  counters->log.post({{}, 0, std::chrono::steady_clock::now() - 20s});
  CHECK(look().silent == std::vector<std::string>{"store"});
  CHECK(look().broker->age >= 20s);
}

} // namespace figures_desk_test
