#include "runtime/console/console_server.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <mutex>
#include <optional>
#include <shared_mutex>

#include "actors/support/log.hpp"
#include "actors/support/thread_priority.hpp"
#include "config/config_check.hpp"
#include "config/tls_settings.hpp"
#include "runtime/console/cluster_users.hpp"
#include "runtime/console/console_access.hpp"
#include "runtime/console/group_pages.hpp"
#include "runtime/console/guarded_server.hpp"
#include "runtime/console/page_files.hpp"
#include "runtime/console/pages.hpp"
#include "runtime/console/readiness.hpp"
#include "runtime/console/user_list.hpp"
#include "runtime/console/work_slots.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/table.hpp"
#include "runtime/metrics/metrics_text.hpp"
#include "runtime/net/tls_session.hpp"
#include "runtime/node/node.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::web {

namespace {

using httplib::Request;
using httplib::Response;

constexpr const char* json = "application/json";
constexpr const char* plain_text = "text/plain; charset=utf-8";
constexpr const char* basic_challenge = R"(Basic realm="CafMQ", charset="UTF-8")";
/// They open connections of their own, or hold the bodies of messages.
constexpr std::string_view costly_pages[] = {"plan",         "apply",      "messages",    "message",
                                             "dead-letters", "topic-size", "transactions"};
constexpr std::chrono::seconds slot_patience{5};

/// Always true: it was refused.
bool refuse(Response& to, int status, const std::string& sentence) {
  to.status = status;
  to.set_content(json_line{}.text("problem", sentence).str(), json);
  return true;
}

/// The name in a Host header, without its port.
std::string host_of(const Request& request) {
  auto host = request.get_header_value("Host");
  const auto colon = host.rfind(':');
  if (colon != std::string::npos && host.find(']', colon) == std::string::npos) host.resize(colon);
  return host;
}

/// A page of another site could have its own name lead here; browsers tell by this header.
bool is_meant(const Request& request) {
  const auto host = host_of(request);
  return is_loopback(host) || host == "[::1]";
}

bool is_change(const Request& request) {
  return request.method != "GET" && request.method != "HEAD";
}

/// Load balancers and Kubernetes ask for these.
bool is_probe(const Request& request) {
  return !is_change(request) && (request.path == "/health" || request.path == "/ready");
}

/// Only one process may have the port: the library's own options would let others share it.
void reuse_address(socket_t socket) {
  const int yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
}

/// How browsers encrypt; empty: they do not.
guarded_server::identity_source identity_of(const settings& values) {
  if (!values.console.use_tls) return nullptr;
  auto own = values.node;
  own.cluster_tls = {};
  own.tls_server_mode = tls_mode::permissive;
  own.tls_server_trust_cert_path.clear(); // people have passwords, and programs have certificates
  const auto terms = tls_terms::make(own);
  if (!terms) throw std::runtime_error("the console cannot encrypt: " + sentence(terms.error()));
  return [files = *terms] { return files->identity(); }; // renewed certificates apply
}

/// Who has sent a request.
struct visitor {
  role what = role::none;
  std::optional<cluster_login> login{}; ///< its policies narrow the role
  std::string problem{};                ///< why the password could not be checked
};

} // namespace

struct console_server::inside {
  explicit inside(const settings& own)
      : values(own), access(own), server(identity_of(own)), ready(own.broker),
        looks(cluster_pages()), changing(changes()) {
    std::ranges::copy(group_pages(), std::back_inserter(looks));
    std::ranges::copy(message_pages(), std::back_inserter(looks));
    std::ranges::copy(waiting_pages(), std::back_inserter(looks));
  }

  void open();
  void add_routes();
  void serve_file(const Request& request, Response& to);
  void serve(const std::vector<page>& pages, const Request& request, Response& to);
  role role_of(const Request& request);
  visitor identify(const Request& request);
  /// Nothing: it has answered with a refusal.
  std::optional<visitor> admit(const Request& request, Response& to);
  /// Answers itself when it refuses.
  bool may_read_metrics(const Request& request, Response& to);
  /// The same.
  bool is_refused(const Request& request, Response& to);
  /// In one line in a few seconds: somebody who guesses must not fill the log.
  void tell_refused(const Request& request);
  void read_users();
  broker_settings own_broker_settings();
  /// Runs `answer` with the node, if there is one now.
  template <class Answer>
  void with_node(Response& to, Answer answer);

