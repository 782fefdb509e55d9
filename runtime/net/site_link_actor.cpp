#include "runtime/net/site_link_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "actors/client/remoting/remote_calls.hpp"
#include "actors/gateway/remoting/session_input.hpp"
#include "actors/gateway/remoting/session_output.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/sites.hpp"
#include "runtime/net/call_after_actor.hpp"
#include "runtime/net/dial_backoff.hpp"
#include "runtime/net/site_dial.hpp"
#include "runtime/system/actor_system.hpp"

namespace cafmq::site_link {

/// A reminder to itself.
struct look_at_link {};

/// To a link or a dialer. Response: `shared_link`.
struct share_link {};
struct shared_link {
  caf::actor handle;
};

} // namespace cafmq::site_link

CAFMQ_LOCAL_MESSAGE(cafmq::site_link::look_at_link)
CAFMQ_LOCAL_MESSAGE(cafmq::site_link::share_link)
CAFMQ_LOCAL_MESSAGE(cafmq::site_link::shared_link)

namespace cafmq::site_link {

namespace {

constexpr std::chrono::seconds silence_limit{10};
/// A connection outlasts a lost machine, whose address may belong to a new process by now.
constexpr std::chrono::seconds shared_silence_limit{2};

// -- the dialing end ------------------------------------------------------------------------------

struct link_state {
  static inline const char* name = "site_link";

  remote::remote_calls calls{{}};
  remote::line_handle line;
  std::map<std::uint64_t, caf::response_promise> open;
  std::uint64_t requests = 0;
  caf::actor_clock::time_point heard;
};

using link_inbox =
  typed_handle<site_listing(get_site), learner_response(learner_request),
               void(remote::frames_received), void(look_at_link), shared_link(share_link)>;
using link_pointer = link_inbox::stateful_pointer<link_state>;

template <class Reply, class Request>
caf::result<Reply> call(link_pointer self, const Request& request) {
  auto& state = self->state;
  auto promise = self->make_response_promise<Reply>();
  const auto number = ++state.requests;
  state.open.emplace(number, promise);
  auto frames =
    state.calls.ask(remote::native_call(request), [=](const remoting::command& response) mutable {
      self->state.open.erase(number);
      auto reply = remoting::native_reply_in<Reply>(response);
      reply ? promise.deliver(std::move(*reply)) : promise.deliver(std::move(reply.error()));
    });
  self->send(state.line, std::move(frames));
  return promise;
}

void end_link(link_pointer self) {
  for (auto& [number, promise] : std::exchange(self->state.open, {}))
    promise.deliver(
      make_error(errc::broker_not_exist, "the connection to the other site was lost"));
  self->state.line = nullptr;
  self->quit(caf::exit_reason::remote_link_unreachable);
}

link_inbox::behavior_type link_actor(link_pointer self, const remote::line_maker& make,
                                     const caf::actor_addr& connector) {
  make_safe(self);
  self->state.line = make(self);
  self->state.heard = self->clock().now();
  self->monitor(self->state.line);
  self->monitor(caf::actor_cast<caf::strong_actor_ptr>(connector));
  self->set_down_handler([=](const caf::down_msg&) { end_link(self); });
  self->delayed_send(self, 2 * silence_limit, look_at_link{});
  return {
    [=](const get_site& query) { return call<site_listing>(self, query); },
    [=](const learner_request& request) { return call<learner_response>(self, request); },
    [=](const remote::frames_received& notification) {
      self->state.heard = self->clock().now();
      if (!self->state.calls.take(notification, [](const remoting::command&) {})) end_link(self);
    },
    [=](look_at_link reminder) {
      if (self->clock().now() - self->state.heard >= silence_limit) return end_link(self);
      self->delayed_send(self, silence_limit, reminder);
    },
    [=](share_link) -> caf::result<shared_link> {
      if (self->clock().now() - self->state.heard > shared_silence_limit)
        return make_error(errc::request_timeout, "the other site is silent");
      return shared_link{caf::actor_cast<caf::actor>(self)};
    },
  };
}

using dialer_handle = typed_handle<shared_link(share_link)>;

/// It blocks, responds, and ends.
dialer_handle::behavior_type dialer_actor(dialer_handle::pointer self,
                                          const std::shared_ptr<site_dialer>& dialer,
                                          const std::string& address,
                                          const caf::actor_addr& connector) {
  make_safe(self);
  return {[=](share_link) -> caf::result<shared_link> {
    self->quit();
    auto opened = dialer->open(address, {});
    if (!opened) return opened.error();
    if (!caf::actor_cast<caf::strong_actor_ptr>(connector))
      return make_error(errc::service_not_available, "the node is stopping");
    auto& system = self->system();
    return shared_link{caf::actor_cast<caf::actor>(
      system.spawn(link_actor, line_maker_of(system, std::move(*opened)), connector))};
  }};
}

using on_link = std::function<void(const caf::expected<shared_link>&)>;

struct connector_state {
  static inline const char* name = "site_connector";

