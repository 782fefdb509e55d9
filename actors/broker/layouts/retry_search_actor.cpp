#include "actors/broker/layouts/retry_search_actor.hpp"

#include <algorithm>
#include <utility>

#include "config/planted_bug.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// An SDK makes three attempts of 3 s each.
constexpr std::chrono::seconds retries_searched_for{15};
constexpr std::chrono::milliseconds retry_search_max{500}, retry_search_interval{50};
constexpr std::chrono::milliseconds master_response_max{400};
/// With `retry_search_max`, longer than a name server needs to count a master as silent.
constexpr std::chrono::milliseconds master_wait_max{1'300};

std::set<std::string_view> ids_of(const send_batch& batch) {
  std::set<std::string_view> ids;
  for_each_record(batch.drafts.span(), [&](const record_view& draft) {
    ids.insert(find_property(draft.properties, property::unique_key));
  });
  return ids;
}

} // namespace

retry_search::id_route& retry_search::route_of(const send_batch& batch) {
  auto& route = routes_[batch.topic];
  if (route.fingerprint != batch.id_brokers)
    route = {
      batch.id_brokers, broker_.now() + retries_searched_for, {}, std::move(route.searchers)};
  return route;
}

bool retry_search::may_be_retry_from_elsewhere(const send_batch& batch) {
  if (batch.sender_code == 0) return false;
  const auto& route = route_of(batch);
  return broker_.now() < route.searched_until && (!route.others || !route.others->empty());
}

void retry_search::forget_routes() {
  for (auto& [topic, route] : routes_)
    route.fingerprint.reset();
}

void retry_search::forget(const topic_name& topic, bool is_deleted) {
  if (is_deleted) routes_.erase(topic);
  if (const auto route = routes_.find(topic); route != routes_.end())
    route->second.fingerprint.reset();
}

void retry_search::find(const local_send& batch, on_result then) {
  const bool is_needed = may_be_retry_from_elsewhere(batch);
  const auto one = std::make_shared<search>(search{batch, std::move(then)});
  one->request.only_finds = true;
  one->request.searcher = {broker_.config().broker_name};
  one->found.messages.resize(static_cast<std::size_t>(batch.count));
  lines_.add(batch.topic, one);
  if (!is_needed) return finish(one);
  call_later_(retry_search_max, [this, weak = std::weak_ptr{one}] {
    const auto late = weak.lock();
    if (!late || late->has_ended) return;
    if (!late->open.empty()) return await_masters(late, broker_.now() + master_wait_max);
    // The name server is silent.
    if (const auto route = routes_.find(late->request.topic);
        route != routes_.end() && !route->second.others)
      route->second.others.emplace();
    finish(late);
  });
  if (const auto& known = routes_.at(batch.topic).others) return ask_all(one, *known);
  peers_.look_up(batch.topic, [=, this](caf::expected<std::set<broker_name>> found) {
    if (one->has_ended) return;
    auto brokers = found ? std::move(*found) : std::set<broker_name>{};
    brokers.erase(one->request.searcher);
    if (const auto route = routes_.find(one->request.topic); route != routes_.end()) {
      for (const auto& [searcher, time] : route->second.searchers)
        if (broker_.now() < time + retries_searched_for) brokers.insert(searcher);
      route->second.others = brokers;
    }
    ask_all(one, std::move(brokers));
  });
}

/// A change of the proxies' choice can end before one of its sends has come here. So the search of
/// another broker counts like such a send.
void retry_search::yield_to(const send_batch& searched) {
  if (searched.sender_code == 0) return;
  auto& route = route_of(searched);
  route.searchers[searched.searcher] = broker_.now();
  if (route.others) route.others->insert(searched.searcher);
  if (!is_busy(searched.topic)) return;
  const auto ids = ids_of(searched);
  const auto is_searched = [&](std::string_view id) { return ids.contains(id); };
  lines_.for_each(searched.topic, [&](search& one) {
    if (std::ranges::any_of(ids_of(one.request), is_searched))
      one.problem = make_error(errc::outcome_unknown, "another broker has got the same message");
  });
}

/// A master that is silent here may still serve the proxy, and have the first attempt.
void retry_search::await_masters(const search_ptr& one, time_point until) {
  peers_.find_masters(one->request.topic, [=, this](caf::expected<std::set<broker_name>> masters) {
    if (one->has_ended) return;
    std::erase_if(one->open, [&](const broker_name& broker) {
      const bool is_gone = !masters || !masters->contains(broker);
      if (is_gone) leave_out(one->request.topic, broker);
      return is_gone;
    });
    if (one->open.empty()) return finish(one);
    if (broker_.now() < until)
      return call_later_(retry_search_interval, [=, this] { await_masters(one, until); });
    one->problem = make_error(errc::service_not_available,
                              "after a change of the topic's brokers, each send is looked up on "
                              "broker "
                                + one->open.begin()->value + ", which does not respond");
    finish(one);
  });
}

void retry_search::list_masters(const topic_name& topic,
                                caf::typed_response_promise<send_receipt> to) {
  const auto open = std::make_shared<std::optional<decltype(to)>>(std::move(to));
  const auto respond = [=, this](const caf::expected<std::set<broker_name>>& masters) {
    auto promise = std::exchange(*open, std::nullopt);
    if (!promise) return;
    if (!masters) {
      peers_.use_next_name_server();
      promise->deliver(
        make_error(errc::service_not_available, "no name server has listed the masters"));
      return;
    }
    send_receipt result;
    for (const auto& broker : *masters)
      result.messages.emplace_back().broker = broker;
    promise->deliver(result);
  };
  call_later_(master_response_max, [=] { respond(make_error(errc::no_name_server)); });
  peers_.find_masters(topic, respond);
}

void retry_search::ask_all(const search_ptr& one, std::set<broker_name> brokers) {
  if (brokers.empty() || planted(bug::skip_former_homes)) return finish(one);
  one->open = std::move(brokers);
  for (const auto& broker : std::set{one->open}) // a response can come at once
    ask(one, broker);
}

void retry_search::ask(const search_ptr& one, const broker_name& broker) {
  peers_.forward(broker, one->request, [=, this](const caf::expected<send_receipt>& response) {
    if (one->has_ended) return;
    auto& found = one->found;
    if (response && response->messages.size() == found.messages.size()) {
      found.status = std::max(found.status, response->status);
      for (std::size_t i = 0; i < found.messages.size(); ++i)
        merge_finding(found.messages[i], response->messages[i]);
    } else if (!response) {
      const auto code = code_of(response.error());
      if (code == errc::broker_not_exist || response.error().category() != error_category
          || code == errc::service_not_available || code == errc::system_busy)
        return call_later_(retry_search_interval, [=, this] { // until `await_masters` ends it
          if (!one->has_ended && one->open.contains(broker)) ask(one, broker);
        });
      if (code != errc::message_illegal && code != errc::topic_not_exist)
        leave_out(one->request.topic, broker);
    }
    one->open.erase(broker);
    if (one->open.empty()) finish(one);
  });
}

void retry_search::leave_out(const topic_name& topic, const broker_name& broker) {
  if (const auto route = routes_.find(topic); route != routes_.end() && route->second.others)
    route->second.others->erase(broker);
}

void retry_search::finish(const search_ptr& one) {
  one->has_ended = true;
  lines_.end_done(topic_name{one->request.topic},
                  [](const search_ptr& first) { first->then(first->found, first->problem); });
}

} // namespace cafmq
