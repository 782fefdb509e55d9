#include "actors/broker/registration/route_watches_actor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/rules/light_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "messages/errors.hpp"

namespace cafmq {

route_watches::route_watches(const broker_context& broker, snapshot_worker& worker,
                             watch_ports ports)
    : broker_(broker), worker_(worker), ports_(std::move(ports)),
      watches_(broker_name{broker.config().broker_name}) {}

route_watches::requests::behavior_type route_watches::behavior() {
  return checked_behavior<requests>(
    [this](const watch_topics& wanted) { take_watch(wanted); },
    [this](const topic_route_changed& changed) { take_route(changed.route); });
}

void route_watches::admit_watcher(const consumer_group_handle& group) {
  tickets_[group.address()] = next_ticket_;
  watchers_[next_ticket_++] = group;
}

void route_watches::dismiss_watcher(const caf::actor_addr& group) {
  auto ticket = tickets_.extract(group);
  if (ticket.empty()) return;
  watches_.remove(ticket.mapped());
  watchers_.erase(ticket.mapped());
}

void route_watches::take_watch(const watch_topics& wanted) {
  auto watcher = tickets_.find(broker_.sender());
  if (watcher == tickets_.end()) return; // not a group of this broker
  auto watched = watches_.watch(watcher->second, wanted.topics,
                                [&](const topic_name& topic) { return own_queues(topic); });
  notify_watchers(watched.now);
  if (watched.first_wanted.empty()) return;
  // A subscription lists all topics, so a long one is sent once per tick.
  if (watches_.size() <= route_poll::open_max) return subscribe(watched.first_wanted);
  std::ranges::copy(watched.first_wanted, std::back_inserter(unsubscribed_));
  ask_routes(std::make_shared<route_poll>(watched.first_wanted));
}

void route_watches::take_route(const topic_route& route) {
  if (route.topic.value == broker_.config().broker_name && !source_.empty())
    for (const auto& one : route.brokers)
      if (one.broker.value == broker_.config().broker_name) {
        const auto master = one.addresses.find(0);
        ports_.note_master(source_, master == one.addresses.end() ? std::string{} : master->second);
      }
  notify_watchers(watches_.route_learned(route));
}

void route_watches::refresh(const topic_name& topic) {
  notify_watchers(watches_.own_changed(topic, own_queues(topic)));
}

void route_watches::notify_watchers(const std::vector<topic_watch_table::notification>& changes) {
  for (const auto& one : changes) {
    auto watcher = watchers_.find(one.to);
    if (watcher != watchers_.end()) broker_.send(watcher->second, one.what);
  }
}

std::int32_t route_watches::own_queues(const topic_name& topic) const {
  const auto* config =
    has_light_prefix(topic.value) ? broker_.open_topic(topic) : broker_.find_topic(topic);
  if (config == nullptr || !config->readable()
      || (broker_.config().broker_permission & permission::read) == 0)
    return 0;
  return config->read_queues;
}

/// Each broker has a topic of its own name: its route tells a slave at once where the master is.
bool route_watches::follows_own_route() const {
  return ports_.has_replicas() && !broker_.is_master();
}

void route_watches::follow(const std::string& address, const name_server_handle& handle) {
  auto now = broker_.now();
  if (source_.empty()) {
    source_ = address;
    source_handle_ = handle;
    next_poll_ = now;
    poll_ = nullptr;
  }
  if (source_ != address || now < next_poll_) return;
  next_poll_ = now + broker_.config().register_name_server_period;
  if (watches_.size() > 0 || follows_own_route()) subscribe();
}

void route_watches::drop_source(const std::string& address) {
  if (source_ != address) return;
  source_.clear();
  source_handle_ = nullptr;
}

void route_watches::restart_poll() {
  next_poll_ = {};
  poll_ = nullptr;
}

void route_watches::subscribe_added_topics() {
  if (const auto topics = std::exchange(unsubscribed_, {}); !topics.empty()) subscribe(topics);
}

/// A subscription lists all topics. Once it is sent, the broker asks for the routes of `added`, or
/// for all if there are none, so that it misses no change.
void route_watches::subscribe(const std::vector<topic_name>& added) {
  const auto& watched = watches_.topics();
  const auto request = std::make_shared<subscribe_routes>();
  const auto poll = std::make_shared<route_poll>(added);
  const bool asks_all = added.empty();
  const auto list = [=, own = follows_own_route() ? broker_.config().broker_name : ""] {
    request->topics = watched.keys();
    if (!own.empty()) request->topics.push_back({own});
    if (asks_all) *poll = route_poll{request->topics};
  };
  worker_.run(broker_.actor(), watched.size(), list, [=, this](const caf::error& why) {
    if (why || source_.empty()) return; // the next period repeats it
    broker_.send(source_handle_, std::move(*request));
    if (!asks_all) return ask_routes(poll);
    if (!poll_ || !poll_->has_backlog()) ask_routes(poll_ = poll);
  });
}

void route_watches::ask_routes(const std::shared_ptr<route_poll>& poll) {
  if (source_.empty()) return;
  const auto go_on = [=, this] {
    poll->finish();
    ask_routes(poll);
  };
  while (const auto topic = poll->next())
    broker_.request(source_handle_, get_topic_route{*topic})
      .then(
        [=, this](const topic_route& route) {
          take_route(route);
          go_on();
        },
        [=, this](const caf::error& failure) {
          if (code_of(failure) == errc::topic_not_exist) take_route({*topic, {}, {}});
          go_on();
        });
}

} // namespace cafmq
