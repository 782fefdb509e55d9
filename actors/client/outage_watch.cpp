#include "actors/client/outage_watch.hpp"

#include <algorithm>

#include "messages/errors.hpp"

namespace cafmq {

namespace {

/// The brokers of a topic, as far as a line has room.
std::string addresses_of(const topic_view& view) {
  constexpr std::size_t named_max = 3;
  std::string list;
  std::size_t named = 0;
  for (const auto& [broker, address] : view.addresses) {
    if (named++ == named_max) return list + " and others";
    list += (list.empty() ? "" : ", ") + broker.value + " at " + address;
  }
  return list;
}

} // namespace

void outage_watch::show(const topic_view& view, time_point now) {
  const auto problem = static_cast<errc>(view.problem);
  const auto& links = role_ == client_role::consumer ? view.readers : view.brokers;
  if (!links.empty())
    end(view.topic, now);
  else if (problem == errc::topic_not_exist && role_ == client_role::producer)
    outages_.erase(view.topic); // each send is told at once
  else if (problem != errc::none || !view.addresses.empty())
    begin(view, now);
  plan();
}

void outage_watch::begin(const topic_view& view, time_point now) {
  auto& missing =
    outages_.try_emplace(view.topic, outage{state::missing, now, {}, {}}).first->second;
  if (missing.now == state::returning) missing.now = state::told;
  missing.reason = view.problem_sentence;
  if (!missing.reason.empty()) return;
  missing.reason =
    "no broker of topic " + view.topic.value + " can be reached (" + addresses_of(view) + ")";
  if (role_ == client_role::consumer) missing.reason += "; group " + group_ + " waits";
}

void outage_watch::end(const topic_name& topic, time_point now) {
  auto known = outages_.find(topic);
  if (known == outages_.end()) return;
  if (known->second.now == state::missing) {
    outages_.erase(known);
  } else if (known->second.now == state::told) {
    known->second.now = state::returning;
    known->second.back = now;
  }
}

void outage_watch::add_waiting(const message_queue& at, std::int64_t messages) {
  auto known = outages_.find(at.topic);
  if (known != outages_.end() && known->second.now == state::returning)
    waiting_.try_emplace(at, messages);
}

std::vector<client_event> outage_watch::tick(time_point now) {
  std::vector<client_event> events;
  bool has_missing = false, has_returned = false;
  for (const auto& [topic, one] : outages_) {
    has_missing |= one.now == state::missing && now >= one.since + patience;
    has_returned |= one.now == state::returning && now >= one.back + return_time;
  }
  if (has_missing) events.push_back(tell_missing());
  if (has_returned) events.push_back(tell_returned());
  plan();
  return events;
}

client_event outage_watch::tell_missing() {
  brokers_away news{role_, group_, {}, {}};
  for (auto& [topic, one] : outages_) {
    if (one.now != state::missing) continue;
    one.now = state::told;
    news.topics.push_back(topic.value);
    if (news.reason.empty()) news.reason = one.reason;
  }
  return news;
}

client_event outage_watch::tell_returned() {
  brokers_back news{role_, group_, {}, {}, 0};
  for (const auto& [queue, messages] : std::exchange(waiting_, {}))
    news.waiting += messages;
  std::erase_if(outages_, [&](const auto& entry) {
    const auto& [topic, one] = entry;
    if (one.now != state::returning) return false;
    news.topics.push_back(topic.value);
    const auto away = std::chrono::duration_cast<std::chrono::milliseconds>(one.back - one.since);
    news.away = std::max(news.away, away);
    return true;
  });
  return news;
}

void outage_watch::plan() {
  next_tick_ = time_point::max();
  returning_ = false;
  for (const auto& [topic, one] : outages_) {
    if (one.now == state::missing) next_tick_ = std::min(next_tick_, one.since + patience);
    if (one.now != state::returning) continue;
    next_tick_ = std::min(next_tick_, one.back + return_time);
    returning_ = true;
  }
}

} // namespace cafmq
