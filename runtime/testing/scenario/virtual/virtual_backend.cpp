#include "runtime/testing/scenario/virtual/virtual_backend.hpp"

#include <algorithm>
#include <utility>

#include "actors/client/consumer/consumer_actor.hpp"
#include "actors/client/remoting/remote_line.hpp"
#include "actors/client/remoting/remote_requests.hpp"
#include "actors/client/simple_consumer/simple_consumer_actor.hpp"
#include "actors/support/log_redirection.hpp"
#include "config/config_reader.hpp"
#include "messages/admin/group_changes.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/replica_state.hpp"
#include "messages/tunnel.hpp"
#include "runtime/testing/scenario/final_state.hpp"
#include "runtime/testing/scenario/judge/outages.hpp"
#include "runtime/testing/scenario/log_comparison.hpp"
#include "runtime/testing/scenario/repairs.hpp"
#include "runtime/testing/scenario/story_message.hpp"
#include "runtime/testing/scenario/virtual/cluster_look.hpp"
#include "runtime/testing/scenario/virtual/served_state.hpp"
#include "runtime/testing/scenario/virtual/storage_look.hpp"
#include "runtime/testing/scenario/virtual/taken_keys.hpp"
#include "runtime/testing/scenario/virtual/virtual_test_clients.hpp"