  const settings values;
  const console_access access;
  guarded_server server;
  readiness ready;
  std::atomic<bool> has_passed_balancer_check{false}; ///< the last one
  std::atomic<bool> is_draining{false};
  int port = 0;
  user_list users;
  cluster_users broker_users;
  std::mutex users_mutex;
  std::filesystem::file_time_type users_read{};
  std::atomic<bool> are_users_old{false};
  std::atomic<std::chrono::steady_clock::time_point> next_refusal{};
  std::vector<page> looks, changing;
  work_slots slots;

  std::shared_mutex node_mutex; ///< shared by those who look at the node
  const node* shown = nullptr;  ///< null: it starts, or stops
  client_config client;         ///< of `watch`
  std::shared_ptr<cluster_watch> watch;
};

void console_server::inside::read_users() {
  const auto& file = values.console.users_file;
  if (file.empty()) return;
  std::lock_guard lock{users_mutex};
  std::error_code failed;
  const auto changed = std::filesystem::last_write_time(file, failed);
  if (failed) {
    if (users_read == std::filesystem::file_time_type{})
      throw std::runtime_error("console.usersFile: " + file + ": " + failed.message());
    return; // editors replace a file: for a moment there is none
  }
  if (changed == users_read) return;
  std::ifstream text{file};
  if (!text) throw std::runtime_error("console.usersFile: " + file + " cannot be read");
  for (const auto& problem : users.read({std::istreambuf_iterator<char>{text}, {}}))
    log::warn("console-user-ignored", file, ": ", problem);
  users_read = changed;
}

role console_server::inside::role_of(const Request& request) {
  if (values.console.users_file.empty())
    return !access.has_users() && access.why_users_are_needed().empty() ? role::operator_
                                                                        : role::none;
  try {
    read_users();
    are_users_old = false;
  } catch (const std::runtime_error& problem) { // told once, and not for each request
    if (!are_users_old.exchange(true))
      log::warn("console-users-unreadable", problem.what(), "; the users are unchanged");
  }
  return users.role_of(request.get_header_value("Authorization"));
}

void console_server::inside::tell_refused(const Request& request) {
  constexpr std::chrono::seconds pause{5};
  const auto now = std::chrono::steady_clock::now();
  auto due = next_refusal.load();
  if (now < due || !next_refusal.compare_exchange_strong(due, now + pause)) return;
  constexpr std::size_t shown_name = 100;
  log::warn("console-login-refused",
            shortened(name_in(request.get_header_value("Authorization")), shown_name), " at ",
            request.remote_addr, ": unknown user or wrong password");
}

visitor console_server::inside::identify(const Request& request) {
  const auto by_file = role_of(request);
  const auto authorization = request.get_header_value("Authorization");
  if (by_file != role::none || !access.has_cluster_users() || authorization.empty())
    return {by_file};
  std::shared_lock lock{node_mutex};
  const auto cluster = watch;
  lock.unlock();
  if (!cluster) return {.problem = "the node is starting or stopping, or has no name server"};
  const auto rules = broker_users.current(cluster->cluster());
  if (!rules) return {.problem = sentence(rules.error())};
  auto login = cluster_login::make(*rules, name_in(authorization), password_in(authorization),
                                   ip_address::parse(request.remote_addr).value_or(ip_address{}));
  if (!login) return {};
  const auto what = login->obstacle_to_changes().empty() ? role::operator_ : role::viewer;
  return {what, std::move(login)};
}

std::optional<visitor> console_server::inside::admit(const Request& request, Response& to) {
  auto who = identify(request);
  if (who.what == role::none) {
    if (who.problem.empty() && request.has_header("Authorization")) tell_refused(request);
    // Also with a problem: a browser can then ask for a user of the file.
    to.set_header("WWW-Authenticate", basic_challenge);
    refuse(to,
           who.problem.empty() || !values.console.users_file.empty() ? status::unauthorized
                                                                     : status::unavailable,
           who.problem.empty() ? "the console needs a user and a password"
                               : "the password cannot be checked: " + who.problem
                                   + "; only users of console.usersFile can log in now");
    return std::nullopt;
  }
  if (!is_change(request) || who.what == role::operator_) return who;
  refuse(to, status::forbidden,
         who.login ? who.login->obstacle_to_changes() : "a viewer has read-only access");
  return std::nullopt;
}

bool console_server::inside::may_read_metrics(const Request& request, Response& to) {
  if (access.shows_metrics_to(peer_at(request.remote_addr))) return true;
  const auto authorization = request.get_header_value("Authorization");
  if (access.has_users() && authorization.starts_with("Basic ")) {
    const auto who = admit(request, to);
    if (!who) return false;
    const auto why = who->login ? who->login->check_page("metrics") : caf::error{};
    return !why || !refuse(to, status::forbidden, sentence(why));
  }
  if (!authorization.empty()) {
    std::ifstream file{values.console.metrics_token_file}; // each time, so that it can be replaced
    std::string token;
    std::getline(file, token);
    if (has_bearer_token(authorization, token)) return true;
    tell_refused(request);
  }
  to.set_header("WWW-Authenticate", access.has_users() ? basic_challenge : "Bearer");
  return !refuse(to, status::unauthorized,
                 "metrics need the bearer token of console.metricsTokenFile, or a user of the "
                 "console; console.publicMetrics=true serves them to everyone");
}

