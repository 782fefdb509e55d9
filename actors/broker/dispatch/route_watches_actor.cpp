#include "actors/broker/dispatch/route_watches_actor.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_reads_actor.hpp"
#include "actors/broker/dispatch/broker_routes_actor.hpp"
#include "actors/broker/dispatch/broker_topics_actor.hpp"
#include "actors/broker/dispatch/route_poll.hpp"
#include "actors/broker/dispatch/topic_watch_table.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::front_door {

struct route_watches {
  topic_watch_table watches;
  std::map<topic_watch_table::watcher, consumer_group_handle> watchers;
  std::map<caf::actor_addr, topic_watch_table::watcher> tickets; ///< of `watchers`
  topic_watch_table::watcher next_ticket = 1;
  std::string source; ///< the name server whose routes are used; empty: none
  name_server_handle source_handle;
  caf::actor_clock::time_point next_poll{};
  std::shared_ptr<route_poll> poll;     ///< of all routes, from `source`
  std::vector<topic_name> unsubscribed; ///< watched since the last subscription
};

namespace {

void notify_watchers(pointer self, const std::vector<topic_watch_table::news>& changes) {
  const auto& watchers = self->state.watched_routes->watchers;
  for (const auto& one : changes) {
    auto watcher = watchers.find(one.to);
    if (watcher != watchers.end()) self->send(watcher->second, one.what);
  }
}

/// Each broker has a topic of its own name: its route tells a slave at once where the master is.
bool follows_own_route(const state& broker) { return has_keeper(broker) && !is_master(broker); }

void ask_routes(pointer self, const std::shared_ptr<route_poll>& poll) {
  auto& routes = *self->state.watched_routes;
  if (routes.source.empty()) return;
  const auto go_on = [=] {
    poll->finish();
    ask_routes(self, poll);
  };
  while (const auto topic = poll->next())
    make_request(self, routes.source_handle, caf::infinite, get_topic_route{*topic})
      .then(
        [=](const topic_route& route) {
          take_route(self, route);
          go_on();
        },
        [=](const caf::error& failure) {
          if (code_of(failure) == errc::topic_not_exist) take_route(self, {*topic, {}, {}});
          go_on();
        });
}

/// A subscription lists all topics. Once it is sent, the broker asks for the routes of `added`, or
/// for all if there are none, so that it misses no change.
void subscribe(pointer self, const std::vector<topic_name>& added = {}) {
  auto& broker = self->state;
  const auto& watched = broker.watched_routes->watches.topics();
  const auto request = std::make_shared<subscribe_routes>();
  const auto poll = std::make_shared<route_poll>(added);
  const bool asks_all = added.empty();
  const auto list = [=, own = follows_own_route(broker) ? broker.config.broker_name : ""] {
    request->topics = watched.keys();
    if (!own.empty()) request->topics.push_back({own});
    if (asks_all) *poll = route_poll{request->topics};
  };
  broker.definitions_worker.run(self, watched.size(), list, [=](const caf::error& why) {
    auto& routes = *self->state.watched_routes;
    if (why || routes.source.empty()) return; // the next period repeats it
    self->send(routes.source_handle, std::move(*request));
    if (!asks_all) return ask_routes(self, poll);
    if (!routes.poll || !routes.poll->has_backlog()) ask_routes(self, routes.poll = poll);
  });
}

std::int32_t own_queues(const state& broker, const topic_name& topic) {
  const auto* config =
    has_light_prefix(topic.value) ? open_topic(broker, topic) : topics_of(broker).find(topic);
  if (config == nullptr || !config->readable()
      || (broker.config.broker_permission & permission::read) == 0)
    return 0;
  return config->read_queues;
}

} // namespace

std::shared_ptr<route_watches> make_route_watches(const broker_config& config) {
  auto result = std::make_shared<route_watches>();
  result->watches = topic_watch_table{{config.broker_name}};
  return result;
}

void follow_routes(pointer self, const std::string& address, const name_server_handle& handle) {
  auto& routes = *self->state.watched_routes;
  auto now = self->clock().now();
  if (routes.source.empty()) {
    routes.source = address;
    routes.source_handle = handle;
    routes.next_poll = now;
    routes.poll = nullptr;
  }
  if (routes.source != address || now < routes.next_poll) return;
  routes.next_poll = now + self->state.config.register_name_server_period;
  if (routes.watches.size() > 0 || follows_own_route(self->state)) subscribe(self);
}

bool has_route_source(const state& broker) { return !broker.watched_routes->source.empty(); }

void drop_route_source(const state& broker, const std::string& address) {
  if (broker.watched_routes->source != address) return;
  broker.watched_routes->source.clear();
  broker.watched_routes->source_handle = nullptr;
}

void restart_route_poll(const state& broker) {
  broker.watched_routes->next_poll = {};
  broker.watched_routes->poll = nullptr;
}

void subscribe_added_topics(pointer self) {
  if (const auto topics = std::exchange(self->state.watched_routes->unsubscribed, {});
      !topics.empty())
    subscribe(self, topics);
}

void admit_watcher(pointer self, const consumer_group_handle& group) {
  auto& routes = *self->state.watched_routes;
  routes.tickets[group.address()] = routes.next_ticket;
  routes.watchers[routes.next_ticket++] = group;
}

void dismiss_watcher(pointer self, const caf::actor_addr& group) {
  auto& routes = *self->state.watched_routes;
  auto ticket = routes.tickets.extract(group);
  if (ticket.empty()) return;
  routes.watches.remove(ticket.mapped());
  routes.watchers.erase(ticket.mapped());
}

void take_watch(pointer self, const watch_topics& wanted) {
  auto& routes = *self->state.watched_routes;
  auto watcher = routes.tickets.find(caf::actor_cast<caf::actor_addr>(self->current_sender()));
  if (watcher == routes.tickets.end()) return; // not a group of this broker
  auto watched = routes.watches.watch(watcher->second, wanted.topics, [&](const topic_name& topic) {
    return own_queues(self->state, topic);
  });
  notify_watchers(self, watched.now);
  if (watched.first_wanted.empty()) return;
  // A subscription lists all topics, so a long one is sent once per tick.
  if (routes.watches.size() <= route_poll::open_max) return subscribe(self, watched.first_wanted);
  std::ranges::copy(watched.first_wanted, std::back_inserter(routes.unsubscribed));
  ask_routes(self, std::make_shared<route_poll>(watched.first_wanted));
}

void take_route(pointer self, const topic_route& route) {
  const auto& broker = self->state;
  if (route.topic.value == broker.config.broker_name && !broker.watched_routes->source.empty())
    for (const auto& one : route.brokers)
      if (one.broker.value == broker.config.broker_name) {
        const auto master = one.addresses.find(0);
        hear_of_master(self, broker.watched_routes->source,
                       master == one.addresses.end() ? std::string{} : master->second);
      }
  notify_watchers(self, self->state.watched_routes->watches.route_learned(route));
}

void topic_became(pointer self, const topic_name& topic) {
  self->state.layouts->refresh(topic);
  note_topic_change(self, topic);
  const auto* config = topics_of(self->state).find(topic);
  self->state.parts.counters->read_queues.set(topic, config == nullptr ? 0 : config->read_queues);
  notify_watchers(
    self, self->state.watched_routes->watches.own_changed(topic, own_queues(self->state, topic)));
}

} // namespace cafmq::front_door
