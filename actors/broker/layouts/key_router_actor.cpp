#include "actors/broker/layouts/key_router_actor.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "actors/rules/key_placement.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/rules/queue_layout.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/repeat_records.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// RocketMQ's producers give a send 3 s, and repeat it only twice.
constexpr std::chrono::milliseconds key_wait_max{2'000}, key_retry_interval{20};
/// The clocks of different brokers decide when keys expire.
constexpr wall_time_ms key_clock_margin = 60'000;

/// Null: no queue is writable.
const queue_route* home_of(const layout_in_force& layout, const topic_name& topic,
                           const record_view& draft) {
  const auto queue = queue_of_key(topic, *layout.queues, home_hash_of(draft.properties));
  return queue ? &*std::ranges::find(*layout.queues, queue->broker, &queue_route::broker) : nullptr;
}

/// An SDK's retry can outlast a short window, and a drain moves only keys.
bool is_searched_by_id(const local_send& batch) {
  return batch.sender_code != 0 && batch.key_layout == 0 && batch.key_window < retry_window;
}

bool has_message_group(const local_send& batch) {
  return !batch.half && (batch.key_hash || batch.layout != 0);
}

bool is_other(const layout_record& record, const queue_layout::value_type& broker) {
  return !broker.second.is_retired && broker.first.value != record.broker;
}

bool has_others(const layout_record& record) {
  return std::ranges::any_of(record.layout, [&](const auto& one) { return is_other(record, one); });
}

} // namespace

struct key_router::open_send {
  local_send batch;
  promise to;
  caf::actor_clock::time_point until;
  std::vector<record_view> drafts{};
  send_receipt result{};
  std::size_t open = 0; ///< messages
};

bool key_router::is_needed(const local_send& batch) {
  if (batch.only_finds) return true;
  // An open transaction does not hold its key, so its commit asks like a send.
  if (batch.was_accepted) {
    if (batch.key_window.count() == 0 || batch.only_searches) return false;
    const auto* record = ports_.layout(batch.topic).record;
    return record != nullptr && has_others(*record);
  }
  if (batch.producer_group.value == tools_group) return false; // it is resent where it was
  if (is_searched_by_id(batch)
      && (retries_.may_be_retry_from_elsewhere(batch) || retries_.is_busy(batch.topic)))
    return true;
  if (batch.key_window.count() == 0) return false;
  const auto layout = ports_.layout(batch.topic);
  if (layout.record == nullptr) return static_cast<bool>(layout.problem);
  return has_others(*layout.record) || keys_.is_busy(batch)
         || (batch.key_layout != 0 && batch.key_layout != version_of(layout.record->layout));
}

void key_router::add(local_send batch, promise to) {
  if (batch.only_finds) {
    if (is_searched_by_id(batch) && !batch.logs_referrals) retries_.yield_to(batch);
    return keys_.serve(std::move(batch), std::move(to));
  }
  const auto send = std::make_shared<open_send>(
    open_send{std::move(batch), std::move(to), broker_.now() + key_wait_max});
  auto& drafts = send->drafts;
  if (!for_each_record(send->batch.drafts.span(), [&](const auto& one) { drafts.push_back(one); })
      || std::cmp_not_equal(drafts.size(), send->batch.count))
    return static_cast<void>(send->to.deliver(
      make_error(errc::message_illegal,
                 "a batch for topic " + send->batch.topic.value + " contains an invalid message")));
  send->open = drafts.size();
  send->result.messages.resize(drafts.size());
  part all{send, std::vector<std::size_t>(drafts.size())};
  std::iota(all.numbers.begin(), all.numbers.end(), 0);
  const bool has_keys = send->batch.key_window.count() > 0;
  if (has_keys && !is_searched_by_id(send->batch)) return route(all);
  retries_.find(send->batch, [=, this](const send_receipt& found, const caf::error& problem) {
    const auto rest = take_found(all, found);
    if (rest.numbers.empty()) return;
    if (problem) return fail(rest, problem);
    has_keys ? route(rest) : store(rest);
  });
}

