#include <algorithm>
#include <utility>

#include "actors/broker/metadata_store/metadata_files.hpp"
#include "actors/support/log_redirection.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/topic_stats.hpp"
#include "runtime/testing/scenario/sdk/sdk_client.hpp"
#include "runtime/testing/scenario/step_table.hpp"
#include "runtime/testing/scenario/step_targets.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/virtual/bit_flips.hpp"
#include "runtime/testing/scenario/virtual/disk_wounds.hpp"
#include "runtime/testing/scenario/virtual/virtual_backend.hpp"

namespace cafmq::scenario {

namespace {

using simulation::faulty_directory;
using simulation::link_state;

bool may_change_master(deed what) {
  return what == deed::stop || what == deed::kill || what == deed::freeze || what == deed::power_cut
         || what == deed::cut || what == deed::promote || what == deed::fill_disk
         || what == deed::stall_disk || what == deed::restart;
}

} // namespace

caf::error virtual_backend::act(const step& what) {
  const log::redirection logging{log_};
  const auto index = index_of(scenario_, what);
  if (what.point) {
    points_.push_back({what, index});
    watch_log(what.point->broker);
    return {};
  }
  // An isolation has a cut for each client, after those of the nodes.
  const bool is_cut_from_client = what.what == deed::cut && !what.title.empty()
                                  && what.who.size() == 2 && clients_.contains(what.who[1]);
  if (may_change_master(what.what) && !is_cut_from_client && !has_lanes(scenario_))
    for (const auto& broker : broker_names(scenario_))
      if (uses_controllers(broker)) records_.note_replicated_offsets(broker);
  step_ = index;
  const bool is_mistake = has_trait(what.what, step_trait::needs_tier);
  auto problem = is_mistake ? make_tier_mistake(what) : carry_out(what);
  step_ = -1;
  return problem;
}

bool virtual_backend::admits(const step& what) {
  const auto reason = single_fault_.admit(what);
  if (!reason.empty())
    tell({.what = happening::said,
          .who = what.who.empty() ? "" : what.who.front(),
          .text = std::string{left_out_text} + to_text(what) + ", because " + reason,
          .tag = event_tag::step_left_out});
  return reason.empty();
}

caf::error virtual_backend::carry_out(const step& what) {
  if (!admits(what)) return {};
  if (what.what == deed::stop && (needs_skips(scenario_) || has_step(scenario_, {deed::retain})))
    for (const auto& broker : broker_names(scenario_)) // before messages can expire
      records_.note_progress(master_of(broker));
  if (has_trait(what.what, step_trait::by_operator) || simulated_operator::runs(what.what))
    return operate(what);
  switch (what.what) {
    case deed::power_cut:
      for (const auto& name : what.who)
        if (cluster_.runs(name)) tell({{}, happening::lost_power, name});
      records_.around(what.who, allowance::unflushed, [&] { cluster_.power_cut(what.who); });
      return {};
    case deed::cut:
    case deed::heal:
    case deed::delay:
    case deed::lose: change_links(what); break;
    case deed::create_topic:
    case deed::delete_topic:
      operator_.leave_topic(what.topic);
      if (const auto problem = topics_.carry_out(what, broker_names(scenario_))) {
        tell(step_result("", to_text(what), sentence(problem)));
        return {};
      }
      break;
    case deed::promote:
      for (const auto& name : what.who)
        promote(name, step_);
      return {};
    case deed::replay:
      for (const auto& group : what.who)
        replay(group);
      break;
    case deed::set_lane:
    case deed::close_lane:
    case deed::pause:
    case deed::resume:
    case deed::limit: return change_groups(what);
    case deed::lose_response:
      for (const auto& name : what.who)
        if (cluster_.runs(name)) cluster_.system.send(clients_.at(name).sdk, lose_response{});
      break;
    case deed::move_clock:
      records_.look();
      for (const auto& name : what.who)
        cluster_.move_clock(name, what.by);
      break;
    case deed::fail_tier:
    case deed::slow_tier:
    case deed::fill_disk:
    case deed::free_disk:
    case deed::slow_disk:
    case deed::stall_disk:
    case deed::tear_disk:
    case deed::damage_disk:
    case deed::wipe_disk:
      for (const auto& name : what.who)
        if (const auto problem = change_disk(what, name)) {
          tell(step_result(name, to_text(what), sentence(problem)));
          return {};
        }
      break;
    default:
      for (const auto& name : what.who)
        if (auto problem = change_process(what, name)) return problem;
      return {};
  }
  tell({{}, happening::step_done, what.who.empty() ? "" : what.who.front(), {}, {}, to_text(what)});
  return {};
}

caf::error virtual_backend::change_process(const step& what, const std::string& name) {
  if (what.what == deed::start) return start(name);
  if (!cluster_.runs(name)) return {};
  switch (what.what) {
    case deed::stop: stop(name); break;
    case deed::kill:
      tell({{}, happening::killed, name});
      cluster_.kill(name);
      break;
    case deed::freeze:
      tell({{}, happening::frozen, name});
      cluster_.freeze(name);
      break;
    case deed::thaw:
      tell({{}, happening::thawed, name});
      cluster_.freeze(name, false);
      break;
    default: break;
  }
  return {};
}

/// A client says goodbye first, which takes time, while everybody else goes on.
void virtual_backend::stop(const std::string& name) {
  const auto found = clients_.find(name);
  if (found == clients_.end()) {
    note_commits(name);
    cluster_.stop(name);
    return tell({{}, happening::stopped, name});
  }
  const auto index = step_;
  const auto end = [this, name, index] {
    if (!cluster_.runs(name)) return;
    cluster_.stop(name);
    tell({{}, happening::stopped, name, {}, {}, {}, index});
  };
  cluster_.freeze(name, false);
  auto& client = found->second;
  if (client.sdk)
    cluster_.system.request_then(client.sdk, close_consumer{}, end);
  else if (client.popping)
    cluster_.system.request_then(client.popping, close_consumer{}, end);
  else if (client.consumer)
    cluster_.system.request_then(client.consumer, close_consumer{}, end);
  else
    cluster_.system.request_then(client.producer, close_producer{}, end);
}

/// Each master moves it, as soon as the members have given their queues back.
void virtual_backend::replay(const std::string& group) {
  const auto reset = [&](const std::string& broker, const std::string& topic) {
    const auto master = master_of(broker);
    caf::expected<topic_stats> stats = make_error(errc::broker_not_exist);
    if (!master.empty())
      stats = cluster_.system.await<topic_stats>(cluster_.broker(master), get_topic_stats{{topic}},
                                                 std::chrono::seconds{1});
    const auto left_out = [group, broker, index = step_](const std::string& why) {
      const auto text = std::string{left_out_text} + "the reset on " + broker + ", because " + why;
      return tagged(event_tag::step_left_out,
                    event{{}, happening::said, group, {}, {}, text, index});
    };
    if (!stats) return tell(left_out(sentence(stats.error())));
    open_resets_.emplace(master, left_out("its master has exited"));
    const auto note = [this, left_out, index = step_,
                       master](const caf::expected<offsets_committed>& result) {
      const auto open = std::ranges::find_if(open_resets_, [&](const auto& one) {
        return one.first == master && one.second.step == index;
      });
      if (open != open_resets_.end()) open_resets_.erase(open);
      if (!result) tell(left_out(sentence(result.error())));
    };
    reset_offsets back{{group}, {}};
    for (const auto& [id, bounds] : stats->queues)
      back.positions.push_back({local_queue{{topic}, id}, bounds.min, {}});
    cluster_.system.request_then<offsets_committed>(cluster_.broker(master), back, note);
  };
  for (const auto& topic : topics_consumed_by(scenario_, group))
    for (const auto& broker : broker_names(scenario_))
      reset(broker, topic);
}

/// The leading controller sees to it, while everybody goes on.
void virtual_backend::promote(const std::string& member, int index) {
  const auto end = [this, member, index](const std::string& problem) {
    tell({.what = happening::step_done,
          .who = member,
          .text = member + (problem.empty() ? " was promoted" : " was not promoted: " + problem),
          .step = index,
          .tag = problem.empty() ? event_tag::none : event_tag::step_failed});
  };
  const auto broker = broker_name_of(scenario_, member);
  const auto members = members_of(scenario_, broker);
  const auto is_member = [&](const broker_role* one) { return one->name == member; };
  const promote_member wanted{{broker},
                              1 + (std::ranges::find_if(members, is_member) - members.begin())};
  for (const auto& name : is_in_standby_site(scenario_, member) ? scenario_.standby_controllers
                                                                : controllers_of(scenario_)) {
    if (!answers(name)) continue;
    const auto controller = cluster_.controller(name);
    const auto now = cluster_.system.ask<controller_status>(controller, get_controller_status{});
    if (now && now->id == now->leader)
      return cluster_.system.request_then<reign>(
        controller, wanted,
        [end](const caf::expected<reign>& done) { end(done ? "" : sentence(done.error())); });
  }
  end("the controllers have no leader");
}

void virtual_backend::change_links(const step& what) {
  const auto& usual = cluster_.network.usual;
  const auto how = [&](link_state& state) {
    switch (what.what) {
      case deed::cut: state.is_cut = true; break;
      case deed::delay: state.latency = usual.latency + what.by; break;
      case deed::lose: state.lost_percent = static_cast<int>(what.amount); break;
      default: state = usual; break;
    }
  };
  const auto change = [&](const std::string& from, const std::string& to) {
    cluster_.change_link(from, to, how);
    if (!what.one_way) cluster_.change_link(to, from, how);
  };
  if (what.who.size() == 2) {
    for (const auto& from : processes_at(scenario_, what.who[0]))
      for (const auto& to : processes_at(scenario_, what.who[1]))
        if (from != to) change(from, to);
    return;
  }
  // No client talks to another one.
  std::vector<const std::string*> nodes;
  for (const auto& name : processes_)
    if (!clients_.contains(name)) nodes.push_back(&name);
  for (const auto* node : nodes)
    for (const auto& other : processes_)
      if (&other > node || clients_.contains(other)) change(*node, other);
}

caf::error virtual_backend::change_disk(const step& what, const std::string& broker) {
  auto& disk = cluster_.disk(broker);
  const bool is_broker = !broker_name_of(scenario_, broker).empty();
  caf::error problem;
  switch (what.what) {
    case deed::fail_tier: cluster_.bucket.links[broker].failing_percent = what.amount; break;
    case deed::slow_tier: cluster_.bucket.links[broker].delay = what.by; break;
    case deed::fill_disk:
      disk.now.bytes_left = 0;
      disk.now.used_percent = 100;
      if (is_broker) cluster_.metadata(broker).is_failing = true;
      break;
    case deed::free_disk:
      disk.now.bytes_left = -1;
      disk.now.used_percent = 0;
      if (is_broker) cluster_.metadata(broker).is_failing = false;
      break;
    case deed::slow_disk:
      disk.now.on_sync = nullptr;
      if (what.by.count() > 0)
        disk.now.on_sync = [this, by = what.by] { cluster_.system.pass_under_way(by); };
      break;
    case deed::stall_disk: cluster_.stall_disk(broker, what.by); break;
    case deed::damage_disk:
      damaged_[broker] += what.amount;
      if (!cluster_.runs(broker)) damage(broker);
      break;
    case deed::tear_disk:
      if (cluster_.runs(broker)) break;
      records_.around({broker}, allowance::torn_log,
                      [&] { problem = tear_log(disk, what.amount, random_); });
      break;
    default:
      if (cluster_.runs(broker)) break;
      records_.replace(broker, [&] { cluster_.wipe(broker); });
      if (std::ranges::count(controllers_of(scenario_), broker) == 0) break;
      settings_.change(what, broker);
      cluster_.add_controller(broker, settings_.of(broker)->controller);
      break;
  }
  return problem;
}

/// What a broker has in memory stays sound, whatever the disk does: it meets the damage at its next
/// start.
void virtual_backend::damage(const std::string& broker) {
  const auto messages = std::exchange(damaged_[broker], 0);
  if (messages == 0) return;
  caf::error problem;
  std::vector<std::string> places;
  records_.around({broker}, allowance::corrupt_record, [&] {
    if (scenario_.is_strict)
      places = flip_anywhere(cluster_.disk(broker), cluster_.metadata(broker), messages, random_);
    else
      problem = damage_log(cluster_.disk(broker), messages, random_);
  });
  for (const auto& place : places)
    tell({{}, happening::said, broker, {}, {}, "the disk flips " + place});
  if (problem)
    tell({.what = happening::step_done,
          .who = broker,
          .text = "no record was corrupted: " + sentence(problem),
          .tag = event_tag::step_failed});
}

// -- moments in a broker's work -------------------------------------------------------------------

void virtual_backend::watch_log(const std::string& broker) {
  const bool is_awaited = std::any_of(points_.begin(), points_.end(), [&](const auto& one) {
    return one.what.point->broker == broker;
  });
  if (!is_awaited || !cluster_.runs(broker)) return;
  cluster_.disk(broker).now.on_work = [this, broker](faulty_directory::moment what,
                                                     const std::string& path) {
    if (!path.starts_with("commitlog")) return;
    switch (what) {
      case faulty_directory::moment::before_write:
        return reached(log_moment::before_append, broker);
      case faulty_directory::moment::after_write: return reached(log_moment::after_append, broker);
      case faulty_directory::moment::after_sync: return reached(log_moment::after_sync, broker);
    }
  };
  cluster_.metadata(broker).on_replace = [this, broker](const std::string& name) {
    if (name == offsets_file) reached(log_moment::before_offsets, broker);
  };
}

void virtual_backend::reached(log_moment what, const std::string& broker) {
  const auto due = std::find_if(points_.begin(), points_.end(), [&](const auto& one) {
    return one.what.point->what == what && one.what.point->broker == broker && now() >= one.what.at;
  });
  if (due == points_.end()) return;
  const auto waiting = *due;
  points_.erase(due);
  auto others = waiting.what;
  others.point.reset();
  const auto self = std::find(others.who.begin(), others.who.end(), broker);
  const bool dies =
    self != others.who.end() && (others.what == deed::kill || others.what == deed::power_cut);
  if (dies) {
    if (!admits(others)) return;
    const bool loses_power = others.what == deed::power_cut;
    others.who.erase(self);
    tell({{},
          loses_power ? happening::lost_power : happening::killed,
          broker,
          {},
          {},
          {},
          waiting.index});
    if (loses_power) records_.will_lose_power(broker);
    cluster_.kill_at_this_point(broker, loses_power);
  }
  if (dies && others.who.empty()) return;
  cluster_.system.later({}, [this, others, index = waiting.index] {
    const auto interrupted = std::exchange(step_, index); // a step may be waiting for an answer
    if (const auto problem = carry_out(others))
      tell(tagged(event_tag::step_failed,
                  {{}, happening::step_done, "", {}, {}, "a step failed: " + sentence(problem)}));
    step_ = interrupted;
  });
}

} // namespace cafmq::scenario
