#include "actors/gateway/broker_relay_actor.hpp"

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/gateway/relay_link_actor.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/cluster_info.hpp"
#include "messages/admin/settings.hpp"
#include "messages/broker_lookup.hpp"
#include "messages/errors.hpp"
#include "messages/master_probe.hpp"
#include "messages/name_server.hpp"
#include "messages/name_server_start.hpp"
#include "messages/send_receipt.hpp"

namespace cafmq::gateway {

namespace {

constexpr std::size_t routes_max = 10'000;
/// A broker that is frozen gets no more than this from one client, whatever its deadlines are.
constexpr std::size_t unanswered_bytes_max = std::size_t{64} * 1024 * 1024;
constexpr std::size_t attempt_overhead_bytes = 2'048;

caf::error too_late(const topic_name& topic, const broker_name& broker, bool was_sent,
                    const caf::error& last) {
  const auto who = "broker " + broker.value + " of topic " + topic.value;
  if (was_sent)
    return make_error(errc::request_timeout,
                      who + " did not respond in time; the request may have been carried out");
  if (last) return last;
  return make_error(errc::request_timeout, who + " has no reachable master; try again");
}

caf::error too_many_requests() {
  return make_error(errc::system_busy, "a connection may have "
                                         + std::to_string(broker_relay::requests_max)
                                         + " open requests");
}

} // namespace

broker_relay::broker_relay(caf::scheduled_actor* session, relay_parts parts)
    : session_(session), parts_(std::move(parts)) {}

/// What waits for the users of a link keeps that link alive.
broker_relay::~broker_relay() {
  for (const auto& known : links_)
    if (known.second) known.second->awaiting_users.clear();
}

void broker_relay::close() {
  for (const auto& known : links_)
    if (known.second)
      parts_.monitors->demonitor(session_->address(), known.second->broker.address());
}

// -- routes ---------------------------------------------------------------------------------------

void broker_relay::subscribe() {
  subscribe_routes wanted;
  for (const auto& known : routes_)
    wanted.topics.push_back(known.first);
  parts_.name_server->eq_impl(caf::make_message_id(), session_->ctrl(), session_->context(),
                              std::move(wanted));
}

void broker_relay::find_route(const topic_name& topic, const on_reply<topic_route>& done,
                              const on_error& failed) {
  if (routes_.size() >= routes_max && !routes_.contains(topic))
    return failed(make_error(errc::system_busy,
                             "a connection may use " + std::to_string(routes_max) + " topics"));
  if (const auto known = routes_.find(topic); known != routes_.end() && known->second.route)
    return done(*known->second.route);
  if (!has_room()) return failed(too_many_requests());
  const auto [known, is_new] = routes_.try_emplace(topic);
  known->second.waiting.emplace_back(done, failed);
  ++route_waiters_;
  if (is_new) unasked_routes_.push_back(topic);
  ask_for_routes();
}

/// In rounds, because each subscription lists all topics.
void broker_relay::ask_for_routes() {
  if (unasked_routes_.empty() || std::exchange(is_asking_routes_, true)) return;
  subscribe(); // first, so that no change is missed
  const countdown open{unasked_routes_.size(), [this](const caf::error&) {
                         is_asking_routes_ = false;
                         ask_for_routes();
                       }};
  for (const auto& topic : std::exchange(unasked_routes_, {}))
    make_request(session_, parts_.name_server, caf::infinite, get_topic_route{topic})
      .then(
        [this, open](const topic_route& route) {
          take_route(route);
          open.finish();
        },
        [this, open, topic](const caf::error& why) {
          // Meanwhile the subscription may bring the route.
          const auto give_up = [this, topic, why](const auto&) { fail_route(topic, why); };
          make_request(session_, parts_.name_server, caf::infinite, await_registrations{})
            .then(give_up, give_up);
          open.finish();
        });
}

/// Each broker has a topic of its own name.
void broker_relay::find_broker_topics(const on_reply<std::vector<topic_name>>& done,
                                      const on_error& failed) {
  const auto take = [=](const cluster_info& cluster) {
    std::vector<topic_name> topics;
    topics.reserve(cluster.brokers.size());
    for (const auto& one : cluster.brokers)
      topics.push_back({one.broker.value});
    if (!topics.empty()) return done(topics);
    failed(make_error(errc::service_not_available,
                      "no broker is registered at this name server; try again"));
  };
  make_request(session_, parts_.name_server, caf::infinite, get_cluster_info{}).then(take, failed);
}

void broker_relay::fail_route(const topic_name& topic, const caf::error& why) {
  const auto known = routes_.find(topic);
  if (known == routes_.end() || known->second.route) return;
  const auto waiting = std::move(known->second.waiting);
  routes_.erase(known);
  route_waiters_ -= waiting.size();
  for (const auto& one : waiting)
    one.second(why);
}

void broker_relay::poll_routes() {
  if (routes_.empty()) return;
  subscribe();
  for (const auto& known : routes_)
    make_request(session_, parts_.name_server, caf::infinite, get_topic_route{known.first})
      .then([this](const topic_route& route) { take_route(route); }, [](const caf::error&) {});
}

void broker_relay::take_route(const topic_route& route) {
  const auto known = routes_.find(route.topic);
  if (known == routes_.end() || route.brokers.empty() || known->second.route == route) return;
  const bool is_change = known->second.route.has_value();
  known->second.route = route;
  route_waiters_ -= known->second.waiting.size();
  for (const auto& one : std::exchange(known->second.waiting, {}))
    one.first(route);
  if (!is_change) return flush();
  // A former master may be frozen. While there is no successor, it may still respond.
  for (const auto id : requests_.ids()) {
    const auto& request = requests_.at(id);
    if (!request.link || request.wanted.topic != route.topic) continue;
    if (const auto address = address_for(request);
        !address.empty() && address != request.link->address)
      repeat(id, attempt_end::unknown);
  }
  parts_.route_changed(route.topic);
  start_held();
}

// -- links ----------------------------------------------------------------------------------------

std::string_view broker_relay::address_for(const open_request& request) const {
  const auto* broker = find_broker(*routes_.at(request.wanted.topic).route, request.queue.broker);
  return broker == nullptr ? std::string_view{} : address_of(*broker, request.wanted.use);
}

master_state broker_relay::state_of(const broker_route& broker) {
  // An SDK repeats a send after 3 s, and twice.
  constexpr std::chrono::milliseconds silence_max{2'500}, ping_interval{250}, retried_for{10'000};
  const auto found = links_.find(address_of(broker, replica_use::master));
  if (found == links_.end() || !found->second) return master_state::serving;
  auto& link = *found->second;
  const auto time = now();
  if (link.has_open_ping && time - link.pinged_at >= silence_max) link.avoided_until = time;
  if (!link.has_open_ping && time - link.pinged_at >= ping_interval) {
    link.pinged_at = time;
    link.has_open_ping = true;
    const auto take = [weak = std::weak_ptr{found->second}](const auto&) {
      if (const auto pinged = weak.lock()) pinged->has_open_ping = false;
    };
    make_request(session_, link.broker, caf::infinite, master_ping()).then(take, take);
  }
  if (!link.avoided_until || time - *link.avoided_until > retried_for) return master_state::serving;
  return time <= *link.avoided_until ? master_state::avoided : master_state::returned;
}

void broker_relay::find_link(const broker_route& broker, const std::string& address) {
  links_.emplace(address, nullptr);
  auto facts = parts_.client;
  facts.cluster = broker.cluster.value;
  facts.broker = broker.broker.value;
  const auto take = [=, this](const responsible_brokers& found) {
    if (found.brokers.empty()) return static_cast<void>(links_.erase(address));
    parts_.monitors->monitor(session_->address(), found.brokers.front().address());
    links_[address] = std::make_shared<relay_link>(session_, address, found.brokers.front(), facts);
    // Whoever waits for the users holds an attempt, and so the link.
    links_[address]->port.follow_users(
      [this, weak = std::weak_ptr{links_[address]}](const auto& done, const on_error& failed) {
        await_users(weak.lock(), [=](const caf::error& why) {
          why ? failed(why) : done(weak.lock()->users.rules);
        });
      });
    fetch_terms(links_[address]);
  };
  make_request(session_, parts_.name_server, caf::infinite, find_registered_broker{address})
    .then(take, [take](const caf::error&) { take({}); });
}

void broker_relay::fetch_terms(const std::shared_ptr<relay_link>& link) {
  const auto take = [this, link](const broker_settings& settings) {
    link->terms = terms_of(link->facts.broker, settings.lines, parts_.transport);
    if (link->is_local) link->terms->refusal = {}; // the connection has met this node's demands
    start_held();
  };
  make_request(session_, link->broker, caf::infinite, get_settings{})
    .then(take, [this, link](const caf::error&) {
      parts_.monitors->demonitor(session_->address(), link->broker.address());
      std::erase_if(links_, [&](const auto& known) { return known.second == link; });
    });
}

/// CAF does not fail the requests that a lost node has left unanswered.
void broker_relay::take_down(const caf::actor_addr& who) {
  const auto is_down = [&](const auto& link) { return link && link->broker.address() == who; };
  for (const auto& known : links_)
    if (is_down(known.second)) known.second->awaiting_users.clear();
  std::erase_if(links_, [&](const auto& known) { return is_down(known.second); });
  for (const auto id : requests_.ids())
    if (is_down(requests_.at(id).link)) repeat(id, attempt_end::unknown);
}

// -- requests -------------------------------------------------------------------------------------

/// Also brings the memory account up to date.
bool broker_relay::has_room() {
  return memory_.resize((requests_.size() + route_waiters_) * attempt_overhead_bytes)
         && requests_.size() < requests_max && route_waiters_ < requests_max;
}

void broker_relay::submit(relay_request wanted) {
  if (!has_room()) return wanted.failed(too_many_requests());
  const auto topic = wanted.topic;
  const auto deadline = wanted.deadline;
  // Not only a send stays with its broker: a receive may have popped messages there.
  const auto id = requests_.add({std::move(wanted)}, deadline, repetition::deduplicated);
  remind();
  find_route(
    topic, [this, id](const topic_route&) { start(id); },
    [this, id](const caf::error& why) { fail(id, why); });
}

void broker_relay::flush() {
  has_room();
  for (const auto& known : links_)
    if (known.second) known.second->sends.flush();
}

void broker_relay::start(std::uint64_t id) {
  auto* found = requests_.find(id);
  if (found == nullptr || found->link) return;
  auto& request = *found;
  const auto known = routes_.find(request.wanted.topic);
  if (known == routes_.end() || !known->second.route) return;
  const auto& route = *known->second.route;
  requests_.release(id);
  if (!requests_.is_in_doubt(id)) {
    auto chosen = request.wanted.choose(route);
    if (!chosen) return fail(id, chosen.error());
    request.queue = std::move(*chosen);
  }
  const auto address = address_for(request);
  const auto link = links_.find(address);
  if (link == links_.end() && !address.empty())
    find_link(*find_broker(route, request.queue.broker), std::string{address});
  if (link == links_.end() || !link->second || !link->second->terms
      || link->second->unanswered_bytes > unanswered_bytes_max) {
    requests_.hold(id, request.queue.broker.value, now() + retry_pause(INT32_MAX));
    return remind();
  }
  if (const auto& refusal = link->second->terms->refusal) {
    link->second->port.log_refusal(request.wanted.from->user, refusal);
    return fail(id, refusal);
  }
  request.link = link->second;
  if (!link->second->may_have_users) return run(id, ++request.tries);
  await_users(link->second, [this, id, number = ++request.tries](const caf::error& why) {
    why ? fail_try(id, number, why) : run(id, number);
  });
}

void broker_relay::start_held() {
  for (const auto id : requests_.ids())
    start(id);
  flush();
}

void broker_relay::repeat(std::uint64_t id, attempt_end how) {
  auto& request = requests_.at(id);
  request.link = nullptr;
  requests_.repeat(id, request.queue.broker.value, how, now() + retry_pause(request.tries));
  remind();
}

/// Reminders cannot be taken back, so one is only added where it is the earliest.
void broker_relay::remind() {
  const auto when = requests_.due();
  if (when >= reminder_) return;
  reminder_ = when;
  session_->clock().schedule_message(
    when, caf::strong_actor_ptr{session_->ctrl()},
    caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, relay_due{}));
}

