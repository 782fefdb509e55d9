#include "runtime/node/broker_role.hpp"

#include <atomic>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <unistd.h>
#include <utility>

#include "actors/broker/store/recovery/unfinished_restore.hpp"
#include "actors/gateway/remoting/broker_session_actor.hpp"
#include "actors/gateway/remoting/tunnel_host_actor.hpp"
#include "actors/security/access_keeper_actor.hpp"
#include "actors/security/internal_requests.hpp"
#include "actors/support/hosted_actor.hpp"
#include "actors/support/log.hpp"
#include "config/broker_addresses.hpp"
#include "config/settings.hpp"
#include "messages/codec/message_id.hpp"
#include "messages/gateway_requests.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/net/port_reservation.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/net/site_link_actor.hpp"
#include "runtime/node/broker_assembly.hpp"
#include "runtime/node/log_host.hpp"
#include "runtime/node/user_files.hpp"
#include "runtime/storage/apache_timers.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/storage/metadata_directory.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"
#include "runtime/system/log_sink.hpp"
#include "runtime/system/machine.hpp"
#include "runtime/system/socket_host.hpp"
#include "runtime/tier/open_tier.hpp"

namespace cafmq {

namespace {

int local_hour(wall_time_ms time) {
  const std::time_t seconds = time / 1'000;
  std::tm parts{};
  localtime_r(&seconds, &parts);
  return parts.tm_hour;
}

/// 128 random bits in hex digits.
std::string random_text() {
  constexpr const char* digits = "0123456789abcdef";
  constexpr int digits_count = 32;
  auto chance = system_random();
  std::string result;
  for (int i = 0; i < digits_count; ++i)
    result += digits[chance() % 16];
  return result;
}

/// Linux names each start of the machine. Where it does not, each start of a process counts as one.
std::string machine_run() {
  std::ifstream file{"/proc/sys/kernel/random/boot_id"};
  std::string result;
  return file >> result ? result : random_text();
}

/// Returns after one attempt to fetch the cluster's users, so that a broker that was away does not
/// begin with stale ones.
caf::expected<gateway::access_keeper> start_access_keeper(caf::actor_system& system,
                                                          const broker_config& config,
                                                          const connector_handle& connector,
                                                          const std::string& address) {
  auto keeper = gateway::spawn_access_keeper(
    system, {user_sources_of(config),
             {connector, config.namesrv_addr, config.controller_addr, config.broker_cluster_name,
              config.broker_name, config.broker_id, address},
             system_wall_clock()});
  if (!keeper) return keeper;
  caf::scoped_actor self{system};
  self
    ->request(keeper->handle, caf::infinite,
              gateway::catch_up_users{}) // each of its steps has a timeout
    .receive([](const users_exchanged&) {}, [](const caf::error&) {});
  return keeper;
}

/// A connection makes its session on its own loop. That of a tunnel is made by the tunnel host.
caf::execution_unit* session_home_for(const gateway::client_connection& client) {
  auto* tunnel_home = home_of(*caf::actor_cast<caf::abstract_actor*>(client));
  return tunnel_home != nullptr ? tunnel_home : home_at_sockets(client.home_system());
}

/// Makes the sessions of RocketMQ's clients.
gateway::session_maker sessions_of(caf::actor_system& system, const local_broker_handle& broker,
                                   const broker_config& config, std::uint16_t port,
                                   const std::optional<gateway::access_keeper>& access,
                                   const gateway::controller_access& controllers,
                                   const std::shared_ptr<gateway::forwarding_state>& forwarding,
                                   const read_budget& responses, const tls_terms& terms,
                                   const std::function<log_extent()>& log,
                                   const std::shared_ptr<gateway::client_registry>& clients) {
  gateway::session_facts facts;
  if (!config.controller_addr.empty()) facts.log = log;
  facts.cluster = config.broker_cluster_name;
  facts.broker = config.broker_name;
  facts.claim_lifetime = config.rebalance_lock_max_live_time;
  facts.broker_port = port;
  facts.pull_count_max = config.max_transfer_count_on_message_in_memory;
  facts.disk = [root = config.store.store_path_root_dir] {
    std::error_code problem;
    const auto space = std::filesystem::space(root, problem);
    if (problem) return gateway::disk_space{};
    return gateway::disk_space{static_cast<std::int64_t>(space.capacity),
                               static_cast<std::int64_t>(space.available)};
  };
  facts.creates_topics =
    config.auto_create_topic_enable && (config.broker_permission & permission::write) != 0;
  parse_ipv4(config.broker_ip1, facts.broker_address);
  // The port and the tunnel host each have a copy of the maker.
  const auto sessions = std::make_shared<std::atomic<std::uint32_t>>(0);
  return [=, &system, memory = terms.client_memory(), timeout = terms.send_timeout()](
           const gateway::client_connection& client, gateway::client_place place) {
    place.send_timeout = timeout; // also of a tunnel
    auto here = facts;
    here.client_address = place.address;
    here.client_port = place.port;
    here.client_host = place.host;
    here.is_trusted = place.is_trusted;
    return gateway::spawn_broker_session(
      system,
      {.client = client,
       .broker = broker,
       .facts = std::move(here),
       .clock = system_wall_clock(),
       .keys = {facts.broker_address, static_cast<std::uint32_t>(::getpid()), ++*sessions, 0},
       .clients = clients,
       .access = access,
       .home = session_home_for(client),
       .controllers = controllers,
       .forwarding = forwarding,
       .place = place,
       .charge_output = [responses](std::size_t bytes) { return responses.charge(bytes); },
       .memory = memory});
  };
}

/// A program that embeds a node keeps its own level until an operator changes it.
auto log_level_follower(const settings& configured) {
  return [level = configured.node.log_level](const settings& now) mutable {
    if (level != now.node.log_level) set_log_level(level = now.node.log_level);
  };
}

std::vector<reader_place> reader_places(caf::actor_system& system) {
  std::vector<reader_place> result;
  for (auto* loop : client_loops(system))
    result.push_back({loop, disk_home_of(*loop)});
  return result;
}

caf::execution_unit* replication_home_in(caf::actor_system& system) {
  const auto loops = link_loops(system);
  return disk_home_of(loops.empty() ? system.middleman().backend() : *loops.back());
}

read_budgets read_budgets_of(const gateway::memory_budget& clients, caf::actor_system& system) {
  const auto links = backlog_of(system.middleman().backend());
  links->set_limit(clients.bytes_max() / 2);
  const auto unsent = [links] { return links->moving_bytes(std::chrono::steady_clock::now()); };
  return {read_budget{clients.bytes_max() / 4, unsent}, read_budget{clients.bytes_max() / 2}};
}

/// So that the store can go back to Apache's broker.
void hand_back_timers(const std::string& root) {
  const auto hidden = write_apache_timers(root, system_wall_clock()());
  if (!hidden)
    log::warn("apache-timers-not-written",
              "Apache RocketMQ would repeat delivered timers: ", sentence(hidden.error()));
  else if (*hidden > 0)
    log::warn("apache-timers-not-written", "Apache RocketMQ would not deliver ", *hidden,
              " timers that are older than the commit log");
}

} // namespace

struct broker_role::parts {
  caf::actor_system& system;
  std::uint16_t port = 0;
  std::string address;
  std::string root;                           ///< of the store, once the broker has started
  std::unique_ptr<store_directory> directory; // outlives the store
  std::shared_ptr<threaded_object_store> tier;
  std::shared_ptr<log_host> log;
  std::shared_ptr<broker_counters> counters = std::make_shared<broker_counters>();
  read_budgets reads;
  broker_assembly broker;
  std::optional<gateway::access_keeper> access;
  client_port clients;
  connector_handle other_site; ///< null: there is none

