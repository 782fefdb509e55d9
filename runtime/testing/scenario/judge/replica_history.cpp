#include "runtime/testing/scenario/judge/replica_history.hpp"

#include <algorithm>

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

/// After a fault, until servers have connected again and exchanged their reports.
constexpr auto reunion_time = 5s;
/// No replica within reach is further behind.
constexpr auto copy_time = 1s;

} // namespace

story_time command_end(const step& what, const story& of, const chronicle& run) {
  auto end = what.at;
  for (const auto& one : run.events)
    if (one.step == &what - of.steps.data()) end = one.at;
  return end;
}

replica_history::replica_history(const story& of, const chronicle& run)
    : run_(run), absences_(absences_of(of, run)) {
  std::erase_if(absences_, [&](const outage& one) {
    return one.is_to_client || (one.latency > 0s && one.latency * 4 < copy_time)
           || is_program(of, one.process)
           || std::ranges::count(of.clients, one.process, &client_role::name) > 0;
  });
  for (const auto& one : run.events)
    if (one.what <= happening::thawed || one.what == happening::leads) lives_.push_back(&one);
  for (const auto& broker : of.brokers)
    if (const auto first = std::ranges::find(lives_, broker.name, &event::who);
        first != lives_.end() && !is_there_at_first(of, broker.name))
      absences_.insert(absences_.begin(), {broker.name, {}, (*first)->at});
  for (const auto& one : of.steps) {
    if (one.what != deed::force_site) continue;
    forced_move move{one, one.at - copy_time, command_end(one, of, run) + reunion_time};
    for (const auto& away : absences_)
      if (away.from <= move.until) move.until = std::max(move.until, away.to + reunion_time);
    for (auto away = absences_.rbegin(); away != absences_.rend(); ++away)
      if (away->to + reunion_time >= move.copied)
        move.copied = std::min(move.copied, away->from - copy_time);
    forced_.push_back(move);
  }
}

bool replica_history::was_reachable(std::string_view replica, story_time from,
                                    story_time to) const {
  return std::ranges::none_of(absences_, [&](const outage& one) {
    const bool has_restarted = last_start(replica, one.to) == one.to;
    return (one.process.empty() || one.process == replica) && one.from <= to
           && one.to + (has_restarted ? 0s : reunion_time) > from;
  });
}

bool replica_history::could_copy(std::string_view master, std::string_view replica,
                                 story_time since, story_time until) const {
  for (const auto& one : absences_)
    if ((one.process.empty() || one.process == master || one.process == replica)
        && one.from <= since + copy_time)
      since = std::max(since, one.to + reunion_time);
  return since + copy_time <= std::min(until, run_.healed);
}

std::string_view replica_history::master_at(std::string_view broker, story_time at) const {
  auto master = broker;
  for (const auto* one : lives_)
    if (one->what == happening::leads && one->place.broker == broker && one->at <= at)
      master = one->who;
  return master;
}

story_time replica_history::last_start(std::string_view process, story_time before) const {
  story_time start{0};
  for (const auto* one : lives_)
    if (one->what == happening::started && one->who == process && one->at <= before)
      start = one->at;
  return start;
}

story_time replica_history::running_time(std::string_view process, story_time from,
                                         story_time to) const {
  story_time total{0};
  bool runs = true;
  for (const auto* one : lives_) {
    if (one->who != process || one->at >= to || one->what == happening::leads) continue;
    if (runs && one->at > from) total += one->at - from;
    from = std::max(from, one->at);
    runs = one->what == happening::started || one->what == happening::thawed;
  }
  return runs && to > from ? total + (to - from) : total;
}

std::optional<allowance> replica_history::both_served(story_time from, story_time to) const {
  for (const auto& one : forced_)
    if (one.by.at <= to && from <= one.until) return allowance::forced_site;
  return std::nullopt;
}

std::optional<allowance> replica_history::left_behind(story_time at, story_time until) const {
  for (const auto& one : forced_)
    if (one.copied <= at && at <= one.until && one.by.at <= until) return allowance::forced_site;
  return std::nullopt;
}

} // namespace cafmq::scenario
