#include "actors/client/client_news.hpp"

#include <algorithm>
#include <chrono>

namespace cafmq {

namespace {

using log::level;

/// `0.4 s`, `12 s`, `3 min`.
std::string text_of(std::chrono::milliseconds span) {
  const auto ms = span.count();
  if (ms < 10'000)
    return std::to_string(ms / 1'000) + "." + std::to_string(ms % 1'000 / 100) + " s";
  if (ms < 120'000) return std::to_string(ms / 1'000) + " s";
  return std::to_string(ms / 60'000) + " min";
}

/// `topic orders`, `topics bills, orders`, `1,000 topics`: no line gets endless.
std::string text_of(const std::vector<std::string>& topics) {
  constexpr std::size_t named_max = 5;
  if (topics.size() > named_max) return std::to_string(topics.size()) + " topics";
  std::string names;
  for (const auto& topic : topics)
    names += (names.empty() ? "" : ", ") + topic;
  return (topics.size() == 1 ? "topic " : "topics ") + names;
}

std::string text_of(const std::vector<message_queue>& queues) {
  constexpr std::size_t named_max = 8;
  std::string names;
  for (std::size_t i = 0; i < queues.size() && i < named_max; ++i)
    names += (i == 0 ? "" : ", ") + queues[i].topic.value + "/" + queues[i].broker.value + "/"
             + std::to_string(queues[i].id.value);
  if (queues.size() > named_max)
    names += " and " + std::to_string(queues.size() - named_max) + " more";
  return std::to_string(queues.size()) + (queues.size() == 1 ? " queue: " : " queues: ") + names;
}

std::string messages(std::int64_t count) {
  return std::to_string(count) + (count == 1 ? " message" : " messages");
}

struct describer {
  log::line operator()(const broker_connected& e) const {
    const log::as broker{"broker", e.broker}, address{"address", e.address};
    if (e.away.count() == 0)
      return log::line_of(level::info, "broker-connected", "connected to broker ", broker, " at ",
                          address);
    return log::line_of(level::warn, "broker-connected", "connected to broker ", broker, " at ",
                        address, " again after ", text_of(e.away));
  }
  log::line operator()(const broker_lost& e) const {
    return log::line_of(level::warn, "broker-lost", "lost the connection to broker ",
                        log::as{"broker", e.broker}, " at ", log::as{"address", e.address}, ": ",
                        e.reason);
  }
  log::line operator()(const brokers_away& e) const {
    const auto others = e.topics.size() - std::min<std::size_t>(e.topics.size(), 1);
    const auto group = log::about(log::as{"group", e.group});
    if (others == 0) return log::line_of(level::warn, "brokers-away", e.reason, group);
    return log::line_of(level::warn, "brokers-away", e.reason, "; ", others,
                        others == 1 ? " other topic is" : " other topics are", " also unreachable",
                        group);
  }
  log::line operator()(const brokers_back& e) const {
    const bool sends = e.role == client_role::producer;
    auto sentence = text_of(e.topics) + " can be reached again after " + text_of(e.away);
    if (e.waiting > 0)
      sentence += "; " + messages(e.waiting) + (sends ? " waited to be sent" : " waited for group ")
                  + (sends ? "" : e.group);
    return log::line_of(level::warn, "brokers-back", sentence,
                        log::about(log::as{"group", e.group}));
  }
  log::line operator()(const queues_gained& e) const {
    return log::line_of(level::info, "queues-gained", "this consumer of group ",
                        log::as{"group", e.group}, " consumes ", text_of(e.queues));
  }
  log::line operator()(const queues_lost& e) const {
    return log::line_of(level::info, "queues-lost", "this consumer of group ",
                        log::as{"group", e.group}, " has released ", text_of(e.queues));
  }
  log::line operator()(const queue_held_up& e) const {
    return log::line_of(
      level::warn, "queue-held-up", e.problem,
      log::about(e.queue, log::as{"offset", e.queue_offset}, log::as{"group", e.group}));
  }
  log::line operator()(const queue_released& e) const {
    return log::line_of(level::warn, "queue-released", e.queue, " is no longer blocked in group ",
                        log::as{"group", e.group});
  }
};

} // namespace

log::line describe(const client_event& event) { return std::visit(describer{}, event); }

void log_event(const client_event& event) { log::write(describe(event)); }

} // namespace cafmq
