#include "actors/controller/report_tally.hpp"

#include <algorithm>

#include "actors/controller/election_facts.hpp"

namespace cafmq {

namespace {

/// As many as a leader serves.
constexpr std::size_t heard_max = 10'000;

} // namespace

void report_tally::hear(const report_member& report, time_point now) {
  if (heard_.size() < heard_max || heard_.contains({report.broker, report.member}))
    heard_[{report.broker, report.member}] = {report, now};
}

std::uint64_t report_tally::count(const reign_register& agreed, bool as_leader,
                                  std::chrono::milliseconds lease, time_point now) {
  std::erase_if(heard_, [&](const auto& one) { return now - one.second.at >= lease / 2; });
  std::uint64_t sum = 0;
  for (const auto& [key, last] : heard_) {
    if (!as_leader && now - last.at >= lease * 3 / 8) continue;
    const auto* registered = agreed.find(key.first);
    sum += registered != nullptr && election::is_intact(*registered, last.report) ? 2 : 1;
  }
  return sum;
}

} // namespace cafmq