namespace cafmq::scenario {

namespace {

using namespace std::chrono_literals;

std::span<const char> frames_for_client_in(const caf::message& what) {
  if (what.match_elements<tunnel_output>()) return what.get_as<tunnel_output>(0).frames;
  if (!what.match_elements<remote::frames_received>()) return {};
  return what.get_as<remote::frames_received>(0).frames;
}

/// The responses to pings and probes name no record. Nor does a search that has found nothing.
bool names_record(const send_receipt& receipt) {
  return receipt.first_position.value != 0 || receipt.store_timestamp != 0;
}

/// A receipt for each stored message that it lists, because these can be from different brokers.
/// One without a list is returned as it is.
std::vector<send_receipt> parts_of(const send_receipt& receipt) {
  if (receipt.messages.empty()) return {receipt};
  std::vector<send_receipt> parts;
  for (const auto& one : receipt.messages)
    if (auto part = receipt_of(receipt, {one}); names_record(part))
      parts.push_back(std::move(part));
  return parts;
}

/// The acknowledgements in a network message of either protocol.
std::vector<send_receipt> receipts_in(const caf::message& what) {
  if (what.match_elements<send_receipt>()) {
    const auto& receipt = what.get_as<send_receipt>(0);
    if (std::ranges::none_of(parts_of(receipt), names_record)) return {};
    return {receipt};
  }
  auto rest = frames_for_client_in(what);
  if (rest.empty()) return {};
  std::vector<send_receipt> receipts;
  remoting::command_reader reader;
  while (!rest.empty()) {
    const auto frame = reader.read(rest);
    if (!frame) break;
    if (frame->is_answer() && frame->find("msgId") != nullptr)
      if (const auto receipt = remote::receipt_in(*frame)) receipts.push_back(*receipt);
    rest = rest.subspan(frame->frame_bytes);
  }
  return receipts;
}

std::optional<copy_log> learner_copy_in(const caf::message& what) {
  if (!what.match_elements<learner_request>()) return std::nullopt;
  const auto& request = what.get_as<learner_request>(0);
  if (request.type != remoting::native_type<copy_log>) return std::nullopt;
  const auto next = remoting::decode_native<copy_log>(request.body);
  return next ? std::optional{*next} : std::nullopt;
}

broker_config simulated_broker() {
  broker_config config;
  config.store = simulation::small_store();
  return config;
}

} // namespace

virtual_backend::virtual_backend(std::uint64_t seed)
    : cluster_(seed), random_(cluster_.system.random()),
      log_(std::make_shared<const log::sink>([this](const log::line& line) {
        if (line.severity < log::level::info) return;
        const auto who = cluster_.system.scheduler().name_of(cluster_.system.scheduler().running());
        if (!who.empty() && who != simulation::operator_process)
          tell(tagged(tag_of_log_event(line.event),
                      {{}, happening::said, who, {}, {}, line.sentence}));
      })),
      settings_(scenario_, simulated_broker()) {
  cluster_.keeps_sectors = true;
  cluster_.network.watch = [this](auto from, auto to, const caf::message& what) {
    const auto& who = cluster_.system.scheduler().name_of(from);
    // A broker that is alone is always the master.
    const auto tell_if_new = [&](std::optional<event> change) {
      if (!change || members_of(scenario_, broker_name_of(scenario_, who)).size() == 1) return;
      if (change->what == happening::leads) records_.leads(who, uses_controllers(who));
      tell(std::move(*change));
    };
    const auto note_master = [&](const reign& now) {
      roles_.told(cluster_.system.scheduler().name_of(to), now);
      single_fault_.announced(now);
      if (now.epoch > 0) records_.elects(now.address.substr(0, now.address.find(':')));
    };
    const auto is_consumer = [&](const std::string& name) {
      const auto client = clients_.find(name);
      return client != clients_.end()
             && std::holds_alternative<member_role>(client->second.role.does);
    };
    if (what.match_elements<copy_log>()) single_fault_.replicates(who);
    if (const auto next = learner_copy_in(what)) roles_.learns(who, *next);
    if (what.match_elements<register_broker>())
      tell_if_new(roles_.registered(who, what.get_as<register_broker>(0)));
    else if (what.match_elements<copy_log>())
      tell_if_new(roles_.copies(who, what.get_as<copy_log>(0)));
    else if (what.match_elements<send_batch>())
      records_.sends(who, cluster_.system.scheduler().name_of(to), what.get_as<send_batch>(0));
    else if (what.match_elements<local_send>()) // of a proxy: all share one actor system
      records_.sends(who, cluster_.system.scheduler().name_of(to), what.get_as<local_send>(0));
    else if (what.match_elements<remote::frames_to_send>())
      records_.sends(who, cluster_.system.scheduler().name_of(to),
                     std::string_view{what.get_as<remote::frames_to_send>(0).frames});
    else if (what.match_elements<tunnel_input>())
      records_.sends(who, cluster_.system.scheduler().name_of(to),
                     std::string_view{what.get_as<tunnel_input>(0).frames});
    else if (what.match_elements<learner_request>()
             && what.get_as<learner_request>(0).type == remoting::native_type<follow_log>)
      records_.will_copy(who);
    else if (what.match_elements<followed_log>())
      records_.will_copy(cluster_.system.scheduler().name_of(to));
    else if (what.match_elements<replica_directive>())
      note_master(what.get_as<replica_directive>(0).told.reign);
    for (const auto& receipt : receipts_in(what)) {
      const auto& receiver = cluster_.system.scheduler().name_of(to);
      for (const auto& part : parts_of(receipt))
        tell_if_new(roles_.acknowledged(who, receiver, part));
      if (receipt.first_position.value > 0 && is_consumer(receiver))
        tell_if_new(
          event{.what = happening::returned, .who = who, .position = receipt.first_position.value});
      if (!points_.empty()) reached(log_moment::after_answer, who);
    }
  };
}

virtual_backend::~virtual_backend() {
  if (test_clients_) test_clients_->close();
}

test_clients& virtual_backend::clients() {
  if (!test_clients_) test_clients_ = std::make_unique<virtual_test_clients>(*this);
  return *test_clients_;
}

bool virtual_backend::pass_until(story_time time, const std::function<bool()>& condition) {
  const log::redirection logging{log_};
  // A test's code also runs when no time passes.
  if (time <= now()) return condition && cluster_.system.advance_until(condition, {});
  bool holds = false;
  const auto is_due = [&] {
    return (holds = condition && condition()) || operator_.has_process_step();
  };
  while (!holds && time > now() && cluster_.system.advance_until(is_due, time - now()))
    operator_.do_process_steps([this](const step& what, int index) {
      step_ = index;
      static_cast<void>(carry_out(what)); // the restart sees whether the process runs
      step_ = -1;
    });
  return holds;
}

void virtual_backend::tell(event what) {
  what.at = now();
  if (what.what == happening::acknowledged && what.position >= 0)
    what.member = roles_.acknowledged_by(what.place.broker, what.position);
  if (what.step < 0) what.step = step_;
  const bool has_exited = what.what == happening::killed || what.what == happening::lost_power;
  const auto who = what.who;
  events_.push_back(std::move(what));
  while (has_exited && open_resets_.contains(who))
    tell(std::move(open_resets_.extract(who).mapped()));
}

// -- beginning ------------------------------------------------------------------------------------

caf::error virtual_backend::open(const story& of) {
  const log::redirection logging{log_};
  if (!of.applications.empty())
    return make_error(errc::config_invalid,
                      "the client " + of.applications.front().name
                        + " runs a program, which needs real processes; add --real");
  scenario_ = of;
  cluster_.has_route_push = of.has_route_push;
  cluster_.has_forwarding =
    of.has_route_push || std::ranges::any_of(of.clients, [](const client_role& one) {
      return !one.imitates.empty()
             || (one.sdk == "remoting" && std::holds_alternative<sender_role>(one.does));
    });
  for (const auto& one : of.clients)
    if (!one.imitates.empty() && !uses_grpc(one)) cluster_.imitations[one.name] = one.imitates;
  cluster_.has_proxies = of.proxies;
  cluster_.has_sdk_clients = has_sdk_clients(of);
  begun_ = cluster_.system.now();
  for (const auto step :
       {&virtual_backend::add_nodes, &virtual_backend::add_clients, &virtual_backend::start_nodes,
        &virtual_backend::make_topics, &virtual_backend::configure_groups,
        &virtual_backend::create_lanes, &virtual_backend::set_first_offsets})
    if (auto problem = (this->*step)()) return problem;
  if (scenario_.has_health_checks) cluster_.balancer.start_health_checks(has_standby(scenario_));
  cluster_.system.advance(10ms);
  for (const auto& client : scenario_.clients)
    if (is_there_at_first(scenario_, client.name))
      if (auto problem = start(client.name)) return problem;
  begun_ = cluster_.system.now();
  for (auto& one : events_)
    one.at = {};
  return {};
}

caf::error virtual_backend::add_nodes() {
  for (const auto& name : nodes_of(scenario_)) {
    if (!broker_name_of(scenario_, name).empty()) continue;
    const auto values = settings_.of(name);
    if (!values) return values.error();
    if (is_in_standby_site(scenario_, name)) cluster_.standby_nodes.insert(name);
    if (values->has("namesrv"))
      cluster_.add_name_server(name, values->name_server);
    else
      cluster_.add_controller(name, values->controller);
    processes_.push_back(name);
  }
  for (const auto& broker : broker_names(scenario_))
    for (const auto* member : members_of(scenario_, broker)) {
      const auto config = config_of(*member);
      if (!config) return config.error();
      cluster_.add_broker(member->name, *config);
      cluster_.use_controllers(member->name, uses_controllers(member->name));
      processes_.push_back(member->name);
    }
  return {};
}

/// The first member of each broker name becomes the master: it starts first, and has the lowest id.
caf::error virtual_backend::start_nodes() {
  const auto is_there = [&](const std::string& name) { return is_there_at_first(scenario_, name); };
  for (const auto& name : processes_)
    if (clients_.count(name) == 0 && broker_name_of(scenario_, name).empty() && is_there(name))
      if (auto problem = start(name)) return problem;
  for (const auto& broker : broker_names(scenario_)) {
    const auto has_begun = [&] {
      return master_of(broker).empty() ? "no master is elected for " + broker : std::string{};
    };
    for (const auto* member : members_of(scenario_, broker)) {
      if (!is_there(member->name)) continue;
      if (auto problem = start(member->name)) return problem;
      if (!cluster_.runs(member->name)) break; // it is told why
      const bool needs_others = uses_controllers(member->name)
                                && !settings_.elects_first_replica_alone()
                                && member != members_of(scenario_, broker).back();
      if (!needs_others && (member->name == broker || uses_controllers(member->name)))
        if (auto problem = await(has_begun)) return problem;
    }
  }
  return {};
}

caf::error virtual_backend::add_topic(const topic_role& topic) {
  const log::redirection logging{log_};
  const auto known = std::ranges::find(scenario_.topics, topic.name, &topic_role::name);
  (known != scenario_.topics.end() ? *known : scenario_.topics.emplace_back()) = topic;
  const bool is_everywhere = topic.brokers.empty();
  const auto how = is_everywhere ? topic_changes::reach::cluster : topic_changes::reach::broker;
  for (const auto& broker : is_everywhere ? broker_names(scenario_) : topic.brokers)
    if (!master_of(broker).empty())
      if (auto problem = topics_.put(topic.name, topic.queues, broker, how)) return problem;
  return {};
}

caf::error virtual_backend::make_topics() {
  for (const auto& topic : scenario_.topics)
    if (auto problem = add_topic(topic)) return problem;
  return await([&] {
    for (const auto& broker : broker_names(scenario_))
      if (auto problem = master_of(broker).empty() ? "" : unfinished_copies(broker);
          !problem.empty())
        return problem;
    return std::string{};
  });
}

caf::error virtual_backend::await(const std::function<std::string()>& problem) {
  constexpr auto limit = 60s;
  const auto deadline = now() + limit;
  auto left = problem();
  for (; !left.empty() && now() < deadline; left = problem())
    cluster_.system.advance(10ms);
  return left.empty() ? caf::error{} : make_error(errc::request_timeout, left);
}

std::string virtual_backend::master_of(const std::string& broker) {
  const log::redirection logging{log_};
  std::string master;
  std::int64_t newest = -1;
  for (const auto* member : members_of(scenario_, broker)) {
    if (!answers(member->name)) continue;
    const auto now = status_of(cluster_.system, cluster_.broker(member->name));
    if (!now || now->replication.duty != broker_duty::leading || now->epoch <= newest) continue;
    master = member->name;
    newest = now->epoch;
  }
  return master;
}

caf::error virtual_backend::start(const std::string& name) {
  if (cluster_.runs(name)) return {};
  records_.starts(name);
  damage(name);
  roles_.ended(name);
  single_fault_.starts(name);
  auto problem = cluster_.start(name);
  while (problem && stores_.put_back(name, cafmq::sentence(problem))) {
    tell(repair_event(name, "puts back a file without which " + name
                              + " does not start: " + cafmq::sentence(problem)));
    problem = cluster_.start(name);
  }
  if (problem && accepts_loss(name, problem)) problem = cluster_.start(name);
  stores_.forget_damage(name);
  if (problem) {
    not_started_ = name + " does not start: " + cafmq::sentence(problem);
    tell(tagged(step_ >= 0 ? event_tag::step_failed : event_tag::none,
                {{}, happening::said, name, {}, {}, not_started_}));
    return {};
  }
  records_.has_started(name);
  tell({{}, happening::started, name});
  if (const auto client = clients_.find(name); client != clients_.end())
    return start_client(name, client->second);
  if (!points_.empty()) watch_log(name);
  return {};
}

// -- the end --------------------------------------------------------------------------------------

caf::error virtual_backend::repair() {
  const log::redirection logging{log_};
  points_.clear();
  const auto lost = lost_nodes(scenario_);
  for (const auto& name : lost) // those that are frozen or isolated
    if (auto problem = change_process({.what = deed::kill}, name)) return problem;
  cluster_.bucket.links.clear();
  for (auto& [name, client] : clients_)
    client.sent->is_done = true;
  step all_links;
  all_links.what = deed::heal;
  change_links(all_links);
  auto disks = controllers_of(scenario_);
  for (const auto& broker : scenario_.brokers)
    disks.push_back(broker.name);
  for (const auto& name : disks)
    for (const auto sound : {deed::free_disk, deed::slow_disk, deed::stall_disk}) {
      step disk;
      disk.what = sound;
      if (auto problem = change_disk(disk, name)) return problem;
    }
  for (const auto& client : scenario_.clients)
    if (is_retired(scenario_, client)
        && !cluster_.is_frozen(client.name)) // it may still be stopping
      std::erase(processes_, client.name);
  for (const auto& name : lost)
    std::erase(processes_, name);
  for (const auto& name : processes_) {
    if (cluster_.is_frozen(name)) {
      tell({{}, happening::thawed, name});
      cluster_.freeze(name, false);
    }
    if (auto problem = start(name)) return problem;
  }
  correct_tier_mistakes();
  return {};
}

bool virtual_backend::is_quiet(std::string& problem) {
  for (const auto& name : processes_)
    if (!cluster_.runs(name)) {
      problem = not_started_;
      return false;
    }
  for (const auto& [name, client] : clients_)
    if (client.sent->open > 0 && cluster_.runs(name)) {
      problem =
        name + " still waits for the outcome of " + std::to_string(client.sent->open) + " messages";
      return false;
    }
  if (!(problem = operator_.awaited()).empty()) return false;
  for (const auto& broker : broker_names(scenario_))
    if (!(problem = unfinished_at(broker)).empty()) return false;
  return true;
}

std::string virtual_backend::unconsumed_at(const std::string& master, const settle_scope& scope) {
  const auto broker = broker_name_of(scenario_, master);
  const auto handle = cluster_.broker(master);
  auto problem = unfinished_group(cluster_.system, handle, broker, scenario_, scope);
  for (const auto& [name, client] : clients_)
    if (const auto* role = std::get_if<member_role>(&client.role.does);
        role && role->broadcasting && client.consumer && problem.empty() && cluster_.runs(name))
      problem = unfinished_member(cluster_.system, client.consumer, name, handle, broker, *role);
  return problem;
}

/// What a broker's messages and topics still wait for.
std::string virtual_backend::unfinished_at(const std::string& broker) {
  auto& system = cluster_.system;
  const auto master = master_of(broker);
  if (master.empty()) return broker + " has no master";
  const auto handle = cluster_.broker(master);
  auto problem = unconsumed_at(master);
  for (const auto& server : operator_.name_servers())
    if (problem.empty())
      problem = untold_topic(system, cluster_.name_server(server), server, handle, broker);
  if (problem.empty()) problem = unfinished_copies(broker);
  return problem.empty() && scenario_.is_strict ? unshown_keys(cluster_, scenario_, master)
                                                : problem;
}

/// What the slaves of a broker name do not have yet.
std::string virtual_backend::unfinished_copies(const std::string& broker) {
  const auto members = members_of(scenario_, broker);
  if (members.size() == 1) return {};
  const auto master = master_of(broker);
  if (master.empty()) return broker + " has no master";
  const auto own = status_of(cluster_.system, cluster_.broker(master));
  if (!own) return master + " does not respond";
  for (const auto* member : members) {
    if (member->name == master || !answers(member->name)) continue;
    if (is_left_to_operator(member->name)) continue;
    const auto copy = status_of(cluster_.system, cluster_.broker(member->name));
    const auto logs_differ = [&] {
      return !log_difference(cluster_.disk(master), cluster_.disk(member->name)).empty();
    };
    const bool is_learner =
      is_in_standby_site(scenario_, member->name) != is_in_standby_site(scenario_, master);
    if (auto problem = unfinished_copy(*own, copy, member->name, logs_differ, is_learner);
        !problem.empty())
      return problem;
  }
  return {};
}

bool virtual_backend::has_damaged_copies() {
  return std::ranges::any_of(broker_names(scenario_), [this](const std::string& broker) {
    const auto master = master_of(broker);
    if (master.empty() || members_of(scenario_, broker).size() == 1) return false;
    const auto status = status_of(cluster_.system, cluster_.broker(master));
    return status && has_damage(*status);
  });
}

namespace {

/// A message that no listener can finish needs up to 20 invisible times, and can hold up the next.
bool has_poison(const story& of) {
  return std::ranges::any_of(of.clients, [](const client_role& client) {
    const auto* role = std::get_if<member_role>(&client.does);
    return role != nullptr
           && (role->crashes_every > 0 || (role->rejects_every > 0 && !client.sdk.empty()));
  });
}

/// News of what was healed are on their way. Members that get everything for themselves look every
/// 3 s whether a topic is back, connect with the next look, and nobody else knows what they lack.
std::chrono::milliseconds reconnect_time(const story& of) {
  const auto is_alone = [](const client_role& client) {
    const auto* role = std::get_if<member_role>(&client.does);
    return role && role->broadcasting;
  };
  return std::ranges::any_of(of.clients, is_alone) ? 7'000ms : 100ms;
}

/// The ledger must learn when each group began. A client can take seconds to reach the cluster.
bool awaits_first_join(const story& of, simulation::simulated_cluster& cluster,
                       const std::vector<event>& events) {
  return std::ranges::any_of(of.clients, [&](const client_role& client) {
    const auto* role = std::get_if<member_role>(&client.does);
    if (role == nullptr || !cluster.runs(client.name)) return false;
    const auto joins = " joins group " + role->group;
    return std::ranges::none_of(events,
                                [&](const event& one) { return one.text.ends_with(joins); });
  });
}

/// A master deletes before it logs that, but it must not delete by an unconfirmed retention.
bool has_unconfirmed_retention(const story& of, const std::vector<event>& events) {
  return std::ranges::any_of(events, [&](const event& one) {
    const auto index = static_cast<std::size_t>(one.step);
    return one.tag == event_tag::step_failed && index < of.steps.size()
           && of.steps[index].what == deed::retain;
  });
}

} // namespace

last_look virtual_backend::settle(std::chrono::milliseconds limit) {
  const log::redirection logging{log_};
  last_look result;
  constexpr auto longest_wait = 5'000ms;
  auto wait = 300ms;
  const bool skips = needs_skips(scenario_);
  settling so_far{now(), skips};
  const auto delay = skips ? 0ms : longest_delay(scenario_);
  const auto deadline = now() + limit + delay + (has_poison(scenario_) ? 1h : 0h);
  const auto first_deadline = deadline - std::max<std::chrono::milliseconds>(limit - 5min, 0ms);
  // Only consumers that are working off a backlog get more than five minutes.
  const auto has_time = [&] {
    return now() < first_deadline
           || (!skips && now() < deadline && has_consumed_since(events_, now() - 30s));
  };
  cluster_.system.advance(reconnect_time(scenario_));
  // A broker whose disk was full looks every few seconds whether it can write again.
  if (delay > 0ms) cluster_.system.advance(11s);
  if (skips) cluster_.system.advance(2s); // a new master reads what is waiting
  const auto await_quiet = [&] {
    while (!(result.is_quiet = is_quiet(result.problem)) && has_time()) {
      resume_groups();
      pass_until(now() + wait);
      wait = std::min(2 * wait, longest_wait);
      help_to_settle(so_far);
      for (const auto& name : processes_) // some may have been about to stop
        static_cast<void>(start(name));
    }
  };
  correct_retentions();
  await_quiet();
  if (result.is_quiet && skips && awaits_first_join(scenario_, cluster_, events_)) {
    resume_groups();
    pass_until(now() + 2 * longest_wait);
    await_quiet();
  }
  // A quiet cluster may have set messages aside, or have a slave that does not follow.
  while (may_have_set_aside() && has_time()) {
    const auto last_help = so_far.last_help;
    cluster_.system.advance(longest_wait);
    help_to_settle(so_far);
    cluster_.system.advance(2s);
    await_quiet();
    if (so_far.last_help == last_help) break;
  }
  if (has_damaged_copies()) { // members look every 5 s whether they can mend each other's logs
    cluster_.system.advance(2 * longest_wait);
    await_quiet();
  }
  if (read_corrupt_indexes()) await_quiet();
  if (result.is_quiet) result.problem.clear();
  operator_.interrupt_all();
  for (const auto& broker : broker_names(scenario_))
    look_at_replicas(broker, result);
  for (const auto& server : operator_.name_servers())
    look_at_name_server(cluster_.system, cluster_.name_server(server), server, result);
  records_.look();
  result.audit = records_.take();
  note_taken_keys(
    cluster_, scenario_, [this](const auto& one) { return master_of(one); }, now(), result.audit);
  result.has_read_disks = true;
  for (const auto& broker : broker_names(scenario_))
    look_at_tier(broker, result);
  auto expired = records_.expired_by_masters();
  if (has_unconfirmed_retention(scenario_, events_)) expired.clear();
  for (const auto& broker : broker_names(scenario_))
    compare_with_logs(cluster_, scenario_, master_of(broker), expired, result);
  return result;
}

void virtual_backend::look_at_replicas(const std::string& broker, last_look& result) {
  const auto master = master_of(broker);
  if (master.empty()) return;
  look_at(cluster_.system, cluster_.broker(master), broker, result);
  read_compacted(cluster_, scenario_, master, result);
  audit_the_end(master);
  for (const auto& slave : replicas_of(scenario_, broker)) {
    if (slave == master || std::ranges::count(lost_nodes(scenario_), slave) > 0) continue;
    if (is_left_to_operator(slave)) {
      records_.add(
        {.what = audit_entry::kind::excused, .who = slave, .cause = allowance::diverged_replica});
      continue;
    }
    // A learner copies with a delay, and even an idle master appends a record now and then.
    if (is_in_standby_site(scenario_, slave) != is_in_standby_site(scenario_, master))
      for (int left = 10;
           left > 0 && !log_difference(cluster_.disk(master), cluster_.disk(slave)).empty(); --left)
        cluster_.system.advance(std::chrono::milliseconds{25});
    result.copies.push_back({slave, log_difference(cluster_.disk(master), cluster_.disk(slave))});
    auto& difference = result.copies.back().difference;
    if (!difference.empty()) continue;
    records_.compare(master, slave);
    const auto slave_reads = values_of(scenario_, "slaveReadEnable");
    if (std::ranges::count(slave_reads, "true") == std::ssize(slave_reads))
      read_compacted(cluster_, scenario_, slave, result);
    if (result.is_quiet)
      difference = progress_beyond_master(cluster_.system, cluster_.metadata_store(slave),
                                          cluster_.broker(master));
  }
}

std::unique_ptr<backend> make_virtual_backend(std::uint64_t seed) {
  return std::make_unique<virtual_backend>(seed);
}

} // namespace cafmq::scenario
