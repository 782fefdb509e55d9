#include "runtime/testing/scenario/judge/disturbances.hpp"

#include <algorithm>
#include <span>

namespace cafmq::scenario {

namespace {

bool is_harmless(const step& what) {
  return what.what == deed::create_topic || sets_flow(what.what) || what.what == deed::back_up
         || what.what == deed::configure || what.what == deed::recall || what.what == deed::heal
         || what.what == deed::free_disk || what.what == deed::lose_response; // until it happens
}

bool is_about_links(const step& what) {
  return what.what == deed::cut || what.what == deed::delay || what.what == deed::lose;
}

bool lasts(const step& what) {
  const bool slows =
    what.what == deed::slow_disk || what.what == deed::stall_disk || what.what == deed::slow_tier;
  return is_about_links(what) || what.what == deed::fill_disk || what.what == deed::drain
         || (slows && what.by.count() > 0) || (what.what == deed::fail_tier && what.amount > 0);
}

/// Pre: `fault` lasts.
bool ends(const step& later, const step& fault) {
  const bool has_same_object = std::ranges::is_permutation(later.who, fault.who);
  if (is_about_links(fault))
    return later.what == deed::heal && (later.who.empty() || has_same_object)
           && (!later.one_way || (fault.one_way && later.who == fault.who));
  if (fault.what == deed::fill_disk) return later.what == deed::free_disk && has_same_object;
  if (fault.what == deed::drain) return later.what == deed::cancel_drain && has_same_object;
  return later.what == fault.what && has_same_object && !lasts(later);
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
  return std::ranges::count(story_.clients, process, &client_role::name) > 0;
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
  periods_.push_back({hits_client ? std::string_view{fault.who} : "",
                      is_stop ? std::min(cause->at, fault.at) : fault.at,
                      back == later.end() ? run_.healed : back->at,
                      hits_client && fault.what == happening::stopped});
}

void disturbances::add_step(std::size_t index) {
  const auto& done = run_.events[index];
  const auto* fault = step_done_by(done);
  // Without a step, the simulated operator has acted at the end.
  if (fault == nullptr) return periods_.push_back({{}, done.at, done.at});
  if (is_harmless(*fault)) return;
  auto to = done.at;
  // The operator's command goes on in the background.
  if (fault->what == deed::promote_site || fault->what == deed::force_site) to = run_.healed;
  if (lasts(*fault)) {
    const auto later = std::span{run_.events}.subspan(index + 1);
    const auto repair = std::ranges::find_if(later, [&](const event& one) {
      return step_done_by(one) != nullptr && ends(*step_done_by(one), *fault);
    });
    const auto last = fault->what == deed::drain ? run_.healed : std::max(run_.ended, done.at);
    to = (repair == later.end() ? last : repair->at) + fault->by;
  }
  const auto from = fault->point ? done.at : std::min(fault->at, done.at);
  bool has_client = false;
  for (const auto& name : fault->who)
    if (is_client(name)) {
      periods_.push_back({name, from, to});
      has_client = true;
    }
  const auto is_server = [&](const std::string& name) { return !is_client(name); };
  if (!has_client || (!is_about_links(*fault) && std::ranges::any_of(fault->who, is_server)))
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

std::vector<std::string_view> consumers_of(const story& of, std::string_view group) {
  std::vector<std::string_view> names;
  for (const auto& client : of.clients)
    if (const auto* member = std::get_if<member_role>(&client.does);
        member != nullptr && member->group == group)
      names.emplace_back(client.name);
  return names;
}

} // namespace cafmq::scenario
