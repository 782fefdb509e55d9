#include "runtime/node/node.hpp"

#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>
#include <map>
#include <thread>
#include <utility>

#include "actors/broker/metadata_store/settings_actor.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/gateway/grpc/grpc_session_actor.hpp"
#include "actors/gateway/remoting/name_server_session_actor.hpp"
#include "actors/gateway/remoting/proxy_session_actor.hpp"
#include "actors/name_server/name_server_actor.hpp"
#include "actors/support/log.hpp"
#include "config/broker_addresses.hpp"
#include "config/config_check.hpp"
#include "config/default_paths.hpp"
#include "runtime/metrics/figures_desk.hpp"
#include "runtime/net/basp_scribe.hpp"
#include "runtime/net/client_port.hpp"
#include "runtime/net/connector_actor.hpp"
#include "runtime/net/file_limit.hpp"
#include "runtime/net/link_verifier.hpp"
#include "runtime/net/port_reservation.hpp"
#include "runtime/net/publish.hpp"
#include "runtime/net/site_dial.hpp"
#include "runtime/net/site_link_actor.hpp"
#include "runtime/net/tls_dial.hpp"
#include "runtime/node/broker_role.hpp"
#include "runtime/node/controller_role.hpp"
#include "runtime/node/failure_report.hpp"
#include "runtime/storage/kv_file.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/system/ending.hpp"
#include "runtime/system/log_sink.hpp"
#include "runtime/system/socket_host.hpp"

