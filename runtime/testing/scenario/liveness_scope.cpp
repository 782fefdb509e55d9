#include "runtime/testing/scenario/liveness_scope.hpp"

#include <algorithm>
#include <cassert>
#include <map>
#include <set>
#include <utility>

#include "runtime/testing/scenario/story_keys.hpp"

namespace cafmq::scenario {

namespace {

/// Whether its group must get each message, from a known time on.
bool is_covered(const story& of, const client_role& client) {
  const bool polls_routes =
    client.sdk == "remoting" || (uses_remoting(client) && !of.has_route_push);
  // A former master forwards for it, but a failed one cannot.
  const bool is_forwarded = !client.imitates.empty() && has_only_planned_steps(of);
  if (polls_routes && !of.proxies && !is_forwarded) return false;
  if (const auto* member = std::get_if<member_role>(&client.does))
    return member->tags == "*" && member->filter.empty() && member->lane_of.empty()
           && member->rejects_every == 0 && member->crashes_every == 0;
  const auto& sender = std::get<sender_role>(client.does);
  return !sender.transactions && sender.asks.count() == 0 && sender.delay_level == 0;
}

/// The faults that are in place, step by step.
class fault_table {
public:
  explicit fault_table(const story& of) : of_(of) {
    for (std::size_t machine = 0; machine < liveness_machines; ++machine)
      for (const auto& process : processes_on(of, machine)) {
        machines_[process] = machine;
        if (!is_there_at_first(of, process)) processes_.emplace(process, deed::kill);
      }
  }

  bool is_server(const std::string& process) const { return machines_.contains(process); }

  void apply(const step& what) {
    if (form_of(what.what).of == step_object::links) return change_links(what);
    for (const auto& process : what.who)
      change_process(what, process);
  }

  /// A faulty link may count against either end.
  bool is_one_machine_faulty() const {
    for (std::size_t machine = 0; machine < liveness_machines; ++machine) {
      const auto is_here = [&](const std::string& process) {
        return is_server(process) && machines_.at(process) == machine;
      };
      if (std::ranges::all_of(processes_, [&](const auto& one) { return is_here(one.first); })
          && std::ranges::all_of(links_, [&](const auto& one) {
               return is_here(one.first.first) || is_here(one.first.second);
             }))
        return true;
    }
    return false;
  }

  /// The cluster cannot notice that only a client lacks its link to the master.
  bool is_client_cut_alone() const {
    const auto is_cut_off = [&](const std::string& replica) {
      return std::ranges::all_of(controllers_of(of_), [&](const std::string& controller) {
        const auto found = links_.find({replica, controller});
        return machines_.at(controller) == machines_.at(replica)
               || (found != links_.end() && found->second == deed::cut);
      });
    };
    const auto is_alone = [&](const std::string& client, const std::string& replica) {
      return !is_server(client) && !broker_name_of(of_, replica).empty() && !is_cut_off(replica);
    };
    return std::ranges::any_of(links_, [&](const auto& one) {
      const auto& [from, to] = one.first;
      return is_alone(from, to) || is_alone(to, from);
    });
  }

private:
  void change_links(const step& what) {
    if (what.who.empty()) return links_.clear();
    const auto change = [&](const std::string& from, const std::string& to) {
      if (what.what == deed::heal)
        links_.erase({from, to});
      else if (auto& known = links_[{from, to}]; known != deed::cut)
        known = what.what;
    };
    change(what.who[0], what.who[1]);
    if (!what.one_way) change(what.who[1], what.who[0]);
  }

  void change_process(const step& what, const std::string& process) {
    const auto set = [&](deed kind, bool is_faulty) {
      if (is_faulty)
        processes_.emplace(process, kind);
      else
        processes_.erase({process, kind});
    };
    switch (what.what) {
      case deed::promote:
      case deed::restart: // it waits until the other machines can do without the node
      case deed::wipe_disk: return;
      case deed::fill_disk:
      case deed::free_disk: return set(deed::fill_disk, !is_repair(what));
      case deed::stall_disk: return set(deed::stall_disk, !is_repair(what));
      case deed::move_clock:
        return set(deed::move_clock, (clocks_[process] += what.by.count()) != 0);
      default: return set(deed::kill, !is_repair(what));
    }
  }

  const story& of_;
  std::map<std::string, std::size_t> machines_;      ///< by process
  std::set<std::pair<std::string, deed>> processes_; ///< `kill` stands for any way not to run
  std::map<std::pair<std::string, std::string>, deed> links_; ///< by direction
  std::map<std::string, std::int64_t> clocks_;                ///< their errors, in ms
};

std::string objection(const step& what, fault_table& faults) {
  const auto is_server = [&](const std::string& process) { return faults.is_server(process); };
  if (!has_trait(what.what, step_trait::keeps_liveness) || what.point
      || (what.who.empty() && what.what != deed::heal))
    return "cannot be combined with pauseAtMost in this form";
  if (form_of(what.what).of != step_object::links && !std::ranges::all_of(what.who, is_server))
    return "names a client, but pauseAtMost needs clients that run all the time";
  faults.apply(what);
  if (!faults.is_one_machine_faulty())
    return "makes a second machine faulty, but pauseAtMost allows one at a time";
  if (faults.is_client_cut_alone())
    return "leaves a client cut from a replica that reaches the controllers, which pauseAtMost "
           "does not allow";
  return {};
}

} // namespace

std::vector<std::string> processes_on(const story& of, std::size_t machine) {
  assert(machine < of.name_servers.size() && machine < controllers_of(of).size());
  std::vector<std::string> processes;
  for (const auto& broker : broker_names(of))
    processes.push_back(members_of(of, broker).at(machine)->name);
  processes.push_back(of.name_servers.at(machine));
  processes.push_back(controllers_of(of).at(machine));
  return processes;
}

bool is_repair(const step& what) {
  return what.what == deed::start || what.what == deed::thaw || what.what == deed::heal
         || what.what == deed::free_disk || (what.what == deed::stall_disk && what.by.count() == 0);
}

bool has_only_planned_steps(const story& of) {
  return !of.steps.empty() && std::ranges::all_of(of.steps, [](const step& one) {
    return one.what == deed::promote || one.what == deed::restart || one.what == deed::stop
           || one.what == deed::start;
  });
}

std::vector<config_fault> check_liveness_scope(const story& of) {
  for (const auto& client : of.clients)
    if (!is_covered(of, client))
      return {{"", "clients." + client.name,
               "cannot be combined with pauseAtMost, which covers no filters, lanes, transactions, "
               "requests, delay levels, rejected messages or remoting without proxies",
               ""}};
  fault_table faults{of};
  if (!faults.is_one_machine_faulty())
    return {{"", "pauseAtMost", "needs two machines that run from the beginning", ""}};
  for (std::size_t i = 0; i < of.steps.size(); ++i)
    if (auto sentence = objection(of.steps[i], faults); !sentence.empty())
      return {{"", "steps[" + std::to_string(i) + "]." + std::string{form_of(of.steps[i].what).key},
               std::move(sentence), ""}};
  return {};
}

} // namespace cafmq::scenario
