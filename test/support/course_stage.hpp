#pragma once

#include <doctest/doctest.h>
#include <string>

#include "actors/controller/reign_course.hpp"

namespace cafmq::test::elections {

inline const broker_name name{"broker-a"};

/// A `report_replica` whose condition follows from its log.
struct member_report : report_member {
  replica_standing standing{};

  operator report_replica() const { // NOLINT(google-explicit-constructor)
    return {*this, standing, {{last_epoch.number, log_end}, last_epoch.number}};
  }
};

/// One leading controller, and members that report to it.
struct course_stage {
  reign_register agreed;
  reign_course course;
  reign_course::time_point now{std::chrono::hours{1}};

  explicit course_stage(bool may_elect_unclean = false, std::int32_t initial_replicas = 1)
      : course{agreed, {std::chrono::seconds{2}, may_elect_unclean, initial_replicas}} {
    course.begin(now);
  }

  static member_report member(std::int64_t id, std::int64_t log_end = 0, std::int64_t epoch = 0) {
    member_report report;
    report.broker = name;
    report.member = id;
    report.address = std::to_string(id) + ":1";
    report.copy_id = "disk " + std::to_string(id);
    report.last_epoch.number = epoch;
    report.log_end = {log_end};
    report.waits_for_copies = true;
    report.life = "life";
    return report;
  }
  /// The log is as it is now.
  void hear(member_report report) {
    report.log_seen = now.time_since_epoch().count();
    course.hear(report, now);
  }
  /// Its machine has restarted, and may have lost the end of the log.
  void hear_after_power_cut(std::int64_t id, std::int64_t log_end) {
    auto report = member(id, log_end, 1);
    report.life = "another life";
    report.copy_id += "/1";
    hear(report);
  }

  /// Carries out what is due; 0: nothing is, else the new master.
  std::int64_t settle() {
    const auto due = course.due(now);
    if (due.empty()) return 0;
    REQUIRE(due.size() == 1);
    REQUIRE(reign_register::was_done(agreed.apply(write_command(due.front()))));
    course.settle(name, now);
    return due.front().next.reign.master;
  }
  void set_in_sync(std::vector<std::int64_t> members) {
    const auto& now_agreed = agreed.find(name)->reign;
    std::vector<std::string> disks;
    disks.reserve(members.size());
    for (const auto one : members)
      disks.push_back("disk " + std::to_string(one));
    REQUIRE(reign_register::was_done(agreed.apply(write_command(
      change_in_sync{name, now_agreed.epoch, now_agreed.revision, std::move(members), disks}))));
  }
  /// All logs have messages of the present epoch.
  report_replica replica(std::int64_t id, std::int64_t log_end,
                         replica_fault fault = replica_fault::none) const {
    const auto epoch = agreed.find(name)->reign.epoch;
    report_replica report{
      member(id, log_end, epoch), {}, {{epoch, {log_end}}, epoch, "log", fault, 2}};
    report.member.log_seen = now.time_since_epoch().count();
    return report;
  }
  /// It obeys the fence that it is told, and reports.
  void vote(report_replica report) {
    report.condition.fence = course.directive_for(report.member, now).fence;
    course.hear(report, now);
  }
  /// As `begin_reign_of_1`, and two replicas suffice for an acknowledgement.
  void begin_quorum_of_1() {
    begin_reign_of_1();
    const auto& last = agreed.find(name)->reign;
    REQUIRE(reign_register::was_done(agreed.apply(write_command(change_in_sync{
      name, last.epoch, last.revision, {1, 2, 3}, {"disk 1", "disk 2", "disk 3"}, 2}))));
    for (std::int64_t id = 1; id <= 3; ++id)
      course.hear(replica(id, 100), now);
  }
  /// Member 1 is the master, 2 and 3 live, all are in sync.
  void begin_reign_of_1(bool waits_for_copies = true) {
    for (std::int64_t id = 1; id <= 3; ++id) {
      auto report = member(id);
      report.waits_for_copies = waits_for_copies;
      hear(report);
    }
    now += std::chrono::milliseconds{500};
    REQUIRE(settle() == 1);
    set_in_sync({1, 2, 3});
  }
};

} // namespace cafmq::test::elections
