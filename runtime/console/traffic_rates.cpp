#include "runtime/console/traffic_rates.hpp"

#include <algorithm>
#include <utility>

namespace cafmq::web {

void traffic_rates::add(const std::map<std::string, broker_traffic>& counted, time_point now) {
  constexpr std::chrono::minutes remembered{10};
  flows_.clear();
  // A broker that moves has a new address each time.
  std::erase_if(brokers_, [&](const auto& one) { return now - one.second.looked_at > remembered; });
  for (const auto& [address, traffic] : counted) {
    broker latest{{}, now};
    for (const auto& one : traffic.topics) {
      auto& sum = latest.totals[one.topic];
      (one.group.value.empty() ? sum.in : sum.out) += one.messages;
    }
    const auto before = std::exchange(brokers_[address], latest);
    const std::chrono::duration<double> passed = now - before.looked_at;
    for (const auto& [topic, sum] : latest.totals) {
      const auto known = before.totals.find(topic);
      if (known == before.totals.end()) continue;
      const auto rate = [&](std::int64_t after, std::int64_t earlier) { // it may have restarted
        return static_cast<double>(std::max<std::int64_t>(after - earlier, 0)) / passed.count();
      };
      auto& through = flows_[topic];
      through.in += rate(sum.in, known->second.in);
      through.out += rate(sum.out, known->second.out);
    }
  }
}

traffic_rates::flow traffic_rates::of(const topic_name& topic) const {
  const auto known = flows_.find(topic);
  return known == flows_.end() ? flow{} : known->second;
}

} // namespace cafmq::web
