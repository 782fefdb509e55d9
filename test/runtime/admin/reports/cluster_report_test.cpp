#include <doctest/doctest.h>

#include "messages/replication_status.hpp"
#include "runtime/admin/reports/checkup.hpp"
#include "runtime/admin/reports/cluster_report.hpp"

namespace cluster_report_test {

using namespace cafmq;

namespace {

constexpr wall_time_ms now = 1'766'000'000'000;

broker_report member(std::int64_t id, broker_duty duty, std::int64_t behind_bytes = 0) {
  const auto address = "127.0.0.1:1091" + std::to_string(id);
  broker_status status;
  status.replication.member = id;
  status.replication.duty = duty;
  status.replication.behind_bytes = behind_bytes;
  const auto route_id = duty == broker_duty::leading ? 0 : id;
  return {{{"shops"}, {"broker-a"}, route_id, address}, status};
}

broker_report controlled(broker_report report) {
  report.status->controllers = {"127.0.0.1:9886"};
  return report;
}

controller_report leading_controller(std::vector<std::int64_t> in_sync) {
  controller_status status;
  status.id = status.leader = 1;
  status.reigns = {{{"broker-a"}, 1, 1, "127.0.0.1:10911", std::move(in_sync), 1}};
  return {"127.0.0.1:9886", status};
}

bool holds(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

std::string all_problems(const cluster_report& report) {
  std::string text;
  for (const auto& problem : problems_of(report))
    text += problem + "\n";
  return text;
}

} // namespace

TEST_CASE("cluster report: slaves stand below their master, with how far behind they are") {
  const cluster_report report{{member(2, broker_duty::following, 3 << 20),
                               member(0, broker_duty::leading), member(1, broker_duty::following)},
                              {}};
  CHECK(replication_drawing(report, now)
        == "broker-a  master 0    127.0.0.1:10910  accepting messages\n"
           "          ├─ slave 1  127.0.0.1:10911  in sync\n"
           "          └─ slave 2  127.0.0.1:10912  3.0 MiB behind\n");
  CHECK(is_well(report));
  CHECK(problems_of(report).empty());
}

TEST_CASE("cluster report: without copies there is nothing to draw") {
  CHECK(replication_drawing({{member(0, broker_duty::leading)}, {}}, now).empty());
}

TEST_CASE("cluster report: a missing master is named, and who stands in for it") {
  const cluster_report report{{member(1, broker_duty::acting)},
                              {{{"shops"}, {"broker-a"}, 0, "127.0.0.1:10910", 4'000}}};
  const auto drawing = replication_drawing(report, now);
  CHECK(holds(drawing, "broker-a  master 0    127.0.0.1:10910  missing since"));
  CHECK(holds(drawing, "└─ slave 1  127.0.0.1:10911  acting master"));
  CHECK_FALSE(is_well(report));
  CHECK(holds(all_problems(report),
              "broker-a has no master, so it is not accepting messages; "
              "consumers are served by 127.0.0.1:10911. Restart its master."));
  CHECK(holds(way_back_of(report.missing[0], report), "Start broker-a at 127.0.0.1:10910 again."));
}

TEST_CASE("cluster report: a slave that no name server knows any more is missing, too") {
  auto master = member(0, broker_duty::leading);
  master.status->replication.copies = {{1, "127.0.0.1:10911", 100, 65'000, false}};
  CHECK(holds(replication_drawing({{master}, {}}, now), "└─ slave 1  127.0.0.1:10911  missing"));
}

TEST_CASE("cluster report: who lacks acknowledged messages cannot become the master") {
  const auto slave = controlled(member(2, broker_duty::following, 1'024));
  const cluster_report report{
    {controlled(member(1, broker_duty::leading)), slave}, {}, {leading_controller({1})}};
  const auto drawing = replication_drawing(report, now);
  CHECK(holds(drawing, "1.0 KiB behind, cannot become the master yet"));
  CHECK(holds(drawing, "controllers  controller 1  127.0.0.1:9886   leader"));
  CHECK(is_well(report));
}

TEST_CASE("cluster report: controllers without a leader are a problem, and the dead one is named") {
  controller_status alone;
  alone.id = 1;
  const cluster_report report{{controlled(member(1, broker_duty::leading))},
                              {},
                              {{"127.0.0.1:9886", alone},
                               {"127.0.0.1:9887", failure{errc::request_timeout, "no answer"}},
                               {"127.0.0.1:9888", failure{errc::request_timeout, "no answer"}}}};
  CHECK_FALSE(is_well(report));
  CHECK(holds(all_problems(report), "A majority of the 3 controllers must run."));
  CHECK(holds(all_problems(report), "The controller at 127.0.0.1:9888 does not respond."));
}

TEST_CASE("cluster report: problems of a broker come with its name") {
  auto master = member(0, broker_duty::leading);
  master.status->replication.problems = {"no slave has copied for a minute"};
  CHECK(all_problems({{master}, {}}) == "broker-a: no slave has copied for a minute\n");
  CHECK_FALSE(is_well({{master}, {}}));
}

TEST_CASE("cluster report: a name server is judged by what its clients get") {
  using state = name_server_view::state;
  const broker_route route{{"shops"}, {"broker-a"}, {{0, "127.0.0.1:10910"}}};
  cluster_report report{{member(0, broker_duty::leading)}, {}};
  report.name_servers = {{"n1:1", cluster_info{{route}}}, {"n2:1", cluster_info{{route}}}};
  report.name_servers[0].status.peers = {{"n1:1", true}, {"n2:1", true}};
  CHECK(name_server_drawing(report) == "name servers  n1:1  ready\n              n2:1  ready\n");
  CHECK(problems_of(report).empty());
  auto& second = report.name_servers[1];
  auto expected = state::cut_off;
  SUBCASE("it is dead") {
    second.cluster = failure{errc::broker_not_exist, "refused"};
    expected = state::down;
  }
  SUBCASE("it is dead, and only the other one knows it") {
    report.name_servers.pop_back();
    report.name_servers[0].status.peers[1].responds = false;
    expected = state::down;
  }
  SUBCASE("the master is not registered there") { second.cluster = cluster_info{}; }
  SUBCASE("the master does not respond there") {
    second.status.silent_replicas = {"127.0.0.1:10910"};
  }
  SUBCASE("it is not ready") { second.status.obstacle = "it is isolated"; }
  CHECK(name_servers_of(report).at(1).is == expected);
  CHECK(examine({report, {}}).at(0).state
        == (expected == state::down ? health_state::name_server_down
                                    : health_state::name_server_cut_off));
  CHECK(holds(all_problems(report), " at n2:1 "));
  CHECK(is_well(report));
}

TEST_CASE("cluster report: what the controllers know and nobody runs is stopped") {
  cluster_report report{
    {controlled(member(1, broker_duty::leading))}, {}, {leading_controller({1, 2})}};
  report.replicas = {
    {report.controllers[0].status->reigns[0],
     {{1, "127.0.0.1:10911", true, replica_fault::slow_disk}, {3, "127.0.0.1:10913"}}}};
  CHECK(holds(all_problems(report), "replica 1 of broker broker-a at 127.0.0.1:10911 is slow"));
  CHECK(holds(all_problems(report), "replica 2 of broker broker-a is stopped"));
  CHECK(holds(replication_drawing(report, now), "└─ slave 3    127.0.0.1:10913  stopped"));
  CHECK(is_well(report));
  report.controllers[0].status->reigns.push_back({{"broker-b"}, 4, 2, "127.0.0.1:10922", {1, 2}});
  CHECK(holds(all_problems(report), "broker broker-b, and none of its replicas is running"));
  CHECK_FALSE(is_well(report));
}

TEST_CASE("cluster report: a master has its own id, also when it is silent or missing") {
  auto master = controlled(member(1, broker_duty::leading));
  const cluster_report report{{master}, {}, {leading_controller({1})}};
  CHECK(replica_id(master, report) == 1);
  master.status = failure{errc::request_timeout, "no answer"};
  CHECK(replica_id(master, report) == 1);
  CHECK(replica_id(missing_broker{{"shops"}, {"broker-a"}, 0, "127.0.0.1:10911"}, report) == 1);
}

TEST_CASE("cluster report: a store's findings keep their types in another process") {
  auto master = member(0, broker_duty::leading);
  master.status->store.problems = {"the backup is old"};
  cluster_report report{{master}, {}};
  CHECK(examine({report, {}}).at(0).state == health_state::store_problem);
  report.findings[master.broker.address] = {{store_finding::type::backup_overdue, "it is older"}};
  CHECK(examine({report, {}}).at(0).state == health_state::backup_overdue);
}

} // namespace cluster_report_test
