#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/lag/lag_monitor_state_actor.hpp"
#include "actors/broker/protocol/selection_messages.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/storing.hpp"

namespace cafmq::lag_monitoring {

namespace {

/// Entries of consume queues per request. Pulls and replicas share the cold reader.
constexpr std::int64_t scan_budget = std::int64_t{128} * 1024;
/// A longer count ends with an estimate, and the next one continues it.
constexpr std::chrono::milliseconds scan_time_max{500};
/// A stalled disk must not hide the groups: they are then reported without what it has to tell.
constexpr std::chrono::seconds read_time_max{1};

using wanted_times = std::vector<std::pair<watched_pointer, queue_position>>;

void count_soon(pointer self) {
  auto& state = self->state;
  if (!state.counting.empty() && !std::exchange(state.is_counting_due, true))
    self->send(self, continue_counting{});
}

void begin_count(pointer self, const watched_pointer& group) {
  group->waiting = std::exchange(group->waiting_next, {});
  group->scans_until.reset();
  group->tracker.update(group->published, group->facts, self->state.parts.sources);
  self->state.counting.push_back(group);
  count_soon(self);
}

void end_count(pointer self, const watched_pointer& group) {
  group->last_at = self->clock().now();
  auto result = group->tracker.report(group->last_at, self->state.parts.clock());
  result.details.is_paused = group->facts.is_paused;
  group->last = std::make_shared<const reported_group>(std::move(result));
  for (const auto& done : std::exchange(group->waiting, {}))
    done(group->last);
  if (!group->waiting_next.empty()) begin_count(self, group);
}

void read_times(pointer self, const wanted_times& wanted) {
  const auto learn = [=](const store_times& found) {
    for (std::size_t i = 0; i < wanted.size(); ++i)
      wanted[i].first->tracker.learn_time(wanted[i].second,
                                          i < found.times.size() ? found.times[i] : 0);
    self->state.reading_since.reset();
    count_soon(self);
  };
  if (wanted.empty()) return learn({});
  get_store_times request;
  request.messages.reserve(wanted.size());
  for (const auto& [group, message] : wanted)
    request.messages.push_back(message);
  make_request(self, self->state.parts.cold_reader, caf::infinite, std::move(request))
    .then(learn, [=](const caf::error&) { learn({}); });
}

void read_store(pointer self, const std::vector<lag_tracker::planned_scan>& scans,
                const wanted_times& times) {
  auto& state = self->state;
  state.reading_since = self->clock().now();
  if (!state.is_check_due) check_reading(self);
  if (scans.empty()) return read_times(self, times);
  const auto learn = [=](const scanned_selections& found) {
    for (std::size_t i = 0; i < scans.size(); ++i)
      scans[i].learn(i < found.selected.size() ? found.selected[i] : std::nullopt);
    read_times(self, times);
  };
  scan_selections request;
  request.scans.reserve(scans.size());
  for (const auto& one : scans)
    request.scans.push_back(one.scan);
  make_request(self, state.parts.cold_reader, caf::infinite, std::move(request))
    .then(learn, [=](const caf::error&) { learn({}); });
}

} // namespace

void count_lag(pointer self, const watched_pointer& group, on_lag done) {
  group->waiting_next.push_back(std::move(done));
  if (group->waiting.empty()) begin_count(self, group);
}

/// The groups take turns, so that a long count delays no other.
void count_next(pointer self) {
  auto& state = self->state;
  state.is_counting_due = false;
  const auto now = self->clock().now();
  const bool is_stalled = state.reading_since && now - *state.reading_since >= read_time_max;
  if (state.reading_since && !is_stalled) return;
  std::vector<lag_tracker::planned_scan> scans;
  wanted_times times;
  auto budget = scan_budget;
  const auto plan_reads = [&](const watched_pointer& group) {
    if (!group->scans_until) group->scans_until = now + scan_time_max;
    if (now < *group->scans_until)
      if (auto more = group->tracker.next_scans(budget); !more.empty()) {
        std::ranges::move(more, std::back_inserter(scans));
        return true;
      }
    const auto unknown = group->tracker.unknown_times();
    for (const auto& message : unknown)
      times.emplace_back(group, message);
    budget -= std::ssize(unknown) * lag_tracker::record_cost;
    return !unknown.empty();
  };
  for (auto turns = std::min(state.counting.size(), groups_at_once); turns > 0 && budget > 0;
       --turns) {
    const auto group = std::move(state.counting.front());
    state.counting.pop_front();
    if (!is_stalled && plan_reads(group))
      state.counting.push_back(group);
    else
      end_count(self, group);
  }
  if (scans.empty() && times.empty()) return count_soon(self);
  read_store(self, scans, times);
}

/// One reminder serves many reads, because timers cost the main loop.
void check_reading(pointer self) {
  auto& state = self->state;
  state.is_check_due = false;
  if (!state.reading_since) return;
  const auto rest = *state.reading_since + read_time_max - self->clock().now();
  if (rest.count() <= 0) return count_soon(self);
  state.is_check_due = true;
  self->delayed_send(self, rest, check_read{});
}

} // namespace cafmq::lag_monitoring
