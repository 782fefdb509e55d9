#include "actors/broker/layouts/copy_search_actor.hpp"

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
constexpr std::chrono::milliseconds retry_search_max{500}, key_search_interval{50};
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

bool copy_search::is_settled(const stored_message& found) {
  return found.repeat != repeat_kind::none || found.store_timestamp != 0 || found.problem != 0;
}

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
  const auto [entry, is_new] = routes_.try_emplace(batch.topic);
  auto& route = entry->second;
  const auto now = broker_.now();
  if (route.fingerprint != batch.id_brokers)
    route = {batch.id_brokers, now + retries_searched_for, !is_new};
  return now < route.searched_until && (!route.others || !route.others->empty());
}

void copy_search::forget_routes() {
  for (auto& [topic, route] : routes_)
    route.fingerprint.reset();
}

void copy_search::forget(const topic_name& topic, bool is_deleted) {
  if (is_deleted) routes_.erase(topic);
  if (const auto route = routes_.find(topic); route != routes_.end())
    route->second.fingerprint.reset();
}

void copy_search::find_retries(const local_send& batch, on_result then) {
  const bool is_needed = may_be_retry_from_elsewhere(batch);
  const auto one = begin(batch, std::nullopt, std::move(then));
  if (!is_needed) return finish(one);
  call_later_(retry_search_max, [this, weak = std::weak_ptr{one}] {
    const auto late = weak.lock();
    if (!late || late->is_done) return;
    const auto& topic = late->request.topic;
    if (const auto route = routes_.find(topic); route != routes_.end()) {
      if (route->second.has_changed && !late->open.empty())
        return await_masters(late, broker_.now() + master_wait_max);
      if (!route->second.others) route->second.others.emplace();
    }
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

void copy_search::yield_to(const send_batch& searched) {
  const auto line = lines_.find(searched.topic);
  if (line == lines_.end() || searched.sender_code == 0) return;
  const auto ids = ids_of(searched);
  const auto is_searched = [&](std::string_view id) { return ids.contains(id); };
  for (const auto& one : line->second)
    if (!one->until && std::ranges::any_of(ids_of(one->request), is_searched))
      one->problem = make_error(errc::outcome_unknown, "another broker has got the same message");
}

/// A master that is silent here may still serve the proxy, and have the first attempt.
void copy_search::await_masters(const search_ptr& one, time_point until) {
  peers_.find_masters(one->request.topic, [=, this](caf::expected<std::set<broker_name>> masters) {
    if (one->is_done) return;
    std::erase_if(one->open, [&](const broker_name& broker) {
      const bool is_gone = !masters || !masters->contains(broker);
      if (is_gone) leave_out(one->request.topic, broker);
      return is_gone;
    });
    if (one->open.empty()) return finish(one);
    if (broker_.now() < until)
      return call_later_(key_search_interval, [=, this] { await_masters(one, until); });
    one->problem = make_error(errc::service_not_available,
                              "after a change of the topic's brokers, each send is looked up on "
                              "broker "
                                + one->open.begin()->value + ", which does not respond");
    finish(one);
  });
}

void copy_search::list_masters(const topic_name& topic,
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

void copy_search::ask_all(const search_ptr& one, std::set<broker_name> brokers) {
  if (brokers.empty() || planted(bug::skip_former_homes)) return finish(one);
  one->open = std::move(brokers);
  for (const auto& broker : std::set{one->open}) // a response can come at once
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
        if (const auto& other = response->messages[i];
            is_settled(other) && (other.problem == 0 || !is_settled(found.messages[i])))
          found.messages[i] = other;
    }
    one->open.erase(broker);
    if (one->open.empty()) finish(one);
  });
}

void copy_search::take_failure(const search_ptr& one, const broker_name& broker,
                               const caf::error& why) {
  const bool is_final = code_of(why) == errc::message_illegal;
  if (!one->until) {
    const auto route = routes_.find(one->request.topic);
    if (route != routes_.end() && route->second.has_changed
        && (why.category() != error_category || code_of(why) == errc::service_not_available))
      return call_later_(key_search_interval, [=, this] { // until `await_masters` ends it
        if (!one->is_done && one->open.contains(broker)) ask(one, broker);
      });
    if (!is_final) leave_out(one->request.topic, broker);
  } else if (is_final) {
    one->problem = why;
  } else if (broker_.now() < *one->until && !peers_.is_failing(broker)) {
    return call_later_(key_search_interval, [=, this] { ask(one, broker); });
  } else if (!one->problem) {
    one->problem =
      make_error(errc::service_not_available,
                 "after a change of the topic's queues or brokers, each new deduplication key is "
                 "looked up on broker "
                   + broker.value + ", which fails: " + sentence(why)
                   + "; start it, or if it is gone for good, add it to the setting retiredBrokers");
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