void broker_relay::wake() {
  if (std::exchange(is_flush_due_, false)) {
    std::vector<std::shared_ptr<relay_link>> awaited; // a callback may change `links_`
    for (const auto& known : links_)
      if (known.second && !known.second->awaiting_users.empty()) awaited.push_back(known.second);
    for (const auto& link : awaited)
      serve_awaiting(link);
  }
  const auto time = now();
  if (time < reminder_) return;
  reminder_ = time_point::max();
  for (const auto id : requests_.overdue(time))
    if (const auto* one = requests_.find(id)) // a callback may have ended it
      fail(id, too_late(one->wanted.topic, one->queue.broker,
                        requests_.is_in_doubt(id) || one->link, one->last_error));
  for (const auto id : requests_.due_retries(time))
    start(id);
  remind();
  flush();
}

broker_relay::open_request* broker_relay::find_try(std::uint64_t id, std::uint32_t number) {
  auto* found = requests_.find(id);
  return found != nullptr && found->link && found->tries == number ? found : nullptr;
}

void broker_relay::fail(std::uint64_t id, const caf::error& why) {
  if (requests_.find(id) != nullptr) requests_.take(id).wanted.failed(why);
}

void broker_relay::fail_try(std::uint64_t id, std::uint32_t number, const caf::error& why) {
  auto* request = find_try(id, number);
  if (request == nullptr) return;
  const auto code = code_of(why);
  const bool may_pass = code == errc::is_slave || code == errc::service_not_available
                        || (code == errc::system_busy && request->wanted.waits_if_busy);
  // A full disk, a full topic or a lack of replicas must not fail the sends that others can take.
  if (request->wanted.bytes > 0
      && (reason_of(why) == error_reason::topic_full
          || (code == errc::service_not_available && !is_layout_error(why))))
    request->link->avoided_until = now() + std::chrono::seconds{1};
  if (!may_pass && !has_unknown_outcome(why)) return fail(id, why);
  request->last_error = why;
  repeat(id, may_pass ? attempt_end::not_served : attempt_end::unknown);
}

