#include <doctest/doctest.h>

#include "messages/remoting/status_bodies.hpp"

namespace status_bodies_test {

using namespace cafmq;
using namespace cafmq::remoting;

TEST_CASE("status_bodies: counts are weighted by the size of a message") {
  CHECK(counts_body({60, 3'600, 86'400}, {60, 3'600, 86'400})
          .find(R"("statsMinute":{"avgpt":1.0,"sum":60,"tps":1.0})")
        != std::string::npos);
  CHECK(counts_body({600, 0, 0}, {60, 0, 0}).find(R"("avgpt":10.0,"sum":600,"tps":10.0)")
        != std::string::npos);
}

TEST_CASE("status_bodies: sizes and send times are in the formats that the exporter parses") {
  broker_status status;
  status.store.log_max = {1'536};
  status.work.sends.counts.resize(duration_counts::limits_us.size() + 1);
  status.work.sends.counts[0] = 7;
  status.work.sends.counts[9] = 2; // up to 25 ms
  const auto body = runtime_body(status, 0, std::int64_t{2} << 40, 3 << 20);
  for (const auto* part :
       {R"("Total : 2.0 TiB, Free : 3.0 MiB.")", R"("remainHowManyDataToFlush":"1.5 KiB")",
        "[<=0ms]:7 [0~10ms]:0 [10~50ms]:2 ", R"("putMessageEntireTimeMax":"25")"})
    CHECK_MESSAGE(body.find(part) != std::string::npos, part);
}

TEST_CASE("status_bodies: a master shows its slaves, and a slave its master") {
  broker_status status;
  status.store.log_max = {100};
  status.replication.copies = {{1, "b:1", 30, 0, true}};
  for (const auto* part : {R"("master":true)", R"("inSyncSlaveNums":1)", R"("slaveAckOffset":70)"})
    CHECK_MESSAGE(ha_status_body(status).find(part) != std::string::npos, part);
  status.replication.duty = broker_duty::following;
  status.replication.master = "a:1";
  CHECK(ha_status_body(status).find(R"("masterAddr":"a:1","maxOffset":100)") != std::string::npos);
}

} // namespace status_bodies_test
