#include "runtime/testing/scenario/judge/lane_checks.hpp"

#include <algorithm>

#include "runtime/testing/scenario/judge/finding.hpp"
#include "runtime/testing/scenario/judge/promises.hpp"
#include "runtime/testing/scenario/report/event_sentence.hpp"

namespace cafmq::scenario {

namespace {

story with_lanes_merged(story of) {
  for (auto& client : of.clients)
    if (auto* member = std::get_if<member_role>(&client.does); member && !member->lane_of.empty())
      member->group = std::exchange(member->lane_of, {});
  return of;
}

/// Whether the lane was closed at some time between the send of a message and this delivery.
bool was_handed_over(const story& of, const chronicle& run, const std::string& lane,
                     const event& delivery) {
  const auto sent = std::ranges::find(run.events, delivery.message, &event::message)->at;
  bool is_closed = false;
  for (const auto& one : of.steps)
    if (one.at <= delivery.at && std::ranges::count(one.who, lane) > 0)
      is_closed = one.what == deed::close_lane
                  || (is_closed && (one.what != deed::set_lane || one.at >= sent));
  return is_closed;
}

/// The parent gets a message of a lane only by a handover. Two lanes never share one.
verdict each_message_has_one_group(const story& of, const chronicle& run) {
  finding shared;
  std::int64_t in_lanes = 0;
  std::map<std::pair<std::string_view, message_place>, const member_role*> first;
  for (const auto& one : run.events) {
    if (one.what != happening::begun) continue;
    const auto& own =
      std::get<member_role>(std::ranges::find(of.clients, one.who, &client_role::name)->does);
    const bool is_lane = !own.lane_of.empty();
    in_lanes += is_lane ? 1 : 0;
    if (one.place.topic != own.topic) continue;
    const auto& other =
      *first.try_emplace({is_lane ? own.lane_of : own.group, one.place}, &own).first->second;
    if (other.group == own.group) continue;
    if (own.lane_of != other.lane_of
        && was_handed_over(of, run, is_lane ? own.group : other.group, one)
        && shared.excuses(of, allowance::redelivery_after_fault))
      continue;
    shared.add(one.at, one.who, [&] {
      return one.who + " got message " + one.message + " at " + moment_text(one.at)
             + ", which group " + other.group + " had got before";
    });
  }
  shared.examine(in_lanes);
  return shared.as("a message goes to one of a group and its lanes",
                   std::to_string(in_lanes) + " deliveries to lanes");
}

} // namespace

std::map<std::string, std::string> lane_parents(const story& of) {
  std::map<std::string, std::string> result;
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        member && !member->lane_of.empty())
      result.emplace(member->group, member->lane_of);
  return result;
}

std::vector<verdict> judge_with_lanes(const story& of, const chronicle& run) {
  auto verdicts = judge(with_lanes_merged(of), run);
  const evidence apart{of, run};
  for (const auto& own : {queues_are_consumed_in_order(apart), no_queue_has_two_owners(apart)})
    *std::ranges::find(verdicts, own.promise, &verdict::promise) = own;
  verdicts.push_back(each_message_has_one_group(of, run));
  return verdicts;
}

} // namespace cafmq::scenario
