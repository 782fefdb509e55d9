#include "runtime/console/cluster_history.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::web {

namespace {

constexpr std::size_t activities_max = 1'800; // an hour and more, with a look every two seconds
constexpr std::size_t events_max = 200;
constexpr double ms_in_second = 1'000;

template <class T>
void keep(std::deque<T>& all, T one, std::size_t count_max) {
  if (all.size() == count_max) all.pop_front();
  all.push_back(std::move(one));
}

/// What was counted since `before`.
void add_difference(const duration_counts& now, const duration_counts& before,
                    duration_counts& to) {
  to.counts.resize(std::max(to.counts.size(), now.counts.size()));
  for (std::size_t i = 0; i < now.counts.size(); ++i)
    to.counts[i] += now.counts[i] - (i < before.counts.size() ? before.counts[i] : 0);
}

} // namespace

double quantile_ms(const duration_counts& counts, double share) {
  constexpr double us_in_ms = 1'000;
  std::int64_t all = 0, passed = 0;
  for (const auto count : counts.counts)
    all += count;
  if (all == 0) return 0;
  const auto wanted = share * static_cast<double>(all);
  const auto& limits = duration_counts::limits_us;
  for (std::size_t i = 0; i < counts.counts.size(); ++i) {
    const auto here = counts.counts[i];
    passed += here;
    if (here == 0 || static_cast<double>(passed) < wanted) continue;
    if (i >= limits.size()) break;
    // As if they lay evenly between the two limits.
    const auto from = i == 0 ? 0.0 : static_cast<double>(limits[i - 1]);
    const auto part = (wanted - static_cast<double>(passed - here)) / static_cast<double>(here);
    return (from + (static_cast<double>(limits[i]) - from) * part) / us_in_ms;
  }
  return static_cast<double>(limits.back()) / us_in_ms;
}

void cluster_history::tell(wall_time_ms now, bool is_bad, std::string what) {
  keep(events_, {now, is_bad, std::move(what)}, events_max);
}

void cluster_history::measure(const brokers& now_seen, wall_time_ms now) {
  activity sum{now};
  duration_counts sends;
  const auto seconds = static_cast<double>(now - looked_at_) / ms_in_second;
  for (const auto& [address, broker] : now_seen) {
    const auto known = seen_.find(address);
    if (known == seen_.end() || !known->second.answers || !broker.answers
        || known->second.started_at != broker.started_at)
      continue;
    const auto& before = known->second;
    sum.in += static_cast<double>(broker.in - before.in) / seconds;
    sum.out += static_cast<double>(broker.out - before.out) / seconds;
    add_difference(broker.sends, before.sends, sends);
  }
  constexpr double half = 0.5, nearly_all = 0.99;
  sum.half_ms = quantile_ms(sends, half);
  sum.worst_ms = quantile_ms(sends, nearly_all);
  keep(activities_, sum, activities_max);
}

void cluster_history::compare(const cluster_report& report, const brokers& now_seen,
                              wall_time_ms now) {
  for (const auto& [address, broker] : seen_) {
    if (now_seen.contains(address)) continue;
    // Controllers have replaced a dead master by the time that anybody looks.
    const bool was_master = broker.duty == broker_duty::leading;
    const bool is_missed = was_master
                           || std::ranges::find(report.missing, address, &missing_broker::address)
                                != report.missing.end();
    tell(now, is_missed,
         broker.name.value + " at " + address + (was_master ? ", the master," : "")
           + " disappeared");
  }
  for (const auto& [address, broker] : now_seen) {
    const auto who = broker.name.value + " at " + address;
    const auto known = seen_.find(address);
    if (known == seen_.end()) {
      tell(now, false, who + " has joined");
      if (broker.duty == broker_duty::leading) tell(now, false, who + " is the master");
      continue;
    }
    const auto& before = known->second;
    if (before.answers != broker.answers)
      tell(now, !broker.answers, who + (broker.answers ? " responds again" : " does not respond"));
    if (!broker.answers) continue;
    if (before.answers && before.started_at != broker.started_at)
      tell(now, false, who + " was restarted");
    if (before.duty != broker.duty && broker.duty == broker_duty::leading)
      tell(now, false, who + " is the master");
    if (before.duty == broker_duty::leading && broker.duty == broker_duty::following)
      tell(now, false, who + " follows another master");
    if (broker.duty == broker_duty::leading && before.accepts != broker.accepts)
      tell(now, !broker.accepts,
           who + (broker.accepts ? " is accepting messages again" : " is not accepting messages"));
  }
}

void cluster_history::add(const cluster_report& report, wall_time_ms now) {
  brokers now_seen;
  for (const auto& [broker, status] : report.brokers) {
    auto& seen = now_seen[broker.address];
    seen.name = broker.name;
    seen.answers = status.has_value();
    if (!status) {
      if (const auto known = seen_.find(broker.address); known != seen_.end()) {
        seen = known->second; // it is compared with that when it answers again
        seen.answers = false;
      }
      continue;
    }
    seen.duty = status->replication.duty;
    seen.accepts = status->store.accepts_messages;
    seen.started_at = status->started_at;
    seen.in = status->messages_in.total;
    seen.out = status->messages_out.total;
    seen.sends = status->work.sends;
  }
  if (looked_at_ != 0 && now > looked_at_) {
    measure(now_seen, now);
    compare(report, now_seen, now);
  }
  seen_ = std::move(now_seen);
  looked_at_ = now;
}

} // namespace cafmq::web
