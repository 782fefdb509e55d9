#include "actors/client/remoting/master_watch.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::remote {

namespace {

std::set<std::string> writable_masters(const topic_route& route) {
  std::set<std::string> result;
  for (const auto& queues : route.queues) {
    const auto broker = std::ranges::find(route.brokers, queues.broker, &broker_route::broker);
    if ((queues.perm & permission::write) != 0 && broker != route.brokers.end()
        && broker->addresses.contains(0))
      result.insert(broker->addresses.at(0));
  }
  return result;
}

} // namespace

std::optional<std::chrono::milliseconds> master_watch::note(const topic_route& route) {
  auto masters = writable_masters(route);
  auto& topic = topics_[route.topic];
  const auto usable =
    std::ranges::count_if(masters, [&](const auto& one) { return !topic.lost.contains(one); });
  if (usable >= std::ssize(topic.masters) || topic.polls >= polls_max) {
    topic = {std::move(masters), {}, 0, topic.is_due};
    return std::nullopt;
  }
  if (std::exchange(topic.is_due, true)) return std::nullopt;
  constexpr int quick_polls = 8; // all clients of the broker do this at once
  return std::chrono::milliseconds{topic.polls < quick_polls ? 250 : 1'000};
}

std::vector<topic_name> master_watch::lose(const std::string& address) {
  std::vector<topic_name> result;
  for (auto& [name, topic] : topics_) {
    if (!topic.masters.contains(address)) continue;
    topic.lost.insert(address);
    if (!std::exchange(topic.is_due, true)) result.push_back(name);
  }
  return result;
}

void master_watch::find(const std::string& address) {
  for (auto& [name, topic] : topics_)
    topic.lost.erase(address);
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