void key_router::route(const part& some) {
  const auto& batch = some.of->batch;
  if (const auto refused = broker_.check_role(service::storing)) return fail(some, refused);
  const auto layout = ports_.layout(batch.topic);
  if (layout.problem)
    return layout.may_pass ? route_later(some, layout.problem) : fail(some, layout.problem);
  if (layout.record == nullptr) return store(some);
  const auto version = version_of(layout.record->layout);
  if (batch.key_layout != 0 && batch.key_layout != version) {
    ports_.compare(batch.topic);
    return fail(some, make_layout_error("topic " + batch.topic.value + " has a new queue layout"));
  }
  if (!batch.half || batch.key_layout != 0) return search_and_store(some, layout);
  std::map<broker_name, std::pair<queue_route, part>> homes;
  for (const auto number : some.numbers) {
    const auto* home = home_of(layout, batch.topic, some.of->drafts[number]);
    if (home == nullptr) return store(some); // which says why it is refused
    homes.try_emplace(home->broker, *home, part{some.of, {}, some.is_in_doubt})
      .first->second.second.numbers.push_back(number);
  }
  for (auto& [name, one] : homes)
    if (name.value == layout.record->broker)
      search_and_store(one.second, layout);
    else
      forward(std::move(one.second), one.first, version);
}

void key_router::route_later(const part& some, const caf::error& why) {
  if (broker_.now() >= some.of->until) return fail(some, why);
  ports_.call_later(key_retry_interval, [=, this] { route(some); });
}

void key_router::forward(part some, const queue_route& home, std::int64_t version) {
  send_batch forwarded = part_of(some.of->batch, some.numbers);
  forwarded.queue.value %= home.write_queues;
  forwarded.layout = 0;
  forwarded.key_layout = version;
  forwarded.repeated |= some.is_in_doubt;
  const auto take = [this, some = std::move(some),
                     broker = home.broker](const caf::expected<send_receipt>& response) {
    if (response) return settle(some, response);
    const auto& why = response.error();
    const auto code = code_of(why);
    auto again = some;
    again.is_in_doubt |= why.category() != error_category || code == errc::outcome_unknown;
    const bool is_closed = code == errc::no_permission || code == errc::topic_not_exist;
    if (is_layout_error(why) || is_closed) ports_.compare(some.of->batch.topic);
    if (!is_closed && !broker_peers::is_unreachable(why) && code != errc::outcome_unknown)
      return fail(again, why);
    const auto problem =
      make_error(errc::service_not_available, "the deduplication key belongs on broker "
                                                + broker.value + ", which fails: " + sentence(why));
    peers_.is_failing(broker) ? fail(again, problem) : route_later(again, problem);
  };
  peers_.forward(home.broker, forwarded, take);
}

void key_router::search_and_store(const part& some, const layout_in_force& layout) {
  const auto& record = *layout.record;
  key_places places;
  places.layout_version = version_of(record.layout);
  places.can_be_anywhere =
    layout.has_site_moved
    || (record.keys_until > 0 && broker_.wall_time() < record.keys_until + key_clock_margin);
  for (const auto& one : record.layout)
    if (is_other(record, one)) places.others.insert(one.first);
  for (const auto number : some.numbers) {
    const auto* home = home_of(layout, some.of->batch.topic, some.of->drafts[number]);
    if (home == nullptr) return store(some); // which says why it is refused
    places.homes.push_back(home->broker);
  }
  const auto go_on = [=, this, version = places.layout_version](const send_receipt& found,
                                                                const caf::error& problem,
                                                                const std::function<void()>& end) {
    const auto& batch = some.of->batch;
    const auto rest = take_found(some, found);
    // A message group goes on only behind all its earlier messages.
    const auto failed = std::ranges::find_if(found.messages, &stored_message::problem);
    auto why = batch.was_accepted ? caf::error{} : problem; // a commit cannot be refused
    if (!why && failed != found.messages.end() && has_message_group(batch))
      why = failure_among({failed, 1});
    if (!why && broker_.now() > some.of->until + referral_margin / 2)
      why = make_error(errc::system_busy, "the search for the deduplication key took too long");
    // By a newer layout, another broker can have stored the key since it was asked.
    const auto* now = ports_.layout(batch.topic).record;
    if (!rest.numbers.empty() && !why && now != nullptr && version_of(now->layout) == version)
      return store(rest, end);
    end();
    if (rest.numbers.empty()) return;
    if (why) return fail(rest, why);
    why = make_layout_error("topic " + batch.topic.value + " has a new queue layout");
    has_message_group(batch) || batch.key_layout != 0 ? fail(rest, why) : route_later(rest, why);
  };
  keys_.find(part_of(some.of->batch, some.numbers), std::move(places), some.of->until, go_on);
}

