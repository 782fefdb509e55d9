#include <doctest/doctest.h>

#include "actors/name_server/known_logs.hpp"

namespace cafmq::known_logs_test {

using namespace std::chrono_literals;

register_broker replica(std::int64_t id, const std::string& address, const std::string& log,
                        bool has_messages) {
  register_broker result{{"cluster"}, {"a"}, id, address, {}, {}};
  result.log_id = log;
  result.has_messages = has_messages;
  return result;
}

TEST_CASE("D29 known_logs: another replica's messages keep a master with another log out") {
  const known_logs::time_point start{};
  known_logs logs{1h};
  auto claimant = replica(0, "two", "new", false);
  CHECK_FALSE(logs.rival_of(claimant));
  logs.add(replica(0, "one", "old", true), start);
  CHECK(logs.rival_of(claimant) == "one");
  CHECK(logs.rival_of(replica(0, "two", "", true)) == "one");
  CHECK_FALSE(logs.rival_of(replica(2, "two", "new", false)));
  CHECK_FALSE(logs.rival_of(replica(0, "two", "old", false)));
  CHECK_FALSE(logs.rival_of(replica(0, "one", "new", false)));
  logs.expire(start + 1h);
  CHECK(logs.rival_of(claimant));
  SUBCASE("until it is forgotten") { logs.forget({"a"}, "one"); }
  SUBCASE("or has been away for too long") { logs.expire(start + 61min); }
  SUBCASE("or is wiped") { logs.add(replica(1, "one", "", false), start); }
  SUBCASE("or an operator has decided, also for later masters of the new log") {
    auto forced = replica(0, "three", "new", false);
    forced.is_forced = true;
    CHECK_FALSE(logs.rival_of(forced));
    logs.add(forced, start);
  }
  CHECK_FALSE(logs.rival_of(claimant));
}

TEST_CASE("D29 known_logs: after a restart, the saved replicas keep only an empty master out") {
  known_logs before{1h}, after{1h};
  before.add(replica(0, "one", "old", true), {});
  const auto saved = before.text();
  after.restore(saved, {});
  CHECK(after.text() == saved);
  CHECK(after.rival_of(replica(0, "two", "new", false)) == "one");
  CHECK_FALSE(after.rival_of(replica(0, "two", "new", true)));
  CHECK_FALSE(after.rival_of(replica(0, "two", "old", false)));
  auto forced = replica(0, "two", "new", false);
  forced.is_forced = true;
  after.add(forced, {});
  CHECK(after.text().empty());
  for (std::size_t size = 0; size + 1 < saved.size(); ++size) {
    known_logs torn{1h};
    torn.restore(saved.substr(0, size), {});
    CHECK(torn.text().empty());
  }
}

} // namespace cafmq::known_logs_test