  struct peer {
    caf::actor_addr link;
    dial_backoff backoff;
    std::vector<on_link> waiting; ///< for the one open attempt
  };
  std::map<std::string, peer> peers; ///< by address
  std::shared_ptr<site_dialer> dialer;
  random_source random = system_random();
};

using connector_pointer = connector_handle::stateful_pointer<connector_state>;

void end_attempt(connector_pointer self, const std::string& address,
                 const caf::expected<shared_link>& outcome) {
  for (const auto& then : std::exchange(self->state.peers[address].waiting, {}))
    then(outcome);
}

void dial_peer(connector_pointer self, const std::string& address) {
  const auto started = self->clock().now();
  if (const auto pause = self->state.peers[address].backoff.pause_left(started); pause.count() > 0)
    return call_after(self, pause, [=] { dial_peer(self, address); });
  make_request(
    self, self->spawn<caf::detached>(dialer_actor, self->state.dialer, address, self->address()),
    caf::infinite, share_link{})
    .then(
      [=](const shared_link& link) {
        auto& known = self->state.peers[address];
        known.link = link.handle.address();
        known.backoff = {};
        end_attempt(self, address, link);
      },
      [=](const caf::error& why) {
        self->state.peers[address].backoff.record_failure(started, self->clock().now(),
                                                          self->state.random());
        end_attempt(self, address, why);
      });
}

void find_link(connector_pointer self, const std::string& address, on_link then) {
  constexpr std::size_t peers_max = 10'000;
  auto& peers = self->state.peers;
  if (peers.size() > peers_max)
    std::erase_if(peers, [](const auto& one) { return one.second.waiting.empty(); });
  auto& known = peers[address];
  known.waiting.push_back(std::move(then));
  if (known.waiting.size() > 1) return;
  const auto link = caf::actor_cast<link_inbox>(known.link);
  if (!link) return dial_peer(self, address);
  make_request(self, link, caf::infinite, share_link{})
    .then([=](const shared_link& shared) { end_attempt(self, address, shared); },
          [=](const caf::error&) { dial_peer(self, address); });
}

template <class Link>
caf::result<Link> connect_peer(connector_pointer self, const std::string& address) {
  auto promise = self->make_response_promise<Link>();
  find_link(self, address, [promise](const caf::expected<shared_link>& link) mutable {
    if (link)
      promise.deliver(Link{caf::actor_cast<decltype(Link::handle)>(link->handle)});
    else
      promise.deliver(caf::error{link.error()});
  });
  return promise;
}

connector_handle::behavior_type connector_actor(connector_pointer self,
                                                const std::shared_ptr<site_dialer>& dialer) {
  make_safe(self);
  self->state.dialer = dialer;
  self->set_exit_handler([=](const caf::exit_msg& exit) {
    for (const auto& known : self->state.peers)
      end_attempt(self, known.first,
                  make_error(errc::service_not_available, "the node is stopping"));
    self->quit(exit.reason);
  });
  return {
    [=](const connect_name_server& to) { return connect_peer<name_server_link>(self, to.address); },
    [=](const connect_broker& to) { return connect_peer<broker_link>(self, to.address); },
    [](const connect_controller&) -> caf::result<controller_link> {
      return make_error(errc::not_supported, "each site has its own controllers");
    },
  };
}

// -- the serving end ------------------------------------------------------------------------------

struct session_state {
  static inline const char* name = "site_session";

  gateway::session_output output;
  gateway::client_connection client;
};

using session_pointer = gateway::client_session::stateful_pointer<session_state>;

void respond(session_pointer self, const remoting::answer_slip& to, const remoting::answer& what,
             std::string_view body = {}) {
  self->state.output.answer(to, what, body);
  self->send(self->state.client, self->state.output.take());
}

/// False: the request is of another type, or this node does not serve it here.
template <class Request, class Handle>
bool pass_on(session_pointer self, const Handle& server, const remoting::command& request,
             const remoting::answer_slip& to) {
  const auto type = remoting::request_fields{request}.text_or(remoting::native_type_field, {});
  if (!server || type != remoting::native_type<Request>) return false;
  const auto fail = [=](const caf::error& why) {
    respond(self, to, remoting::native_failure(why));
  };
  if (auto message = remoting::decode_native<Request>(request.body))
    make_request(self, server, caf::infinite, std::move(*message))
      .then([=](const auto& reply) { respond(self, to, {}, remoting::encode_native(reply)); },
            fail);
  else
    fail(message.error());
  return true;
}

gateway::client_session::behavior_type session_actor(session_pointer self,
                                                     const gateway::client_connection& client,
                                                     const name_server_handle& name_server,
                                                     const broker_handle& broker) {
  make_safe(self);
  self->state.client = client;
  self->monitor(client);
  self->set_down_handler([=](const caf::down_msg&) { self->quit(); });
  const auto serve = [=](const remoting::command& request, const remoting::answer_slip& to) {
    if (!pass_on<get_site>(self, name_server, request, to)
        && !pass_on<learner_request>(self, broker, request, to))
      respond(
        self, to,
        remoting::native_failure(make_error(
          errc::no_permission, broker ? "this is a broker, and the other site may only follow it"
                                      : "this is a name server, and the other site may only "
                                        "look up its masters")));
  };
  return {[=](const gateway::client_input& input) {
    if (!gateway::read_requests(input, serve, serve)) self->quit();
  }};
}

} // namespace

} // namespace cafmq::site_link

namespace cafmq {

connector_handle spawn_site_connector(caf::actor_system& system,
                                      std::shared_ptr<site_dialer> dialer) {
  return system.spawn(site_link::connector_actor, std::move(dialer));
}

gateway::client_session spawn_site_session(caf::actor_system& system,
                                           const gateway::client_connection& client,
                                           const name_server_handle& name_server,
                                           const broker_handle& broker) {
  return system.spawn(site_link::session_actor, client, name_server, broker);
}

} // namespace cafmq