namespace cafmq {

namespace {

/// Longest stop; what has not ended by then is left behind.
constexpr std::chrono::seconds stop_limit{10};
constexpr std::chrono::milliseconds dial_limit{3'000};
/// How long a start waits until the broker stands in the routes.
constexpr std::chrono::milliseconds registration_limit{3'000};

template <class T>
T value_or_fail(caf::expected<T> result) {
  if (!result) throw node_failed(sentence(result.error()));
  return std::move(*result);
}

/// The address under which this machine reaches what is bound to `bind_address`.
std::string local_address(const std::string& bind_address, std::uint16_t port) {
  const bool everywhere = bind_address == "0.0.0.0" || bind_address == "::";
  return (everywhere ? "127.0.0.1" : bind_address) + ":" + std::to_string(port);
}

/// Whether this name server knows the broker's address.
bool knows(const cluster_info& info, const std::string& address, const broker_config& config) {
  const auto for_clients = client_address_of(config, address); // some name servers take no other
  for (const auto& route : info.brokers)
    for (const auto& [id, reached_at] : route.addresses)
      if (reached_at == address || reached_at == for_clients) return true;
  return false;
}

std::vector<std::string> client_settings_of(const node_config& config) {
  const auto mode = config.tls_server_mode;
  return {std::string{"node.tlsServerMode="}
            + (mode == tls_mode::enforcing  ? "ENFORCING"
               : mode == tls_mode::disabled ? "DISABLED"
                                            : "PERMISSIVE"),
          "node.tlsServerTrustCertPath=" + config.tls_server_trust_cert_path};
}

grpc_session_maker grpc_sessions_of(caf::actor_system& system,
                                    const local_name_server_handle& name_server) {
  // Sessions change their cache of users without a lock, so each event loop has its own.
  using rules_by_loop = std::map<caf::execution_unit*, std::shared_ptr<gateway::leased_rules>>;
  return [&system, name_server, known = rules_by_loop{},
          clients = std::make_shared<gateway::grpc::client_directory>(),
          monitors = std::make_shared<shared_monitors>()](
           const gateway::client_connection& client, const gateway::client_place& place,
           gateway::client_transport transport, const std::string& refusal) mutable {
    auto* home = home_at_sockets(system);
    auto& rules = known[home];
    if (!rules) rules = std::make_shared<gateway::leased_rules>();
    return gateway::grpc::spawn_session(system,
                                        {client, name_server, place, system_wall_clock(), refusal,
                                         rules, home, transport, clients, monitors});
  };
}

} // namespace

node_config embedded_node_config(const std::string& directory) {
  node_config config;
  config.in_memory = true;
  config.name_server.emplace().listen_port = 0;
  auto& broker = config.broker.emplace();
  broker.listen_port = 0;
  broker.store.store_path_root_dir = directory;
  // Sized for tests: a full-size index file alone takes 420 MB of address space.
  broker.store.mapped_file_size_commit_log = 64 * 1024 * 1024;
  broker.store.max_hash_slot_num = 50'000;
  broker.store.max_index_num = 200'000;
  return config;
}

class node::running {
public:
  explicit running(node_config config)
      : config_(std::move(config)),
        system_(make_actor_system({config_.scheduler_threads, config_.connection_timeout, nullptr,
                                   config_.io_threads, config_.busy_poll_micros})),
        report_(std::make_shared<failure_report>()) {
    visit here;
    raise_file_limit();
    // The audit log asks it for the addresses of native peers.
    system_->registry().put(caf::atom("Middleman"), caf::actor_cast<caf::strong_actor_ptr>(
                                                      system_->middleman().actor_handle()));
    try {
      port_.tls = value_or_fail(tls_terms::make(config_));
      port_.client_settings = client_settings_of(config_);
      port_.link.policy = port_.tls->policy();
      if (port_.tls->cluster())
        port_.link.verifier = value_or_fail(link_verifier::start(port_.tls, {}));
      connector_ =
        spawn_node_connector(*system_, dial_limit, tls_dialing_of(config_.cluster_tls, *port_.tls),
                             config_.broker && config_.broker->authenticates());
      port_.other_site = std::make_shared<site_dialer>(config_.cluster_tls, *port_.tls);
      if (config_.name_server) start_name_server();
      if (config_.controller) start_controller();
      if (config_.broker) start_broker();
      open_figures();
    } catch (...) {
      stop();
      throw;
    }
  }

  ~running() { stop(); }

  bool stop() {
    if (stopped_) return ended_;
    stopped_ = true;
    visit here;
    report_->expect_end();
    figures_.reset();
    const auto deadline = std::chrono::steady_clock::now() + stop_limit;
    // First, because its open sends may need the other roles.
    ended_ = end_actor(*system_, proxy_clients_.acceptor, "proxy's port", deadline) && ended_;
    proxy_clients_ = {};
    if (broker_) ended_ = broker_->stop(deadline) && ended_;
    broker_.reset();
    if (controller_) ended_ = controller_->stop(deadline) && ended_;
    controller_.reset();
    if (name_server_) {
      static_cast<void>(system_->middleman().unpublish(name_server_, name_server_port_));
      ended_ = end_actor(*system_, route_clients_.acceptor, "clients' port", deadline) && ended_;
      route_clients_ = {};
      ended_ = end_actor(*system_, name_server_, "name server", deadline) && ended_;
    }
    ended_ = end_actor(*system_, site_connector_, "site connector", deadline) && ended_;
    ended_ = end_actor(*system_, connector_, "connector", deadline) && ended_;
    if (port_.link.verifier) port_.link.verifier->stop();
    // A handle that outlives the actor system can keep its end waiting for ever.
    system_->registry().erase(caf::atom("Middleman"));
    name_server_ = nullptr;
    connector_ = nullptr;
    site_connector_ = nullptr;
    drain_clock(*system_);
    if (!ended_) system_->await_actors_before_shutdown(false);
    return ended_;
  }

  std::string name_server_address() const {
    if (!config_.name_server) return {};
    return local_address(config_.name_server->bind_address, name_server_port_);
  }
  std::string broker_address() const { return broker_ ? broker_->address() : std::string{}; }
  std::string controller_address() const {
    if (!controller_) return {};
    return local_address(config_.controller->bind_address, controller_->port());
  }
  std::uint16_t name_server_port() const { return name_server_port_; }
  std::uint16_t broker_port() const { return broker_ ? broker_->port() : std::uint16_t{0}; }
  bool reload() { return port_.tls->reload(); }
  std::string reconfigure(const node_config& config) {
    const auto wanted = std::make_shared<const settings>(completed(config));
    if (const auto faults = restart_faults(completed(config_), *wanted); !faults.empty())
      return to_lines(faults);
    if (!broker_) {
      set_log_level(config.log_level);
      return {};
    }
    visit here;
    std::string problem;
    caf::scoped_actor self{*system_};
    self->request(broker_->front_door(), stop_limit, reload_settings{wanted})
      .receive([](const settings_changed&) {},
               [&](const caf::error& why) { problem = sentence(why); });
    return problem;
  }
  failure_report& report() { return *report_; }
  node_figures figures(std::chrono::milliseconds patience, std::chrono::milliseconds for_groups) {
    return figures_ ? figures_->look(patience, for_groups) : node_figures{};
  }

private:
  void start_name_server() {
    site_connector_ = spawn_site_connector(*system_, port_.other_site);
    name_server_ = spawn_name_server(
      *system_, *config_.name_server, value_or_fail(open_kv_file(kv_path_of(config_))), connector_,
      {forwarding_, site_connector_, value_or_fail(open_kv_file(site_path_of(config_)))},
      [&system = *system_](const caf::node_id& peer) { close_links_to(system, peer); });
    const auto follower_sessions =
      [&system = *system_, name_server = name_server_](const gateway::client_connection& client,
                                                       const gateway::client_place&) {
        return spawn_site_session(system, client, name_server, {});
      };
    route_clients_ = make_client_port(
      *system_, port_.tls,
      [&system = *system_, name_server = name_server_](const gateway::client_connection& client,
                                                       const gateway::client_place& place) {
        return gateway::spawn_name_server_session(
          system, {client, name_server, home_at_sockets(system), place});
      },
      grpc_sessions_of(*system_, name_server_),
      {follower_sessions, proxy_sessions(), forwarding_, site_greeting::purpose::client,
       port_.other_site});
    const auto opened =
      publish(*system_, name_server_handle{name_server_}, config_.name_server->bind_address,
              config_.name_server->listen_port, {route_clients_.take, port_.link});
    if (!opened) throw node_failed(sentence(with_port_settings(opened.error(), "namesrv")));
    name_server_port_ = *opened;
    report_->watch(caf::actor_cast<caf::strong_actor_ptr>(name_server_), "name server");
    log::info("name-server-ready", "name server serves at ",
              log::as{"address", name_server_address()});
    if (const auto port = config_.grpc_listen_port; port != 0 && port != name_server_port_)
      if (const auto taken = open_more(route_clients_, config_.name_server->bind_address, port))
        log::info("grpc-port-taken", "gRPC clients must use ", name_server_address(), ": ",
                  sentence(taken));
    if (config_.name_server->proxy_listen_port != 0) start_proxy(*config_.name_server);
  }

  std::string proxy_address() const {
    const auto& config = *config_.name_server;
    return config.proxy_advertised_address.empty()
             ? local_address(config.bind_address, config.proxy_listen_port)
             : config.proxy_advertised_address;
  }

  /// Null without a proxy port.
  gateway::session_maker proxy_sessions() {
    if (config_.name_server->proxy_listen_port == 0) return nullptr;
    return [&system = *system_, name_server = name_server_, address = proxy_address()](
             const gateway::client_connection& client, const gateway::client_place& place) {
      return gateway::spawn_proxy_session(
        system, {client, name_server, address, place, home_at_sockets(system)});
    };
  }

  /// Many programs use 8080, and direct clients need no proxy, so a taken port is only a warning.
  void start_proxy(const name_server_config& config) {
    const auto address = proxy_address();
    proxy_clients_ = make_client_port(
      *system_, port_.tls, proxy_sessions(), grpc_sessions_of(*system_, name_server_),
      {nullptr, nullptr, forwarding_, site_greeting::purpose::proxy, port_.other_site});
    if (const auto taken = open_more(proxy_clients_, config.bind_address, config.proxy_listen_port))
      log::warn("proxy-port-taken",
                "this name server has no proxy for remoting clients: ", sentence(taken));
    else
      log::info("proxy-ready", "the proxy serves remoting clients at ",
                log::as{"address", address});
  }

  void open_figures() {
    figures_desk::roles watched;
    watched.name_server = name_server_;
    if (controller_) watched.controller = controller_->controller();
    if (broker_) {
      watched.broker = broker_->front_door();
      watched.counters = broker_->counters();
    }
    figures_ = std::make_unique<figures_desk>(*system_, std::move(watched));
  }

  void start_controller() {
    const auto& config = *config_.controller;
    controller_ = value_or_fail(controller_role::start(*system_, config, connector_, port_));
    report_->watch(controller_->handle(), "controller " + std::to_string(config.controller_id));
    log::info("controller-ready", "controller ", config.controller_id, " serves at ",
              log::as{"address", controller_address()});
  }

  /// With what a broker takes from its node.
  settings completed(const node_config& config) const {
    auto result = as_settings(config);
    auto& broker = result.broker;
    if (broker.namesrv_addr.empty()) broker.namesrv_addr = {name_server_address()};
    // CAF drops a silent connection by itself, so members must be heard of before that.
    if (const auto limit = config.connection_timeout; limit.count() > 0)
      broker.channel_expired_timeout = std::min(broker.channel_expired_timeout, limit);
    return result;
  }

  void start_broker() {
    const auto configured = completed(config_);
    const auto& config = configured.broker;
    broker_ = value_or_fail(broker_role::start(*system_, configured, connector_, port_));
    report_->watch(broker_->handle(), "broker " + config.broker_name);
    await_registration(config.namesrv_addr);
    log::info("broker-ready", "broker ", log::as{"broker", config.broker_name}, " serves at ",
              log::as{"address", broker_->address()});
  }

  /// Until a name server knows the broker. One that cannot be reached is not waited for. Throws
  /// node_failed when the broker has ended meanwhile, because its name is taken.
  void await_registration(const std::vector<std::string>& addresses) {
    caf::scoped_actor self{*system_};
    const auto deadline = std::chrono::steady_clock::now() + registration_limit;
    std::vector<name_server_handle> servers;
    if (name_server_) servers.push_back(name_server_);
    for (const auto& address : addresses) {
      if (!servers.empty()) break;
      self->request(connector_, caf::infinite, connect_name_server{address})
        .receive([&](const name_server_link& link) { servers.push_back(link.handle); },
                 [&](const caf::error& why) {
                   log::warn("name-server-unreachable", "name server ", log::as{"address", address},
                             " cannot be reached yet: ", sentence(why));
                 });
    }
    while (!servers.empty() && std::chrono::steady_clock::now() < deadline) {
      bool registered = false;
      self->request(servers.front(), registration_limit, get_cluster_info{})
        .receive(
          [&](const cluster_info& info) {
            registered = knows(info, broker_->address(), *config_.broker);
          },
          [&](const caf::error&) { servers.clear(); });
      if (const auto failure = report_->happened()) throw node_failed(*failure);
      if (registered || broker_->counters()->is_learner) return;
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
    log::warn("broker-not-registered", "the broker is not registered yet; it keeps trying");
  }

  node_config config_;
  owned_actor_system system_;
  std::shared_ptr<failure_report> report_;
  port_terms port_;
  connector_handle connector_, site_connector_;
  local_name_server_handle name_server_;
  std::uint16_t name_server_port_ = 0;
  std::shared_ptr<site_forwarding> forwarding_ = std::make_shared<site_forwarding>();
  client_port route_clients_;
  client_port proxy_clients_;
  std::unique_ptr<controller_role> controller_;
  std::unique_ptr<broker_role> broker_;
  std::unique_ptr<figures_desk> figures_;
  bool stopped_ = false;
  bool ended_ = true;
};

node::node(const node_config& config) {
  if (const auto faults = check(config); !faults.empty()) throw node_failed(to_lines(faults));
  running_ = std::make_unique<running>(with_default_paths(as_settings(config)).as_node());
}

node::node(node&&) noexcept = default;
node& node::operator=(node&&) noexcept = default;
node::~node() = default;

bool node::stop() { return running_->stop(); }
bool node::reload() { return running_->reload(); }
std::string node::reconfigure(const node_config& config) {
  const auto faults = check(config);
  return faults.empty() ? running_->reconfigure(with_default_paths(as_settings(config)).as_node())
                        : to_lines(faults);
}
std::string node::name_server_address() const { return running_->name_server_address(); }
std::string node::broker_address() const { return running_->broker_address(); }
std::string node::controller_address() const { return running_->controller_address(); }
std::uint16_t node::name_server_port() const { return running_->name_server_port(); }
std::uint16_t node::broker_port() const { return running_->broker_port(); }

node_figures node::figures(std::chrono::milliseconds patience) const {
  return running_->figures(patience, patience);
}

node_metrics node::metrics(std::chrono::milliseconds patience,
                           std::chrono::milliseconds for_groups) const {
  return running_->figures(patience, for_groups);
}

void node::on_failure(std::function<void(const std::string&)> report) {
  running_->report().listen(std::move(report));
}

} // namespace cafmq