// -- users ----------------------------------------------------------------------------------------

/// Not at once, so that what arrives together goes to the broker together.
void broker_relay::await_users(const std::shared_ptr<relay_link>& link, on_error then) {
  link->awaiting_users.push_back(std::move(then));
  const auto current = links_.find(link->address);
  if (current == links_.end() || current->second != link) return serve_awaiting(link);
  if (!std::exchange(is_flush_due_, true))
    session_->eq_impl(caf::make_message_id(), nullptr, session_->context(), relay_due{});
}

void broker_relay::serve_awaiting(const std::shared_ptr<relay_link>& link) {
  if (link->awaiting_users.empty() || std::exchange(link->is_fetching_users, true)) return;
  const auto go_on = [this, link,
                      waiting = std::exchange(link->awaiting_users, {})](const caf::error& why) {
    link->acks.emplace();
    for (const auto& one : waiting)
      one(why);
    link->flush_acks();
    link->acks.reset();
    link->sends.flush();
    link->is_fetching_users = false;
    serve_awaiting(link);
  };
  if (!link->may_have_users) return go_on({});
  // A link fetches once in any case: the lease may be from a former run of its broker.
  const auto* leased = link->users.rules ? parts_.users->find(link->address, now()) : nullptr;
  if (leased == nullptr) return fetch_rules(link, go_on);
  link->users = *leased;
  if (parts_.users->claim_renewal(link->address, now()))
    fetch_rules(link, [](const caf::error&) {});
  go_on({});
}

