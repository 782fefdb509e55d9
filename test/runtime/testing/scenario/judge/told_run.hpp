#pragma once

#include <string>
#include <utility>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// A run told by hand: `shop` sends to `orders`, which has one queue on broker-a, and billing-1 of
/// the group billing consumes. Whatever a test does not spoil is as it should be.
struct told_run {
  story of;
  chronicle run;

  explicit told_run(std::vector<std::string> broker_settings = {}) {
    of.brokers = {{"broker-a", std::move(broker_settings)}};
    of.topics = {{"orders", 1, {"broker-a"}}};
    of.clients = {{"shop", {}, sender_role{"orders"}},
                  {"billing-1", {}, member_role{"billing", "orders"}}};
    run.ended = run.healed = std::chrono::seconds{10};
    run.end.is_quiet = true;
    run.end.queues = {{place(0), 0}};
    run.end.positions = {{"billing", place(0)}};
    run.end.topics = {{"broker-a", {{"orders", 1, {}}}},
                      {"name-server", {{"orders", 1, {"broker-a"}}}}};
  }

  sender_role& sender() { return std::get<sender_role>(of.clients[0].does); }
  member_role& member() { return std::get<member_role>(of.clients[1].does); }

  static message_place place(std::int64_t offset, std::string broker = "broker-a") {
    return {"orders", std::move(broker), 0, offset};
  }
  static std::string shop(std::int64_t number) { return "shop " + std::to_string(number); }

  /// Times count in milliseconds.
  event& add(int at, happening what, std::string who, std::string message = {},
             message_place where = {}) {
    run.events.push_back({.at = std::chrono::milliseconds{at},
                          .what = what,
                          .who = std::move(who),
                          .message = std::move(message),
                          .place = std::move(where)});
    return run.events.back();
  }
  /// A step of the story, done at its time; it is not an event of a process.
  void does(int at, deed what, std::vector<std::string> who, std::int64_t amount = 0,
            std::string topic = {}, std::int32_t queues = 0) {
    step one;
    one.at = std::chrono::milliseconds{at};
    one.what = what;
    one.who = std::move(who);
    one.amount = amount;
    one.topic = std::move(topic);
    one.queues = queues;
    of.steps.push_back(std::move(one));
    add(at, happening::step_done, {}).step = static_cast<int>(of.steps.size()) - 1;
  }
  /// The same for a step that is one: `killed`, `lost_power`, `frozen`, ...
  void befalls(int at, deed what, happening seen, const std::string& who) {
    step one;
    one.at = std::chrono::milliseconds{at};
    one.what = what;
    one.who = {who};
    of.steps.push_back(std::move(one));
    add(at, seen, who).step = static_cast<int>(of.steps.size()) - 1;
  }

  void acknowledged(int at, std::int64_t number, std::int64_t offset) {
    add(at, happening::sent, "shop", shop(number));
    add(at, happening::acknowledged, "shop", shop(number), place(offset));
  }
  void stored(std::int64_t number, std::int64_t offset) {
    run.end.messages.push_back({place(offset), shop(number)});
    auto& queue = run.end.queues.front();
    queue.end = std::max(queue.end, offset + 1);
    run.end.positions.front().committed.offset = queue.end;
  }
  void consumed(int at, std::int64_t number, std::int64_t offset, const char* who = "billing-1") {
    add(at, happening::begun, who, shop(number), place(offset));
    add(at, happening::consumed, who, shop(number), place(offset));
  }
  /// All that should happen to a message, at its number as offset.
  void goes_well(int at, std::int64_t number) {
    acknowledged(at, number, number);
    consumed(at, number, number);
    stored(number, number);
  }
};

} // namespace cafmq::scenario