bool console_server::inside::is_refused(const Request& request, Response& to) {
  if (is_probe(request)) return false;
  if (!is_change(request) && request.path == "/metrics") return !may_read_metrics(request, to);
  if (const auto& why = access.why_users_are_needed(); !access.has_users() && !why.empty())
    return refuse(to, status::forbidden,
                  why + ", so it needs users: set console.usersFile or console.clusterUsers");
  if (!access.has_users() && !is_meant(request))
    return refuse(to, status::forbidden, "open the console by the name localhost or 127.0.0.1");
  if (!admit(request, to)) return true;
  if (!is_change(request)) return false;
  // Pages of other sites cannot send this header without asking first.
  return !request.has_header("X-CafMQ")
         && refuse(to, status::forbidden, "a change needs the header X-CafMQ");
}

void console_server::inside::serve_file(const Request& request, Response& to) {
  const auto* file = find_page_file(request.path);
  if (file == nullptr) {
    refuse(to, status::not_found, "there is no page " + request.path);
    return;
  }
  const auto tag = "\"" + std::to_string(std::hash<std::string_view>{}(file->content)) + "\"";
  to.set_header("ETag", tag);
  to.set_header("Cache-Control", "no-cache");
  if (request.get_header_value("If-None-Match") == tag)
    to.status = status::not_modified;
  else
    to.set_content(file->content.data(), file->content.size(), std::string{file->type});
}

broker_settings console_server::inside::own_broker_settings() {
  std::shared_lock lock{node_mutex};
  if (shown == nullptr) return {};
  auto found = shown->metrics(std::chrono::seconds{1}, std::chrono::seconds{0}).broker;
  return found ? std::move(found->settings) : broker_settings{};
}

void console_server::inside::serve(const std::vector<page>& pages, const Request& request,
                                   Response& to) {
  const auto name = request.matches[1].str();
  const auto wanted = std::ranges::find(pages, name, &page::path);
  if (wanted == pages.end()) {
    refuse(to, status::not_found, "there is no page " + name);
    return;
  }
  std::shared_lock lock{node_mutex};
  const auto cluster = watch; // a page may take longer than the node lives
  auto reached = client;
  lock.unlock();
  if (!cluster) {
    refuse(to, status::unavailable, "the node is starting or stopping, or has no name server");
    return;
  }
  const auto who = admit(request, to); // again: the body may have taken long to arrive
  if (!who) return;
  const auto& login = who->login;
  if (const auto why = login ? login->check_page(name) : caf::error{}) {
    refuse(to, status::forbidden, sentence(why));
    return;
  }
  if (login) reached = login->client_for_changes(std::move(reached), access.are_commands_trusted());
  page_ground ground{*cluster, reached, values, [this] { return own_broker_settings(); }};
  const auto user = access.has_users() ? name_in(request.get_header_value("Authorization")) : "";
  std::shared_ptr<void> slot;
  if (std::ranges::count(costly_pages, name) > 0 && !(slot = slots.take(user, slot_patience))) {
    refuse(to, status::unavailable,
           "the console is at its limit of " + std::to_string(work_slots::slots_max)
             + " changes and searches at once, and half of that for one user; try again");
    return;
  }
  page_request asked{{},
                     request.body,
                     (user.empty() ? "somebody" : user) + " at " + request.remote_addr,
                     who->what == role::operator_};
  asked.may_administer = asked.may_change && (!login || login->may_administer());
  if (login)
    asked.may_read = [&reader = *login](const received_message& one) {
      return reader.may_read(one);
    };
  for (const auto& [field, value] : request.params)
    asked.fields[field] = value;
  try {
    to.set_content(wanted->answer(ground, asked), json);
  } catch (const page_refused& problem) {
    refuse(to, problem.code, problem.what());
  }
}

template <class Answer>
void console_server::inside::with_node(Response& to, Answer answer) {
  std::shared_lock lock{node_mutex};
  if (shown != nullptr) return answer(*shown);
  to.status = status::unavailable;
  to.set_content("the node is starting or stopping\n", plain_text);
}