void broker_relay::fetch_rules(const std::shared_ptr<relay_link>& link, const on_error& done) {
  const auto known = link->users.rules ? link->users : parts_.users->last();
  const auto take = [=, this, asked = now()](const access_rules& answer) {
    link->users = parts_.users->take(link->address, answer, known, asked);
    done({});
  };
  make_request(session_, link->broker, caf::infinite, get_access_rules{known.digest})
    .then(take, [=](const caf::error& why) {
      if (code_of(why) != errc::no_permission) return done(why);
      link->may_have_users = false; // until it is started again
      done({});
    });
}

void broker_relay::run(std::uint64_t id, std::uint32_t number) {
  const auto* request = find_try(id, number);
  if (request == nullptr) return;
  auto& link = *request->link;
  const auto& from = *request->wanted.from;
  caf::expected<principal> who =
    link.facts.is_trusted ? principal::unrestricted() : principal::guest();
  if (link.may_have_users)
    who = principal::authenticate(
      link.users.rules, {from.user, link.port.client_address(), std::cref(from.is_signed_with)});
  if (!who) {
    link.port.log_refusal(from.user, who.error());
    return fail(id, who.error());
  }
  if (parts_.memory) parts_.memory->mark_authenticated(who->name());
  const auto attempt = std::make_shared<relay_attempt::state>();
  attempt->relay = this;
  attempt->request = id;
  attempt->number = number;
  attempt->link = request->link;
  attempt->queue = request->queue;
  attempt->is_repeated = number > 1;
  attempt->who = std::move(*who);
  link.unanswered_bytes += attempt->bytes = request->wanted.bytes + attempt_overhead_bytes;
  const auto try_it = request->wanted.run; // it may end the request
  try_it(relay_attempt{attempt});
}

} // namespace cafmq::gateway
