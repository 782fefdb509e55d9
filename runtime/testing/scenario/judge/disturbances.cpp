#include "runtime/testing/scenario/judge/disturbances.hpp"

#include <algorithm>
#include <span>

#include "runtime/testing/scenario/judge/replica_history.hpp"
#include "runtime/testing/scenario/repairs.hpp"
#include "runtime/testing/scenario/step_table.hpp"

namespace cafmq::scenario {

namespace {

/// If the process that ended with this event was a master, when its broker name had one again. That
/// can be after its restart, also without controllers if it waits for a slave. Otherwise the time
/// of the event.
story_time next_election(const story& of, const chronicle& run, std::size_t index) {
  const auto& end = run.events[index];
  const auto broker = broker_name_of(of, end.who);
  std::string_view master;
  for (std::size_t i = 0; i < run.events.size() && !broker.empty(); ++i) {
    const auto& one = run.events[i];
    if (one.what != happening::leads || broker_name_of(of, one.who) != broker) continue;
    if (i > index) return master == end.who ? one.at : end.at;
    master = one.who;
  }
  return end.at;
}

} // namespace

disturbances::disturbances(const story& of, const chronicle& run) : story_(of), run_(run) {
  for (std::size_t i = 0; i < run.events.size(); ++i)
    if (const auto& one = run.events[i]; one.what == happening::step_done)
      add_step(i);
    else if (one.what != happening::started && one.what < happening::thawed)
      add_process_event(i);
    else if (one.what == happening::said && one.text == lost_response_text)
      periods_.push_back({one.who, one.at, one.at});
}

bool disturbances::is_client(std::string_view process) const {
  return std::ranges::count(story_.clients, process, &client_role::name) > 0
         || is_program(story_, std::string{process});
}

const step* disturbances::step_done_by(const event& what) const {
  const auto index = static_cast<std::size_t>(what.step);
  return what.what == happening::step_done && index < story_.steps.size() ? &story_.steps[index]
                                                                          : nullptr;
}

void disturbances::add_process_event(std::size_t index) {
  const auto& fault = run_.events[index];
  const auto later = std::span{run_.events}.subspan(index + 1);
  const auto back = std::ranges::find_if(later, [&](const event& one) {
    return one.who == fault.who
           && (one.what == happening::started || one.what == happening::thawed);
  });
  const bool hits_client = is_client(fault.who);
  // A server that stops lets its clients go before it has ended.
  const auto number = static_cast<std::size_t>(fault.step);
  const auto* cause = number < story_.steps.size() ? &story_.steps[number] : nullptr;
  const bool is_stop =
    cause != nullptr && cause->what == deed::stop && !cause->point && !hits_client;
  auto to = back == later.end() ? run_.healed : back->at;
  if (fault.what <= happening::lost_power) to = std::max(to, next_election(story_, run_, index));
  periods_.push_back({hits_client ? std::string_view{fault.who} : "",
                      is_stop ? std::min(cause->at, fault.at) : fault.at, to,
                      hits_client && fault.what == happening::stopped,
                      fault.text == listener_crash_text});
}

void disturbances::add_step(std::size_t index) {
  const auto& done = run_.events[index];
  const auto* fault = step_done_by(done);
  // Without a step, the simulated operator has acted at the end.
  if (fault == nullptr) return periods_.push_back({{}, done.at, done.at});
  // A group keeps what it has finished when it changes between pop and pull.
  if (disturbs(fault->what, step_disturbs::nothing) || fault->what == deed::switch_mode) return;
  auto to = done.at;
  // The operator's command goes on in the background.
  if (disturbs(fault->what, step_disturbs::sites)) to = command_end(*fault, story_, run_);
  if (is_lasting(*fault)) {
    const auto later = std::span{run_.events}.subspan(index + 1);
    const auto repair = std::ranges::find_if(later, [&](const event& one) {
      return step_done_by(one) != nullptr && ends(*step_done_by(one), *fault);
    });
    const auto last = disturbs(fault->what, step_disturbs::routes)
                        ? run_.healed
                        : std::max(repair_time(run_), done.at);
    to = (repair == later.end() ? last : repair->at) + fault->by;
  }
  const auto from = fault->point ? done.at : std::min(fault->at, done.at);
  if (form_of(fault->what).of == step_object::groups) return periods_.push_back({{}, from, to});
  bool has_client = false;
  for (const auto& name : fault->who)
    if (is_client(name)) {
      periods_.push_back({name, from, to});
      has_client = true;
    }
  const auto is_server = [&](const std::string& name) { return !is_client(name); };
  if (!has_client
      || (!disturbs(fault->what, step_disturbs::link)
          && std::ranges::any_of(fault->who, is_server)))
    periods_.push_back({{}, from, to});
}

bool disturbances::concern(const std::vector<std::string_view>& clients, story_time from,
                           story_time to) const {
  return std::ranges::any_of(periods_, [&](const period& one) {
    return !one.is_clean_stop && one.from <= to && one.to >= from
           && (one.client.empty() || std::ranges::count(clients, one.client) > 0);
  });
}

bool disturbances::interrupt(const std::vector<std::string_view>& clients, story_time from,
                             story_time to) const {
  return concern(clients, from, to) || std::ranges::any_of(periods_, [&](const period& one) {
           return one.from <= to && one.to >= from && std::ranges::count(clients, one.client) > 0;
         });
}

std::int64_t disturbances::attempts_hit(const std::vector<std::string_view>& clients,
                                        story_time from, story_time interval) const {
  std::int64_t count = 0;
  for (const auto& one : periods_)
    if (!one.is_listener_crash && one.to >= from
        && (one.client.empty() || std::ranges::count(clients, one.client) > 0))
      count += 1 + (one.to - std::max(one.from, from) + interval - story_time{1}) / interval;
  return count;
}

std::vector<std::string_view> consumers_of(const story& of, std::string_view group) {
  std::vector<std::string_view> names;
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        member != nullptr && member->group == group)
      names.emplace_back(client.name);
  return names;
}

} // namespace cafmq::scenario
