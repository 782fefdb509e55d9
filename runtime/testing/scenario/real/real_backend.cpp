#include "runtime/testing/scenario/real/real_backend.hpp"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "messages/errors.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/own_program.hpp"
#include "runtime/system/resource_limits.hpp"
#include "runtime/testing/scenario/cluster/cluster_setup.hpp"
#include "runtime/testing/scenario/deploy_steps.hpp"
#include "runtime/testing/scenario/final_state.hpp"
#include "runtime/testing/scenario/judge/queue_of_place.hpp"
#include "runtime/testing/scenario/real/event_line.hpp"
#include "runtime/testing/scenario/repairs.hpp"
#include "runtime/testing/scenario/step_table.hpp"
#include "runtime/testing/scenario/story_file.hpp"
#include "runtime/testing/scenario/story_keys.hpp"
#include "runtime/testing/scenario/story_message.hpp"

namespace cafmq::scenario {

namespace {

constexpr std::chrono::seconds start_limit{30};
/// Members have shared their queues long before, unless something is wrong.
constexpr std::chrono::seconds join_limit{5};

caf::error refusal(std::string why) { return make_error(errc::invalid_parameter, std::move(why)); }

const member_role* as_member(const client_role& client) {
  return std::get_if<member_role>(&client.does);
}

/// The body of an application's message may look like one of ours.
bool is_sent_in(const story& of, const std::string& message) {
  return of.applications.empty()
         || std::ranges::count(of.clients, message.substr(0, message.find(' ')), &client_role::name)
              > 0;
}

/// The part of a step that real processes cannot do; empty: none.
std::string needs_virtual_time(const step& what) {
  if (what.point) return "a step at a commit log event";
  return has_trait(what.what, step_trait::virtual_only) ? std::string{form_of(what.what).key} : "";
}

caf::error check_for_real_processes(const story& of) {
  const std::string end = " only works in virtual time; omit --real";
  for (const auto& one : of.steps)
    if (const auto what = needs_virtual_time(one); !what.empty())
      return refusal(
        (one.line > 0 ? "line " + std::to_string(one.line) + ": " : "").append(what).append(end));
  for (const auto& one : of.clients)
    if (const auto* sender = std::get_if<sender_role>(&one.does);
        sender && sender->sends_per_key > 0)
      return refusal("sendsPerKey of " + one.name + end);
  if (has_sdk_clients(of))
    return refusal("a client with sdk is a model, and" + end
                   + R"(, or start the real client with "run")");
  for (const auto& one : of.clients)
    if (!one.imitates.empty()) return refusal("imitates" + end);
  if (has_remoting_clients(of) && !of.has_route_push) return refusal(R"("routePush": false)" + end);
  return {};
}

/// Starts only a few at a time, so that hundreds do not starve the nodes. Returns why one is not
/// ready.
std::string start_in_turn(process_table& processes, const std::set<std::string>& names) {
  const auto at_once = std::size_t{2} * usable_cores();
  const auto limit = [] { return std::chrono::steady_clock::now() + start_limit; };
  std::vector<std::string> started;
  for (const auto& name : names) {
    if (started.size() >= at_once)
      if (auto problem = processes.await_ready({started[started.size() - at_once]}, limit());
          !problem.empty())
        return problem;
    processes.start(started.emplace_back(name));
  }
  return processes.await_ready(started, limit());
}

/// Call it in a handler. The system may refuse a process or a socket.
caf::error caught_error() {
  try {
    throw;
  } catch (const story_stopped&) {
    throw;
  } catch (const std::exception& problem) {
    return make_error(errc::io_error, problem.what());
  }
}

} // namespace

std::unique_ptr<backend> make_real_backend(const real_backend_options& options) {
  return std::make_unique<real_backend>(options);
}

real_backend::real_backend(const real_backend_options& options)
    : folder_(options.folder), where_{folder_.path(),
                                      options.program.empty()
                                        ? std::filesystem::weakly_canonical(own_program()).string()
                                        : options.program,
                                      options.is_stopped} {}

real_backend::~real_backend() {
  test_clients_.reset();                             // they leave their groups first
  if (processes_ != nullptr) processes_->kill_all(); // the operator must not wait for a frozen node
}

/// A scenario with only this client, for its next start.
void real_backend::write_client(client_role client) {
  const auto topic = std::visit([](const auto& role) { return role.topic; }, client.does);
  if (auto* member = std::get_if<member_role>(&client.does)) member->lane_of.clear();
  if (const auto group = producer_group_of(scenario_, client);
      group != client.name && setting(client.settings, "producerGroup").empty())
    client.settings.push_back("producerGroup=" + group);
  story alone;
  alone.name_servers = scenario_.name_servers;
  alone.brokers = {{scenario_.brokers.front().name}};
  alone.topics = {{.name = topic, .type = type_of_topic(scenario_, topic)}};
  alone.clients = {client};
  const auto& files = cluster_->files();
  write_private_file(files.file_of(client.name), write_story(alone));
  processes_->add_client(client.name, files.file_of(client.name),
                         uses_remoting(client) ? files.application_file() : files.operator_file());
}

caf::error real_backend::open(const story& of) try {
  if (auto why = check_for_real_processes(of)) return why;
  scenario_ = of;
  processes_ = &cluster_.emplace(scenario_, where_).processes();
  stores_.emplace(*cluster_);
  tier_.emplace(*cluster_);
  applications_.emplace(scenario_, *cluster_);
  for (const auto& client : scenario_.clients)
    write_client(client);
  cluster_->start();
  look_.emplace(cluster_->operator_client());
  operator_.emplace(scenario_, cluster_->files(), cluster_->operator_client());
  for (const auto& topic : scenario_.topics)
    if (auto problem = add_topic(topic)) return problem;
  auto problem = operator_->create_groups();
  if (!problem.empty()) return refusal(problem);
  std::set<std::string> clients;
  for (const auto& client : scenario_.clients)
    if (is_there_at_first(scenario_, client.name)) clients.insert(client.name);
  problem = start_in_turn(*processes_, clients);
  if (!problem.empty()) return refusal(problem);
  for (const auto& client : scenario_.clients)
    if (as_member(client) != nullptr) processes_->begin(client.name);
  cluster_->await([&] { return has_shared_queues(clients) ? "" : "queues have no owner"; },
                  join_limit);
  applications_->start();
  begin_ = steady::now();
  for (const auto& client : scenario_.clients)
    if (as_member(client) == nullptr) processes_->begin(client.name);
  return {};
} catch (...) {
  return caught_error();
}

caf::error real_backend::add_topic(const topic_role& topic) {
  const auto is_up = [&](const std::string& broker) { return !master_of(broker).empty(); };
  const auto runs = [&](const std::string& broker) {
    return cluster_->has_running_replica(broker);
  };
  auto places = topic.brokers;
  if (places.empty() && std::ranges::any_of(broker_names(scenario_), runs)) places = {""}; // all
  for (const auto& broker : places)
    if (broker.empty() || is_up(broker)) // else it comes later
      if (const auto problem =
            ensure_topic(cluster_->operator_client(), scenario_, topic, broker, runs);
          !problem.empty())
        return refusal("topic " + topic.name + ": " + problem);
  return {};
}

test_clients& real_backend::clients() {
  return test_clients_ ? *test_clients_ : test_clients_.emplace(scenario_, *cluster_, *look_);
}

bool real_backend::is_running(const std::string& process) {
  return test_clients_ && test_clients_->has(process) ? test_clients_->is_running(process)
                                                      : processes_->is_running(process);
}

caf::error real_backend::await_ready(const std::string& process) {
  if (test_clients_ && test_clients_->has(process)) return {};
  auto problem = processes_->await_ready({process}, steady::now() + start_limit);
  return problem.empty() ? caf::error{} : refusal(std::move(problem));
}

story_time real_backend::now() const {
  return std::chrono::duration_cast<story_time>(steady::now() - begin_);
}

bool real_backend::pass_until(story_time time, const std::function<bool()>& condition) {
  constexpr std::chrono::milliseconds poll_interval{1};
  while (!condition || !condition()) {
    if (now() >= time) return false;
    processes_->wait_until(begin_ + (condition ? std::min(time, now() + poll_interval) : time));
  }
  return true;
}

caf::error real_backend::act(const step& what) try {
  for (const auto& name : what.who)
    if (test_clients_ && test_clients_->has(name)) return test_clients_->act(what, name);
  const int index = index_of(scenario_, what);
  const auto object = form_of(what.what).of;
  if (has_trait(what.what, step_trait::needs_stopped_node) || what.what == deed::damage_disk)
    return harm_disk(what, index);
  if (object == step_object::processes) {
    processes_->set_step(index);
    if (what.what == deed::kill) processes_->kill(what.who);
    for (const auto& name : what.who)
      change_process(what.what, name);
    if (what.is_final) // a frozen process would not notice the signal
      for (const auto& name : what.who)
        processes_->thaw(name);
    processes_->set_step(-1);
  } else if (object == step_object::links) {
    events_.push_back(step_done(what, index));
    change_links(what);
  } else if (what.what == deed::configure || what.what == deed::join_controllers
             || what.what == deed::switch_mode) {
    for (const auto& name : what.who)
      reconfigure(what, name);
    events_.push_back(step_done(what, index));
  } else if (has_trait(what.what, step_trait::needs_tier) && object == step_object::brokers) {
    for (const auto& name : what.who) {
      const auto problem = tier_->apply(what, name, system_random());
      if (!problem && what.what == deed::run_copy)
        operator_->promote_copy(what, index, tier_->last_copy(), tier_->last_name_server());
      else
        events_.push_back(step_done(what, index, problem ? cafmq::sentence(problem) : ""));
    }
  } else {
    operator_->run(what, index);
  }
  return {};
} catch (...) {
  return caught_error();
}

void real_backend::change_process(deed what, const std::string& name) {
  if (what == deed::start) start(name);
  if (what == deed::stop) processes_->stop(name);
  if (what == deed::freeze) processes_->freeze(name);
  if (what == deed::thaw) processes_->thaw(name);
}

void real_backend::change_links(const step& what) {
  if (what.who.empty()) return cluster_->relay().apply(what);
  auto link = what;
  for (const auto& from : processes_at(scenario_, what.who[0]))
    for (const auto& to : processes_at(scenario_, what.who[1])) {
      link.who = {from, to};
      if (from != to) cluster_->relay().apply(link);
    }
}

void real_backend::reconfigure(const step& what, const std::string& name) {
  if (what.what != deed::switch_mode) return cluster_->files().change(what, name);
  for (auto client : scenario_.clients)
    if (auto* member = std::get_if<member_role>(&client.does); member && member->group == name) {
      member->pops = what.by;
      write_client(client);
    }
}

caf::error real_backend::run_checks(std::chrono::milliseconds limit) try {
  if (!applications_->have_checks()) return {};
  for (const auto& client : scenario_.clients)
    if (as_member(client) == nullptr) processes_->finish(client.name);
  applications_->stop_senders();
  const auto can_serve = [&](const std::string& name) {
    return cluster_->has_running_replica(name);
  };
  cluster_->await(
    [&] {
      if (auto problem = unsent(); !problem.empty()) return problem;
      return std::ranges::all_of(broker_names(scenario_), can_serve)
               ? pending(live_cluster{cluster_->client_during_faults()})
               : std::string{};
    },
    limit + longest_delay(scenario_));
  applications_->finish_during_faults(2 * limit);
  collect();
  applications_->run_checks(events_, operator_->audit());
  return {};
} catch (...) {
  return caught_error();
}

caf::error real_backend::repair() try {
  const auto lost = lost_nodes(scenario_);
  processes_->kill(lost); // those that are frozen or isolated
  change_links({.what = deed::heal});
  const auto revive = [&](const std::string& name) {
    processes_->thaw(name);
    start(name);
  };
  for (const auto& name : tier_->correct()) {
    processes_->thaw(name);
    processes_->stop(name);
    cluster_->await([&] { return processes_->is_stopping(name) ? "it is stopping" : ""; },
                    start_limit);
  }
  for (const auto& name : nodes_of(scenario_))
    if (std::ranges::count(lost, name) == 0) revive(name);
  for (const auto& client : scenario_.clients)
    if (is_retired(scenario_, client))
      continue;
    else if (as_member(client) != nullptr)
      revive(client.name);
    else {
      // One that knows how its transactions have ended must be there.
      if (std::get<sender_role>(client.does).transactions && is_left_down(scenario_, client.name))
        revive(client.name);
      else
        processes_->thaw(client.name);
      processes_->finish(client.name);
    }
  operator_->undo_lasting_steps();
  applications_->repair();
  return {};
} catch (...) {
  return caught_error();
}

last_look real_backend::settle(std::chrono::milliseconds limit) {
  const auto await = [&](std::string (real_backend::*missing)(), std::chrono::milliseconds time) {
    std::string lost;
    const auto left = cluster_->await(
      [&] { return (lost = failed_node()).empty() ? (this->*missing)() : ""; }, time);
    return lost + left;
  };
  auto problem = await(&real_backend::unstored, limit + longest_delay(scenario_));
  // A corrected retention brings its messages back at the next retention check.
  if (has_step(scenario_, {deed::mistype_retention})) {
    std::chrono::milliseconds interval{0};
    for (const auto& one : scenario_.brokers)
      interval = std::max(
        interval, cluster_->files().nodes().of(one.name)->broker.store.clean_resource_interval);
    pass_until(now() + interval + std::chrono::seconds{3});
  }
  // Official clients need several route polls and rebalances.
  applications_->finish(2 * limit, operator_->audit());
  if (problem.empty()) problem = await(&real_backend::unquiet, limit);
  auto seen = look_->all(groups(), active_name_servers());
  // Only a read finds a damaged index. That read fails, and the master writes the index again.
  if (!seen.problem.empty() && has_step(scenario_, {deed::lose_object, deed::corrupt_object}))
    cluster_->await([&] { return (seen = look_->all(groups(), active_name_servers())).problem; },
                    limit);
  for (auto& one : seen.messages)
    if (!is_sent_in(scenario_, one.message)) one.message.clear();
  seen.tier_problems = tier_->take_changed_locations();
  if (std::ranges::any_of(scenario_.topics, &topic_role::is_compacted))
    for (const auto& broker : broker_names(scenario_))
      std::ranges::copy_if(
        seen.messages,
        std::back_inserter(
          seen.compacted.emplace_back(compacted_replica{master_of(broker)}).messages),
        [&](const stored_message& one) {
          return one.place.broker == broker && !one.message.empty()
                 && is_compacted(scenario_, one.place.topic);
        });
  seen.copies = cluster_->compare_logs();
  seen.audit = operator_->take_audit();
  for (auto& one : seen.audit)
    one.at = since_begin(one.at);
  seen.is_quiet = problem.empty();
  if (!problem.empty()) seen.problem = problem;
  return seen;
}

std::string real_backend::describe() {
  auto text = processes_->describe();
  for (const auto& topic : scenario_.topics) {
    std::string problem;
    for (const auto& queue : look_->queues_of(topic.name, problem))
      text += topic.name + " on " + queue.begin.broker + ", queue "
              + std::to_string(queue.begin.queue) + ": offsets "
              + std::to_string(queue.begin.offset) + " to " + std::to_string(queue.end) + "\n";
    if (!problem.empty()) text += topic.name + ": " + problem + "\n";
  }
  for (const auto& client : scenario_.clients)
    if (const auto why = unfinished(client); !why.empty()) text += why + "\n";
  return text + "logs and stores are in " + cluster_->folder().path + "\n";
}

std::vector<event> real_backend::take_events() {
  collect();
  auto taken = std::exchange(events_, {});
  std::ranges::stable_sort(taken, {}, &event::at);
  for (auto& one : taken) {
    one.at = since_begin(one.at);
    if (!is_sent_in(scenario_, one.message)) one.message.clear();
    if (one.what == happening::leads) masters_[one.place.broker] = one.who;
    if (one.what == happening::acknowledged) one.member = masters_[one.place.broker];
  }
  std::erase_if(
    taken, [](const event& one) { return one.what == happening::said && one.at.count() == 0; });
  return taken;
}

story_time real_backend::since_begin(story_time monotonic) const {
  return std::max(monotonic - std::chrono::duration_cast<story_time>(begin_.time_since_epoch()),
                  story_time{0});
}

std::map<std::string, std::string> real_backend::active_name_servers() {
  const bool has_moved = is_in_standby_site(scenario_, master_of(broker_names(scenario_).front()));
  std::map<std::string, std::string> servers;
  for (const auto& name : has_moved ? scenario_.standby_name_servers : scenario_.name_servers)
    servers[name] = cluster_->files().address_of(name);
  return servers;
}

std::vector<std::string> real_backend::groups() const {
  std::set<std::string> names;
  for (const auto& client : scenario_.clients)
    if (const auto* member = as_member(client); member != nullptr && !member->broadcasting)
      names.insert(member->group);
  return {names.begin(), names.end()};
}

void real_backend::start(const std::string& name) {
  const bool is_new = !processes_->has_run(name);
  processes_->start(name);
  processes_->begin(name);
  if (!is_new || broker_name_of(scenario_, name) != name) return;
  // A topic of all brokers comes to a new one by itself, unless there was none before.
  const auto has_run = [&](const broker_role& one) {
    return one.name != name && processes_->has_run(one.name);
  };
  const bool is_first = std::ranges::none_of(scenario_.brokers, has_run);
  for (const auto& topic : scenario_.topics)
    if (topic.brokers.empty() ? is_first : std::ranges::count(topic.brokers, name) > 0)
      operator_->add_late(topic, name);
}

bool real_backend::has_shared_queues(const std::set<std::string>& clients) {
  collect();
  std::map<std::string, std::size_t> wanted;                         // by topic
  std::map<std::pair<std::string, std::string>, std::size_t> shared; // by group and topic
  for (const auto& client : scenario_.clients) {
    const auto* member = as_member(client);
    if (member == nullptr || member->pops.count() > 0 || !clients.contains(client.name)) continue;
    std::string problem;
    if (!wanted.contains(member->topic))
      wanted[member->topic] = look_->queues_of(member->topic, problem).size();
    // Each broadcasting member has all queues.
    shared[{member->broadcasting ? client.name : member->group, member->topic}] +=
      std::ranges::count(members_[client.name].queues, member->topic, &message_place::topic);
  }
  return std::ranges::all_of(
    shared, [&](const auto& one) { return one.second == wanted[one.first.second]; });
}

caf::error real_backend::harm_disk(const step& what, int index) {
  std::string problem;
  for (const auto& name : what.who) {
    cluster_->await([&] { return processes_->is_stopping(name) ? "it is stopping" : ""; },
                    start_limit);
    if (processes_->is_running(name))
      return refusal(name
                     + " is running, and a real disk can only be changed while its broker is down; "
                       "kill it first, or omit --real");
    if (const auto failed = stores_->apply(what, name))
      problem = cafmq::sentence(failed);
    else if (what.what == deed::tear_disk)
      events_
        .emplace_back(
          repair_event(name, "deletes the manifest of " + name + ", which accepts the loss"))
        .at = monotonic_now();
    if (what.what == deed::wipe_disk && std::ranges::count(controllers_of(scenario_), name) > 0)
      cluster_->files().change(what, name);
  }
  events_.push_back(step_done(what, index, problem));
  return {};
}

void real_backend::collect() {
  auto said = processes_->take_events();
  std::ranges::stable_sort(said, {}, &event::at);
  for (const auto& one : said)
    follow(one);
  std::ranges::move(said, std::back_inserter(events_));
  std::ranges::move(operator_->take_events(), std::back_inserter(events_));
  if (test_clients_) std::ranges::move(test_clients_->take_events(), std::back_inserter(events_));
}

void real_backend::follow(const event& what) {
  auto& member = members_[what.who];
  const auto queue = without_offset(what.place);
  switch (what.what) {
    case happening::started:
    case happening::killed:
    case happening::stopped: member.queues.clear(); break;
    case happening::took_queue: member.queues.insert(queue); break;
    case happening::gave_queue: member.queues.erase(queue); break;
    case happening::consumed:
    case happening::failed:
      member.next[queue] = std::max(member.next[queue], what.place.offset + 1);
      break;
    default: break;
  }
}

std::string real_backend::unsent() {
  if (!operator_->is_idle()) return "a step of the operator has not ended";
  for (const auto& client : scenario_.clients)
    if (as_member(client) == nullptr && processes_->is_running(client.name)
        && !processes_->is_frozen(client.name))
      return client.name + " does not know the outcome of its last messages yet";
  return {};
}

std::string real_backend::unstored() {
  const auto lost = lost_nodes(scenario_);
  const auto is_there = [&](const std::string& name) {
    return std::ranges::count(lost, name) == 0;
  };
  for (const auto& name : nodes_of(scenario_))
    if (is_there(name) && !processes_->is_ready(name)) return name + " is not ready";
  if (auto problem = unsent(); !problem.empty()) return problem;
  if (auto problem = cluster_->unsynced(); !problem.empty()) return problem;
  if (has_step(scenario_, {deed::force_site}))
    for (const auto& replica : scenario_.brokers)
      if (auto problem = is_there(replica.name) ? operator_->resend_truncated(
                           replica.name, cluster_->store_of(replica.name))
                                                : "";
          !problem.empty())
        return problem;
  return pending(*look_);
}

/// An application's own timers and transactions may wait for days.
std::string real_backend::pending(const live_cluster& look) {
  const auto defers = [](const client_role& client) {
    if (const auto* member = as_member(client))
      return member->fails_every + member->rejects_every > 0;
    const auto& sender = std::get<sender_role>(client.does);
    return sender.transactions || sender.delay.count() > 0 || sender.delay_level > 0;
  };
  return scenario_.applications.empty() || std::ranges::any_of(scenario_.clients, defers)
           ? look.pending()
           : "";
}

std::string real_backend::unquiet() {
  if (auto problem = unstored(); !problem.empty()) return problem;
  collect();
  std::set<std::pair<std::string, std::string>> asked; // of groups with many members once
  for (const auto& client : scenario_.clients)
    if (const auto* member = as_member(client);
        member != nullptr && !is_retired(scenario_, client)
        && (member->broadcasting || asked.insert({member->group, member->topic}).second))
      if (auto why = unfinished(client); !why.empty()) return why;
  auto problem = pending(*look_); // a consumer may have returned a message meanwhile
  const auto told = look_->topics(active_name_servers(), problem);
  for (const auto& broker : broker_names(scenario_))
    if (problem.empty() && std::ranges::find(told, broker, &broker_topics::who) == told.end())
      problem = "the name servers do not know " + broker + " yet";
  return problem.empty() ? topic_difference(scenario_, told) : problem;
}

std::string real_backend::unfinished(const client_role& client) {
  const auto* member = as_member(client);
  if (member == nullptr || !processes_->is_running(client.name)) return {};
  if (!member->broadcasting) return look_->unfinished(member->group, member->topic);
  if (member->tags != "*") return {}; // messages of a story have no tags
  std::string problem;
  for (const auto& queue : look_->queues_of(member->topic, problem))
    if (queue.end > queue.begin.offset
        && members_[client.name].next[without_offset(queue.begin)] < queue.end)
      return client.name + " has not consumed everything in queue "
             + std::to_string(queue.begin.queue) + " of " + member->topic + " on "
             + queue.begin.broker;
  return problem;
}

std::string real_backend::failed_node() {
  const auto lost = lost_nodes(scenario_);
  for (const auto& name : nodes_of(scenario_)) {
    if (processes_->is_running(name) || std::ranges::count(lost, name) > 0) continue;
    if (!stores_->repair(name)) return name + " does not start again";
    events_
      .emplace_back(
        repair_event(name, "puts back a file without which " + name + " does not start"))
      .at = monotonic_now();
  }
  return {};
}

} // namespace cafmq::scenario