  explicit parts(caf::actor_system& in) : system(in) {}
  ~parts() {
    if (tier) tier->stop();
    if (log) log->end();
  }
};

broker_role::broker_role(std::unique_ptr<parts> inside) : parts_(std::move(inside)) {}

/// The store must be closed and unlocked first.
broker_role::~broker_role() {
  const auto root = parts_->directory ? parts_->root : std::string{};
  parts_.reset();
  hand_back_timers(root);
}

caf::expected<std::unique_ptr<broker_role>> broker_role::start(caf::actor_system& system,
                                                               const settings& configured,
                                                               const connector_handle& connector,
                                                               const port_terms& terms) {
  const auto& config = configured.broker;
  auto reserved = port_reservation::make(config.bind_address, config.listen_port);
  if (!reserved) return with_port_settings(reserved.error(), "broker");
  auto role = std::unique_ptr<broker_role>{new broker_role{std::make_unique<parts>(system)}};
  auto& inside = *role->parts_;
  inside.port = reserved->port();
  inside.address = node_host_of(config) + ":" + std::to_string(inside.port);
  const auto& root = config.store.store_path_root_dir;
  auto tier = open_tier(config, tier_use::serve);
  if (!tier) return tier.error();
  inside.tier = std::move(*tier);
  inside.directory = make_directory(root);
  if (auto refused = check_restore_finished(*inside.directory)) return refused;
  // With several I/O threads the main loop is the serial part, and the log takes no time from it.
  inside.log = std::make_shared<log_host>(system, client_loops(system).empty());
  keep_until_end(system, inside.log);
  const auto metadata = root.empty() ? files_in_memory() : files_of_store(root);
  if (config.authenticates()) {
    auto keeper = start_access_keeper(system, config, connector, inside.address);
    if (!keeper) return keeper.error();
    inside.access = std::move(*keeper);
  }
  if (config.has_other_site()) inside.other_site = spawn_site_connector(system, terms.other_site);
  inside.reads = read_budgets_of(*terms.tls->client_memory(), system);
  auto made = broker_assembly::make(
    system, config,
    {.store = *inside.directory,
     .metadata = metadata,
     .clock = system_wall_clock(),
     .local_hour = local_hour,
     .where = placement::own_thread,
     .log = inside.log.get(),
     // What passes between the sockets and the log passes through few threads.
     .home = home_at_sockets(system),
     .connector = connector,
     .address = inside.address,
     .port = inside.port,
     .process = std::to_string(::getpid()),
     .machine_run = machine_run(),
     .new_store_id = random_text(),
     .counters = inside.counters,
     .machine = [tls = terms.tls] { return look_at_machine(tls ? tls->certificate_ends() : 0); },
     .settings = {terms.client_settings},
     .access = inside.access ? inside.access->handle : access_keeper_handle{},
     .configured = configured,
     .on_change = log_level_follower(configured),
     .disk_home = disk_home_of(system.middleman().backend()),
     .readers = reader_places(system),
     .reads = inside.reads,
     .tier = inside.tier,
     .site_connector = inside.other_site,
     .replication_home = replication_home_in(system)});
  auto problem = made ? caf::error{} : made.error();
  if (made) {
    inside.broker = std::move(*made);
    problem = role->open_port(config, connector, terms);
  }
  if (!problem) {
    inside.root = root;
    return role;
  }
  constexpr std::chrono::seconds limit{5};
  role->stop(std::chrono::steady_clock::now() + limit);
  return problem;
}

caf::error broker_role::open_port(const broker_config& config, const connector_handle& connector,
                                  const port_terms& terms) {
  auto& inside = *parts_;
  auto& system = inside.system;
  const auto& broker = inside.broker.broker();
  const auto forwarding = std::make_shared<gateway::forwarding_state>();
  forwarding->has_controllers = !config.controller_addr.empty();
  const auto clients = std::make_shared<gateway::client_registry>();
  const auto sessions = sessions_of(
    system, broker, config, inside.port, inside.access, {connector, {}, inside.broker.config()},
    forwarding, inside.reads.responses, *terms.tls, inside.broker.log_reader(), clients);
  const auto loops = client_loops(system);
  gateway::spawn_tunnel_host(system, {broker,
                                      {config.broker_name},
                                      inside.address,
                                      connector,
                                      terms.client_settings,
                                      sessions,
                                      forwarding,
                                      home_at_sockets(system),
                                      terms.tls->client_memory(),
                                      clients,
                                      {loops.begin(), loops.end()}});
  const auto follower_sessions = [&system,
                                  source = broker](const gateway::client_connection& client,
                                                   const gateway::client_place&) {
    return spawn_site_session(system, client, {}, source);
  };
  inside.clients = make_client_port(system, terms.tls, sessions, {},
                                    {follower_sessions,
                                     nullptr,
                                     {inside.counters, &inside.counters->forwarding},
                                     site_greeting::purpose::client,
                                     terms.other_site});
  const auto opened = publish(system, broker_handle{broker}, config.bind_address, inside.port,
                              {inside.clients.take, terms.link});
  if (!opened) return with_port_settings(opened.error(), "broker");
  constexpr int distance = 2;
  if (config.vip_listen_port != 0 && config.vip_listen_port + distance == inside.port)
    if (const auto taken = open_more(inside.clients, config.bind_address, config.vip_listen_port))
      log::info("vip-port-taken",
                "older RocketMQ clients cannot use their second port: ", sentence(taken));
  return {};
}

bool broker_role::stop(std::chrono::steady_clock::time_point deadline) {
  auto& inside = *parts_;
  if (const auto& broker = inside.broker.broker()) {
    caf::scoped_actor self{inside.system};
    self->request(broker, last_commits_limit, last_commits_request)
      .receive([](const group_list&) {}, [](const caf::error&) {});
    self->request(broker, last_commits_limit, prepare_stop{})
      .receive([](const delayed_count&) {}, [](const caf::error&) {});
    static_cast<void>(inside.system.middleman().unpublish(broker, inside.port));
  }
  bool ended = end_actor(inside.system, inside.clients.acceptor, "clients' port", deadline);
  inside.clients = {};
  if (inside.access)
    ended = end_actor(inside.system, inside.access->handle, "user actor", deadline) && ended;
  inside.access.reset();
  ended = inside.broker.stop([&](const caf::actor& who, std::string_view name) {
    return end_actor(inside.system, who, name, deadline);
  }) && ended;
  ended =
    end_actor(inside.system, std::exchange(inside.other_site, nullptr), "site connector", deadline)
    && ended;
  if (inside.tier) inside.tier->stop();
  // A store that is still in use keeps its directory; the process is about to end anyway.
  if (!ended) {
    static_cast<void>(inside.directory.release());
    static_cast<void>(new std::shared_ptr{std::move(inside.log)});
  }
  return ended;
}

caf::strong_actor_ptr broker_role::handle() const {
  return caf::actor_cast<caf::strong_actor_ptr>(parts_->broker.broker());
}
std::string broker_role::address() const { return parts_->address; }
std::uint16_t broker_role::port() const { return parts_->port; }
const local_broker_handle& broker_role::front_door() const { return parts_->broker.broker(); }
std::shared_ptr<const broker_counters> broker_role::counters() const { return parts_->counters; }

} // namespace cafmq
