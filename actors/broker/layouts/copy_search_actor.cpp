#include "actors/broker/layouts/copy_search_actor.hpp"

#include <algorithm>
#include <utility>

#include "config/planted_bug.hpp"
#include "messages/errors.hpp"
#include "messages/master_probe.hpp"

namespace cafmq {

namespace {

/// An SDK makes three attempts of 3 s each.
constexpr std::chrono::seconds retries_searched_for{15};
constexpr std::chrono::milliseconds retry_search_max{500}, key_search_interval{50};
constexpr std::chrono::milliseconds master_response_max{400};

} // namespace

copy_search::search_ptr copy_search::begin(const local_send& batch, std::optional<time_point> until,
                                           on_result then) {
  auto one = std::make_shared<search>(search{batch, std::move(then), until});
  one->request.only_finds = true;
  one->found.messages.resize(static_cast<std::size_t>(batch.count));
  lines_[batch.topic].push_back(one);
  return one;
}

void copy_search::find_keys(const local_send& batch, std::set<broker_name> brokers,
                            time_point until, on_result then) {
  ask_all(begin(batch, until, std::move(then)), std::move(brokers));
}

bool copy_search::may_be_retry_from_elsewhere(const local_send& batch) {
  if (batch.sender_code == 0) return false;
  auto& route = routes_[batch.topic];
  const auto now = broker_.now();
  if (route.fingerprint != batch.id_brokers) route = {batch.id_brokers, now + retries_searched_for};
  return now < route.searched_until && (!route.others || !route.others->empty());
}

void copy_search::find_retries(const local_send& batch, on_result then) {
  const bool is_needed = may_be_retry_from_elsewhere(batch);
  const auto one = begin(batch, std::nullopt, std::move(then));
  if (!is_needed) return finish(one);
  call_later_(retry_search_max, [this, weak = std::weak_ptr{one}] {
    const auto late = weak.lock();
    if (!late || late->is_done) return;
    const auto& topic = late->request.topic;
    if (const auto route = routes_.find(topic); route != routes_.end() && !route->second.others)
      route->second.others.emplace();
    for (const auto& broker : late->open)
      leave_out(topic, broker);
    finish(late);
  });
  if (const auto& known = routes_.at(batch.topic).others) return ask_all(one, *known);
  peers_.look_up(batch.topic, [=, this](caf::expected<std::set<broker_name>> found) {
    if (one->is_done) return;
    auto brokers = found ? std::move(*found) : std::set<broker_name>{};
    brokers.erase({broker_.config().broker_name});
    if (const auto route = routes_.find(one->request.topic); route != routes_.end())
      route->second.others = brokers;
    ask_all(one, std::move(brokers));
  });
}

void copy_search::list_masters(const topic_name& topic,
                               caf::typed_response_promise<send_receipt> to) {
  struct round {
    std::optional<caf::typed_response_promise<send_receipt>> to;
    std::optional<std::size_t> open{}; ///< nullopt: the brokers are not known yet
    send_receipt result{};
  };
  const auto one = std::make_shared<round>(round{std::move(to)});
  const auto respond = [=, this] {
    if (!one->to) return;
    if (one->open) {
      one->to->deliver(one->result);
    } else {
      peers_.use_next_name_server();
      one->to->deliver(
        make_error(errc::service_not_available, "no name server has listed the brokers"));
    }
    one->to.reset();
  };
  call_later_(master_response_max, respond);
  peers_.look_up(topic, [=, this](caf::expected<std::set<broker_name>> brokers) {
    if (brokers) brokers->erase({broker_.config().broker_name});
    if (brokers) one->open = brokers->size();
    if (!brokers || brokers->empty()) return respond();
    auto ping = master_probe(topic);
    ping.only_finds = true;
    for (const auto& broker : *brokers)
      peers_.forward(broker, ping, [=](const caf::expected<send_receipt>& response) {
        if (response) one->result.messages.emplace_back().broker = broker;
        if (--*one->open == 0) respond();
      });
  });
}

void copy_search::ask_all(const search_ptr& one, std::set<broker_name> brokers) {
  if (brokers.empty() || planted(bug::skip_former_homes)) return finish(one);
  one->open = brokers;
  for (const auto& broker : brokers)
    ask(one, broker);
}

void copy_search::ask(const search_ptr& one, const broker_name& broker) {
  peers_.forward(broker, one->request, [=, this](const caf::expected<send_receipt>& response) {
    if (one->is_done) return;
    if (!response && code_of(response.error()) != errc::topic_not_exist)
      return take_failure(one, broker, response.error());
    auto& found = one->found;
    if (response && response->messages.size() == found.messages.size()) {
      found.status = std::max(found.status, response->status);
      for (std::size_t i = 0; i < found.messages.size(); ++i)
        if (response->messages[i].repeat != repeat_kind::none)
          found.messages[i] = response->messages[i];
    }
    one->open.erase(broker);
    if (one->open.empty()) finish(one);
  });
}

void copy_search::take_failure(const search_ptr& one, const broker_name& broker,
                               const caf::error& why) {
  const bool is_final = code_of(why) == errc::message_illegal;
  if (!one->until) {
    if (!is_final) leave_out(one->request.topic, broker);
  } else if (is_final) {
    one->problem = why;
  } else if (broker_.now() < *one->until && !peers_.is_failing(broker)) {
    return call_later_(key_search_interval, [=, this] { ask(one, broker); });
  } else if (!one->problem) {
    one->problem =
      make_error(errc::service_not_available,
                 "broker " + broker.value + " can have this deduplication key from "
                   + "before a change of the topic's queues or brokers: " + sentence(why));
  }
  one->open.erase(broker);
  if (one->open.empty()) finish(one);
}

void copy_search::leave_out(const topic_name& topic, const broker_name& broker) {
  if (const auto route = routes_.find(topic); route != routes_.end() && route->second.others)
    route->second.others->erase(broker);
}

/// A callback can begin and end other searches.
void copy_search::finish(const search_ptr& one) {
  one->is_done = true;
  const auto topic = one->request.topic;
  for (auto line = lines_.find(topic); line != lines_.end() && line->second.front()->is_done;
       line = lines_.find(topic)) {
    const auto first = std::move(line->second.front());
    line->second.pop_front();
    if (line->second.empty()) lines_.erase(line);
    first->then(first->found, first->problem);
  }
}

} // namespace cafmq
