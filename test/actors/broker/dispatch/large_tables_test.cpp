#include <algorithm>
#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <chrono>
#include <cstddef>
#include <doctest/doctest.h>
#include <string>
#include <vector>

#include "actors/broker/shared/step_limit.hpp"
#include "messages/admin/definitions.hpp"
#include "messages/admin/group_list.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/codec/metadata_json.hpp"
#include "messages/gateway_requests.hpp"
#include "support/broker_stage.hpp"

namespace cafmq::large_tables_test {

constexpr std::size_t count = 2 * entries_per_step + 1;

struct large_broker : test::broker_stage {
  large_broker() {
    topics_document topics;
    groups_document groups;
    for (std::size_t i = 0; i < count; ++i) {
      const auto name = "many-" + std::to_string(i);
      topics.topics[{name}] = topic(name);
      groups.groups[{name}].retry_times_max = 3;
    }
    const auto files = test::memory_files::port(disk);
    REQUIRE(files.replace(topics_file, write_topics_json(topics)));
    REQUIRE(files.replace(groups_file, write_groups_json(groups)));
    config.namesrv_addr = {"ns:9876"};
    start_name_server("ns:9876");
    start_broker();
  }

  /// The broker must serve a later request while this one is being computed.
  template <class Reply, class Request>
  Reply overtaken(const Request& request) {
    Reply reply;
    std::string order;
    system.system().spawn([&](caf::event_based_actor* self) {
      const auto to = caf::actor_cast<caf::actor>(broker);
      self->request(to, caf::infinite, request).then([&](const Reply& found) {
        reply = found;
        order += "large ";
      });
      self->request(to, caf::infinite, get_topic_configs{{"many-1"}})
        .then([&](const topic_configs&) { order += "small "; });
    });
    system.settle();
    CHECK(order == "small large ");
    return reply;
  }
};

TEST_CASE_FIXTURE(large_broker, "broker: it serves other requests during a large listing") {
  const auto topics = overtaken<topic_configs>(get_topic_configs{}).topics;
  CHECK(topics.size() == on_disk().topics().size());
  CHECK(std::ranges::is_sorted(topics, {}, &topic_config::topic));
  CHECK(overtaken<group_settings_table>(get_group_settings{}).groups.size() == count);
  CHECK(overtaken<group_list>(list_groups{}).groups.size() == count);
}

TEST_CASE_FIXTURE(large_broker, "broker: large definitions follow each change") {
  const auto first = overtaken<broker_definitions>(get_definitions{});
  CHECK(first.topics.size() == count);
  CHECK(first.groups.size() == count);
  CHECK(overtaken<broker_definitions>(get_definitions{first.version}).topics.empty());
  REQUIRE(create(topic("orders")));
  CHECK(overtaken<broker_definitions>(get_definitions{first.version}).topics.size() == count + 1);
}

TEST_CASE_FIXTURE(large_broker, "broker: a restarted name server gets all of many topics") {
  system.kill(name_servers.at("ns:9876"));
  start_name_server("ns:9876");
  REQUIRE(create(topic("before")));
  system.advance(std::chrono::seconds{30});
  REQUIRE(create(topic("after")));
  for (const auto* name : {"many-0", "many-999", "before", "after"})
    CHECK(route("ns:9876", name));
}

} // namespace cafmq::large_tables_test
