#include "actors/client/remoting/master_watch.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace cafmq::remote {

namespace {

std::size_t writable_brokers(const topic_route& route) {
  std::size_t count = 0;
  for (const auto& queues : route.queues) {
    const auto broker = std::ranges::find(route.brokers, queues.broker, &broker_route::broker);
    if ((queues.perm & permission::write) != 0 && broker != route.brokers.end()
        && broker->addresses.contains(0))
      ++count;
  }
  return count;
}

} // namespace

bool master_watch::note(const topic_route& route) {
  const auto writable = writable_brokers(route);
  auto& topic = topics_[route.topic];
  if (writable < topic.writable && topic.polls < polls_max)
    return !std::exchange(topic.is_due, true);
  topic.writable = writable;
  topic.polls = 0;
  return false;
}

void master_watch::begin_poll(const topic_name& topic) {
  auto& known = topics_[topic];
  known.is_due = false;
  ++known.polls;
}

void master_watch::keep_only(const std::vector<topic_name>& topics) {
  const std::set<topic_name> kept{topics.begin(), topics.end()};
  std::erase_if(topics_, [&](const auto& one) { return !kept.contains(one.first); });
}

} // namespace cafmq::remote