key_router::part key_router::take_found(const part& some, const send_receipt& found) {
  part rest{some.of, {}, some.is_in_doubt}, settled{some.of, {}};
  std::vector<stored_message> copies;
  for (std::size_t i = 0; i < some.numbers.size(); ++i) {
    const auto& one = found.messages[i];
    if (one.problem != 0 && some.is_in_doubt) {
      fail({some.of, {some.numbers[i]}, true}, failure_among({&one, 1}));
      continue;
    }
    (is_settled(one) ? settled : rest).numbers.push_back(some.numbers[i]);
    if (is_settled(one)) copies.push_back(one);
  }
  if (!copies.empty()) settle(settled, receipt_of(found, std::move(copies)));
  return rest;
}

void key_router::store(const part& some, const std::function<void()>& then) {
  auto batch = part_of(some.of->batch, some.numbers);
  batch.peers = local_send::peer_check::done;
  batch.lists_messages = true;
  ports_.store(batch, send_responder{[=, this](const caf::expected<send_receipt>& result) {
                 if (then) then();
                 settle(some, result);
               }});
}

void key_router::settle(const part& some, const caf::expected<send_receipt>& result) {
  if (!result) return fail(some, result.error());
  if (result->messages.size() != some.numbers.size())
    return fail(some, make_error(errc::outcome_unknown, "a broker has not listed its messages"));
  auto& send = *some.of;
  send.result.status = std::max(send.result.status, result->status);
  send.result.commit_micros = std::max(send.result.commit_micros, result->commit_micros);
  for (std::size_t i = 0; i < some.numbers.size(); ++i) {
    const auto& one = send.result.messages[some.numbers[i]] = result->messages[i];
    const auto& draft = send.drafts[some.numbers[i]];
    if (send.batch.half && one.problem == 0 && !one.broker.value.empty()
        && one.broker.value != broker_.config().broker_name)
      halves_.add(std::string{find_property(draft.properties, property::unique_key)}, one.offset,
                  {one.broker, send.batch.topic});
  }
  count_ended(some);
}

/// An invalid message must not fail those of other sends. A sender splits a whole batch itself.
void key_router::fail(const part& some, const caf::error& why) {
  auto& send = *some.of;
  if (code_of(why) == errc::message_illegal && some.numbers.size() > 1
      && some.numbers.size() < send.drafts.size() && send.batch.key_window.count() > 0) {
    for (const auto number : some.numbers)
      route({some.of, {number}, some.is_in_doubt});
    return;
  }
  // A key that has another body was not stored by any attempt.
  const bool may_be_stored = why.category() != error_category
                             || (some.is_in_doubt && reason_of(why) != error_reason::key_conflict);
  const auto failed = failed_message(
    may_be_stored ? make_error(errc::outcome_unknown, sentence(why) + "; the message may be stored")
                  : why);
  for (const auto number : some.numbers)
    send.result.messages[number] = failed;
  count_ended(some);
}

void key_router::count_ended(const part& some) {
  auto& send = *some.of;
  send.open -= some.numbers.size();
  if (send.open > 0) return;
  auto& all = send.result.messages;
  const auto fails_alike = [&](const stored_message& one) {
    return one.problem != 0 && one.problem == all.front().problem;
  };
  const auto is_failed = [](const stored_message& one) { return one.problem != 0; };
  // A broker takes any receipt for the delivery of all its messages.
  if (std::ranges::all_of(all, fails_alike)
      || (send.batch.was_accepted && std::ranges::any_of(all, is_failed)))
    send.to.deliver(failure_among(all));
  else
    send.to.deliver(receipt_of(send.result, std::move(all)));
}

} // namespace cafmq
