#include <doctest/doctest.h>

#include "messages/handles.hpp"
#include "runtime/net/advertised_requests.hpp"
#include "support/deterministic_system.hpp"

namespace advertised_requests_test {

using namespace cafmq;

TEST_CASE("advertised_requests: a released capability keeps its number and its signatures") {
  test::deterministic_system world;
  const auto& system = world.system();
  const std::vector released{
    system.message_types<metadata_log_handle>(),  system.message_types<replica_registry_handle>(),
    system.message_types<election_handle>(),      system.message_types<definitions_handle>(),
    system.message_types<topic_recall_handle>(),  system.message_types<ordering_handle>(),
    system.message_types<group_flow_handle>(),    system.message_types<scheduled_handle>(),
    system.message_types<zone_registry_handle>(), system.message_types<replica_probe_handle>(),
    system.message_types<reachability_handle>(),  system.message_types<quorum_handle>(),
    system.message_types<reclaim_handle>(),       system.message_types<site_registry_handle>(),
    system.message_types<learner_source_handle>()};
  std::uint32_t bit = 1;
  for (auto signatures : released) {
    CHECK(requests_of(capability_set{bit}) == signatures);
    CHECK(capabilities_in(signatures).bits() == bit);
    signatures.erase(signatures.begin());
    CHECK(capabilities_in(signatures).bits() == 0);
    bit *= 2;
  }
}

} // namespace advertised_requests_test
