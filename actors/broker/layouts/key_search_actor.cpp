#include "actors/broker/layouts/key_search_actor.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "config/planted_bug.hpp"
#include "messages/codec/record.hpp"
#include "messages/deduplication.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

constexpr std::chrono::milliseconds key_search_interval{20};

std::vector<std::uint64_t> key_hashes_of(const send_batch& batch) {
  const std::hash<std::string_view> hash;
  std::vector<std::uint64_t> hashes;
  for_each_record(batch.drafts.span(), [&](const record_view& draft) {
    hashes.push_back(hash(batch.topic.value) * 31 + hash(deduplication_key_in(draft.properties)));
  });
  return hashes;
}

template <class Table>
auto entries_of(Table& table, std::uint64_t hash) {
  const auto [first, last] = table.equal_range(hash);
  return std::ranges::subrange{first, last} | std::views::values;
}

template <class Table, class Is>
void erase_one(Table& table, std::uint64_t hash, Is is_meant) {
  const auto [first, last] = table.equal_range(hash);
  table.erase(std::find_if(first, last, [&](const auto& one) { return is_meant(one.second); }));
}

} // namespace

void key_search::find(const local_send& batch, key_places places, time_point until,
                      on_result then) {
  const auto one = std::make_shared<search>(
    search{batch, std::move(places), until, std::move(then), key_hashes_of(batch)});
  one->found.messages.resize(one->hashes.size());
  lines_.add({batch.topic, batch.queue}, one);
  std::map<broker_name, numbers> homes;
  for (std::size_t i = 0; i < one->places.homes.size(); ++i) {
    homes[one->places.homes[i]].push_back(i);
    attempts_.emplace(one->hashes[i], attempt{one, i});
    const auto searchers = entries_of(searchers_, one->hashes[i]);
    one->rivals[i].insert(searchers.begin(), searchers.end());
  }
  ++one->open; // a response can come at once
  for (auto& [home, messages] : homes)
    ask({one, home, std::move(messages)});
  count_ended(one);
}

void key_search::ask(lookup_part wanted) {
  auto& one = *wanted.of;
  if (wanted.role == asked_as::referred)
    std::erase_if(wanted.messages, [&](std::size_t number) {
      if (is_settled(one.found.messages[number])) return true;
      const auto [known, is_new] = one.asked.try_emplace({wanted.broker, number}, false);
      return known->second = !is_new;
    });
  if (wanted.messages.empty()) return;
  ++one.open;
  send(wanted);
}

void key_search::send(const lookup_part& wanted) {
  const auto& one = *wanted.of;
  auto lookup = part_of(one.batch, wanted.messages);
  lookup.only_finds = true;
  lookup.searcher = {broker_.config().broker_name};
  lookup.key_layout = wanted.role == asked_as::home ? one.places.layout_version : 0;
  const auto take = [=, this](const caf::expected<send_receipt>& response) {
    take_response(wanted, response);
  };
  if (wanted.broker != lookup.searcher) {
    lookup.logs_referrals = wanted.role != asked_as::any;
    return peers_.forward(wanted.broker, lookup, take);
  }
  lookup.only_lists_referrals = wanted.role == asked_as::home;
  lookup.peers = local_send::peer_check::done;
  ports_.store(lookup, send_responder{take});
}

void key_search::take_response(const lookup_part& asked,
                               const caf::expected<send_receipt>& response) {
  auto& found = asked.of->found;
  const bool is_listed = response && response->messages.size() == asked.messages.size();
  if (is_listed) {
    const auto unsafe = failed_message(make_error(
      errc::service_not_available,
      "broker " + asked.broker.value + " cannot confirm that it lacks the deduplication key"));
    const bool is_safe = response->status == send_status::send_ok || asked.role == asked_as::any;
    for (std::size_t i = 0; i < asked.messages.size(); ++i) {
      const auto& other = response->messages[i];
      merge_finding(found.messages[asked.messages[i]],
                    is_safe || is_settled(other) ? other : unsafe);
    }
    found.status = std::max(found.status, response->status);
  } else if (!take_failure(asked, response ? make_error(errc::io_error, "it has listed no keys")
                                           : response.error())) {
    return;
  }
  if (asked.role == asked_as::home) follow_referrals(asked, is_listed ? &*response : nullptr);
  if (asked.role == asked_as::referred) {
    auto again = asked;
    std::erase_if(again.messages, [&](std::size_t number) {
      return !asked.of->asked.extract({asked.broker, number}).mapped();
    });
    ask(std::move(again));
  }
  count_ended(asked.of);
}

