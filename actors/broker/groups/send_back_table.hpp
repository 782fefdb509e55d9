#pragma once

#include <map>
#include <utility>

#include "actors/broker/shared/topic_readers.hpp"
#include "actors/support/rate_meter.hpp"

namespace cafmq {

/// How many messages of each topic each group has sent back for a retry.
class send_back_table {
public:
  void add(const group_name& group, const topic_name& topic, rate_meter::time_point now) {
    const auto [meter, is_new] = meters_.try_emplace({group, topic});
    if (is_new) pairs_.add(group, topic);
    meter->second.add(1, now);
  }
  message_counts counts(const group_name& group, const topic_name& topic,
                        rate_meter::time_point now) const {
    const auto found = meters_.find({group, topic});
    return found == meters_.end() ? message_counts{} : found->second.counts(now);
  }
  void forget(const group_name& group) {
    for (const auto& topic : pairs_.remove(group))
      meters_.erase({group, topic});
  }
  void forget(const topic_name& topic) {
    for (const auto& group : pairs_.groups_of(topic))
      meters_.erase({group, topic});
    pairs_.remove(topic);
  }

private:
  std::map<std::pair<group_name, topic_name>, rate_meter> meters_;
  topic_readers pairs_; ///< the keys of `meters_`
};

} // namespace cafmq