void console_server::inside::add_routes() {
  using namespace std::chrono_literals;
  server.Get("/health",
             [](const Request&, Response& to) { to.set_content("alive\n", plain_text); });
  server.Get("/ready", [this](const Request& request, Response& to) {
    const bool is_balancer = request.get_param_value("exclude") == "controller";
    Response unsent; // reasons name paths, addresses and sites
    const bool shows_reason = may_read_metrics(request, unsent);
    with_node(to, [&](const node& running) {
      const auto look = [&](auto patience) { return running.metrics(patience, 0s); };
      const auto why = is_balancer ? ready.probe(look) : ready.obstacle(look(1s));
      if (is_balancer) has_passed_balancer_check = why.empty();
      if (!why.empty()) to.status = status::unavailable;
      to.set_content((why.empty() ? "ready" : shows_reason ? why : "not ready") + "\n", plain_text);
    });
    // A failed check makes a balancer close the connections that are being drained. The closed
    // ports keep new ones away.
    if (is_balancer && is_draining && request.get_param_value("draining") == "ok") {
      to.status = 200;
      to.set_content("draining\n", plain_text);
    }
  });
  server.Get("/metrics", [this](const Request&, Response& to) {
    with_node(to, [&](const node& running) {
      const auto collected = running.metrics(250ms, 4500ms);
      lower_thread_priority(); // of this connection only; the text can have tens of megabytes
      to.set_content(metrics_text(collected, system_wall_clock()()),
                     "text/plain; version=0.0.4; charset=utf-8");
    });
  });
  server.Get("/api/(.+)",
             [this](const Request& request, Response& to) { serve(looks, request, to); });
  server.Post("/api/(.+)",
              [this](const Request& request, Response& to) { serve(changing, request, to); });
  server.Get(".*", [this](const Request& request, Response& to) { serve_file(request, to); });
  server.set_exception_handler([](const Request&, Response& to, std::exception_ptr thrown) {
    try {
      std::rethrow_exception(std::move(thrown));
    } catch (const std::exception& problem) {
      refuse(to, status::failed, problem.what());
    }
  });
}

void console_server::inside::open() {
  const auto& console = values.console;
  read_users();
  add_routes();
  server.set_default_headers(
    {{"Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; "
                                 "img-src 'self' data:; connect-src 'self'; base-uri 'none'; "
                                 "form-action 'none'; frame-ancestors 'none'"},
     {"X-Content-Type-Options", "nosniff"},
     {"Referrer-Policy", "no-referrer"}});
  server.set_socket_options(reuse_address);
  server.set_payload_max_length(guarded_server::body_bytes_max);
  server.set_tcp_nodelay(true);
  port = console.listen_port == 0 ? server.bind_to_any_port(console.bind_address)
         : server.bind_to_port(console.bind_address, console.listen_port) ? console.listen_port
                                                                          : -1;
  if (port < 0)
    throw std::runtime_error("the console cannot listen at " + console.bind_address + ":"
                             + std::to_string(console.listen_port)
                             + "; the port may be in use: set console.listenPort");
  server.start([this](const Request& request, Response& to) { return is_refused(request, to); });
}

console_server::console_server(const settings& values) : inside_(std::make_unique<inside>(values)) {
  inside_->open();
}

console_server::~console_server() {
  leave();
  inside_->server.end();
}

std::string console_server::address() const {
  const auto& console = inside_->values.console;
  const bool everywhere = console.bind_address == "0.0.0.0" || console.bind_address == "::";
  return (console.use_tls ? "https://" : "http://")
         + (everywhere ? std::string{"127.0.0.1"} : console.bind_address) + ":"
         + std::to_string(inside_->port);
}

void console_server::show(const node& running) {
  auto& parts = *inside_;
  const auto& values = parts.values;
  auto addresses = values.console.namesrv_addr;
  if (addresses.empty() && values.has("namesrv")) addresses = {running.name_server_address()};
  if (addresses.empty() && values.has("broker")) addresses = values.broker.namesrv_addr;
  std::unique_lock lock{parts.node_mutex};
  parts.shown = &running;
  if (addresses.empty()) return;
  parts.client = client_of_node(values);
  parts.client.namesrv_addr = std::move(addresses);
  const auto start_watch = [&] {
    const visit here;
    lower_thread_priority(); // for the threads that it starts
    return std::make_shared<cluster_watch>(parts.client);
  };
  parts.watch = std::async(std::launch::async, start_watch).get();
}

void console_server::leave() {
  inside_->is_draining = inside_->values.has("namesrv") && inside_->has_passed_balancer_check;
  std::unique_lock lock{inside_->node_mutex};
  inside_->shown = nullptr;
  const auto last = std::move(inside_->watch);
  lock.unlock(); // its end takes a moment
}

} // namespace cafmq::web