bool key_search::take_failure(const lookup_part& asked, const caf::error& why) {
  auto& one = *asked.of;
  const auto code = code_of(why);
  if (code == errc::message_illegal) {
    one.problem = why;
    return true;
  }
  if (code == errc::topic_not_exist && asked.role != asked_as::home) return true;
  if (code == errc::topic_not_exist) ports_.compare(one.batch.topic);
  const bool is_own = asked.broker.value == broker_.config().broker_name;
  if (!is_own && broker_.now() < one.until && !peers_.is_failing(asked.broker)) {
    ports_.call_later(key_search_interval, [=, this] { send(asked); });
    return false;
  }
  const auto failing = " broker " + asked.broker.value + ", which fails: " + sentence(why);
  const auto text =
    asked.role == asked_as::home ? "the home of the deduplication key is" + failing
    : asked.role == asked_as::referred
      ? "an earlier send of the deduplication key has gone to" + failing
      : "after a change of the topic's queues, brokers or site, each new deduplication key is "
        "looked up on"
          + failing + "; start it, or if it is gone for good, add it to the setting retiredBrokers";
  const auto failed = failed_message(is_own ? why : make_error(errc::service_not_available, text));
  for (const auto number : asked.messages)
    merge_finding(one.found.messages[number], failed);
  // A copy that is here needs no other broker.
  if (!is_own) ask({asked.of, {broker_.config().broker_name}, asked.messages, asked_as::any});
  return true;
}

void key_search::follow_referrals(const lookup_part& asked, const send_receipt* response) {
  auto& one = *asked.of;
  std::map<std::pair<broker_name, asked_as>, numbers> next;
  for (std::size_t i = 0; i < asked.messages.size(); ++i) {
    const auto number = asked.messages[i];
    auto referred = std::move(one.rivals.extract(number).mapped());
    if (response == nullptr || is_settled(one.found.messages[number])) continue;
    if (const auto& listed = response->messages[i].referrals; !planted(bug::ignore_referrals))
      referred.insert(listed.begin(), listed.end());
    for (const auto& broker : one.places.others)
      if (referred.contains(broker))
        next[{broker, asked_as::referred}].push_back(number);
      else if (one.places.can_be_anywhere && broker != asked.broker
               && !planted(bug::skip_former_homes))
        next[{broker, asked_as::any}].push_back(number);
  }
  for (auto& [whom, messages] : next)
    ask({asked.of, whom.first, std::move(messages), whom.second});
}

void key_search::count_ended(const search_ptr& one) {
  --one->open;
  lines_.end_done({one->batch.topic, one->batch.queue}, [this](const search_ptr& first) {
    first->is_storing = true;
    std::exchange(first->then, nullptr)(first->found, first->problem, [this, first] {
      for (std::size_t i = 0; i < first->places.homes.size(); ++i)
        erase_one(attempts_, first->hashes[i],
                  [&](const attempt& known) { return known.of == first; });
    });
  });
}

caf::error key_search::yield_to(const broker_name& searcher,
                                const std::vector<std::uint64_t>& hashes) {
  const bool goes_first = broker_.config().broker_name < searcher.value;
  std::vector<attempt> rivals;
  for (const auto hash : hashes)
    for (const auto& one : entries_of(attempts_, hash)) {
      if (is_settled(one.of->found.messages[one.number])) continue;
      if (goes_first || one.of->is_storing)
        return make_error(errc::system_busy, "it is storing a message with the same key");
      rivals.push_back(one);
    }
  // A request can fail at once, which must end no search before all are held.
  for (const auto& rival : rivals)
    ++rival.of->open;
  for (const auto& [one, number] : rivals) {
    if (const auto waiting = one->rivals.find(number); waiting != one->rivals.end())
      waiting->second.insert(searcher);
    else
      ask({one, searcher, {number}, asked_as::referred});
    count_ended(one);
  }
  return {};
}

void key_search::serve(local_send lookup, caf::typed_response_promise<send_receipt> to) {
  const bool is_home = lookup.key_layout != 0;
  if (is_home && lookup.key_window.count() == 0)
    return static_cast<void>(to.deliver(make_error(
      errc::invalid_parameter,
      "topic " + lookup.topic.value
        + " does not deduplicate there; give it the same window on all brokers with cafmq topic "
          "update --deduplicate")));
  auto hashes = key_hashes_of(lookup);
  if (const auto busy = yield_to(lookup.searcher, hashes))
    return static_cast<void>(to.deliver(busy));
  if (!is_home) hashes.clear();
  for (const auto hash : hashes)
    searchers_.emplace(hash, lookup.searcher);
  lookup.peers = local_send::peer_check::done;
  const auto respond =
    [=, this, searcher = lookup.searcher](const caf::expected<send_receipt>& result) mutable {
      for (const auto hash : hashes)
        erase_one(searchers_, hash, [&](const broker_name& known) { return known == searcher; });
      send_responder{to}.deliver(result);
    };
  ports_.store(lookup, send_responder{respond});
}

} // namespace cafmq
