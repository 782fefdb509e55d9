#include "actors/rules/lag_sample.hpp"

#include <algorithm>

#include "messages/codec/record.hpp"

namespace cafmq {

std::optional<pull_messages>
lag_sample::next_read(const group_queue& queue, pull_messages selecting, const read_lease& lease) {
  if (from_ != queue.first_waiting() || end_ > queue.max || filter_ != selecting.filter
      || !lease_.is_valid()) {
    *this = {};
    from_ = end_ = queue.first_waiting();
    filter_ = selecting.filter;
    lease_ = lease;
  }
  if (end_ == queue.max || end_ - from_ >= scanned_max) return std::nullopt;
  selecting.client = {"lag"};
  selecting.from = end_;
  selecting.count_max = read_max;
  selecting.bytes_max = 1024 * 1024;
  return selecting;
}

void lag_sample::take(const pull_messages& read, const pulled_messages& found) {
  if (read.from != end_ || read.filter != filter_
      || (found.status != pull_status::found && found.status != pull_status::no_matched_message))
    return;
  if (own_ == 0 && found.count > 0)
    first_stored_ = check_record(found.records.span()).record.store_timestamp;
  own_ += found.count;
  end_ = found.next;
}

void lag_sample::correct(group_queue& queue) const {
  const auto scanned = end_ - from_;
  if (from_ != queue.first_waiting() || scanned <= 0) return;
  auto own = own_;
  if (const auto rest = queue.max - end_; rest > 0) // 0 must be certain
    own += std::max<std::int64_t>(rest * own_ / scanned, 1);
  queue.excluded = std::max<std::int64_t>(queue.lag() - own, 0);
  if (own_ == 0) {
    queue.waiting_since = queue.ready_since = queue.unmoved_ms = 0;
  } else if (queue.waiting_since != 0) {
    queue.waiting_since = first_stored_;
  }
}

void sum_up_queues(group_description& group) {
  auto& sum = group.summary;
  sum.lag = 0;
  sum.waiting_since = 0;
  sum.stuck_queues = 0;
  std::map<topic_name, topic_lag> topics;
  for (const auto& queue : group.queues) {
    const auto own = queue.lag() - queue.excluded;
    sum.lag += own;
    sum.waiting_since = older(sum.waiting_since, queue.waiting_since);
    if (queue.unmoved_ms >= stuck_after.count()) ++sum.stuck_queues;
    auto& topic = topics[queue.queue.topic];
    topic.messages += own;
    topic.waiting_since = older(topic.waiting_since, queue.waiting_since);
    topic.ready += std::min(queue.max - queue.first_ready(), own);
    topic.ready_since = older(topic.ready_since, queue.ready_since);
  }
  sum.topics.clear();
  for (auto& [name, lag] : topics) {
    lag.topic = name;
    sum.topics.push_back(std::move(lag));
  }
}

} // namespace cafmq
