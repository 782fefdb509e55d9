#include <algorithm>
#include <utility>

#include "runtime/admin/list_source.hpp"

namespace cafmq::listing {

namespace {

/// Reads the offsets `first_`..`end_` of a queue from one of their ends.
class queue_reader final : public source {
public:
  queue_reader(const context& list, broker_info master, const queue_stats& queue)
      : master_(std::move(master)), id_(queue.queue), bounds_(queue.bounds),
        is_backward_(list.is_backward()), times_(list.query.stored) {
    const auto& query = list.query;
    const auto own = query.first_offsets.find({query.topic, master_.name, id_});
    first_ = std::max(query.first_offset, own == query.first_offsets.end() ? 0 : own->second);
    end_ = std::min(bounds_.max.value - 1, query.last_offset) + 1;
    bound_ = list.start_of(master_.name, id_.value);
    const bool is_resumed =
      bound_.offset != list_place::before_all && bound_.offset != list_place::behind_all;
    if (is_backward_) {
      times_.end = is_resumed ? INT64_MAX : bound_.stored;
      if (is_resumed) end_ = std::min(end_, bound_.offset + 1);
      if (bounds_.max_timestamp > 0) bound_.stored = std::min(bound_.stored, bounds_.max_timestamp);
    } else {
      times_.begin = is_resumed ? 0 : bound_.stored;
      if (is_resumed) first_ = std::max(first_, bound_.offset);
      bound_.stored = std::max(bound_.stored, oldest_time());
    }
    // Else the first pull reports that the messages which were asked for have expired.
    if (is_backward_ || (!is_resumed && !query.queue)) first_ = std::max(first_, bounds_.min.value);
    is_exhausted_ = first_ >= end_ || times_.begin > times_.end;
  }

  void fill(context& list) override {
    if (list.failed.contains(master_.name))
      first_ = end_;
    else if (!std::exchange(has_offsets_, true))
      find_offsets(list);
    else if (is_backward_)
      read_backward(list);
    else
      read_forward(list);
    is_exhausted_ = first_ >= end_;
    if (!is_exhausted_) bound_.offset = is_backward_ ? end_ - 1 : first_;
  }

  void rewind() override {
    if (buffer.empty()) return;
    bound_ = buffer.front().place;
    if (is_backward_)
      end_ = bound_.offset + 1;
    else
      first_ = bound_.offset;
    buffer.clear();
    is_exhausted_ = false;
  }

private:
  static constexpr std::int64_t pull_count = 1'024;

  wall_time_ms oldest_time() const {
    return std::min(bounds_.min_timestamp, bounds_.max_timestamp);
  }

  /// Without the tier, the messages on the disk can still be listed.
  std::optional<std::int64_t> search(context& list, wall_time_ms time) const {
    const auto ask = [&](wall_time_ms at) {
      return list.cluster.try_broker<found_offset>(master_,
                                                   search_offset{list.query.topic, id_, at});
    };
    auto found = ask(time);
    if (!found) list.add_failure(master_, found.error());
    if (!found && reason_of(found.error()) == error_reason::tier_unreadable)
      found = ask(earliest_local_time);
    return found ? std::optional{found->offset.value} : std::nullopt;
  }

  void find_offsets(context& list) {
    if (times_.begin > oldest_time())
      first_ = std::max(first_, search(list, times_.begin).value_or(end_));
    if (first_ < end_ && times_.end != INT64_MAX
        && (bounds_.max_timestamp == 0 || bounds_.max_timestamp > times_.end))
      end_ = std::min(end_, search(list, times_.end + 1).value_or(first_));
  }

  std::string queue_text(const context& list) const {
    return "queue " + master_.name.value + "/" + std::to_string(id_.value) + " of topic "
           + list.query.topic.value;
  }

  caf::expected<pulled_messages> pull(context& list, std::int64_t from) const {
    auto request =
      tool_pull(list.cluster, {list.query.topic, id_}, from, std::min(end_ - from, pull_count));
    request.bytes_max = list.pull_bytes;
    auto found = list.cluster.try_broker<pulled_messages>(master_, request);
    if (!found) {
      list.add_failure(master_, found.error());
      return found;
    }
    list.bytes += std::ssize(found->records);
    if (std::ranges::any_of(found->damaged, [&](queue_offset one) { return one.value < end_; }))
      list.add_gap({list_gap::cause::corrupt, master_.name,
                    queue_text(list) + " has corrupt messages", errc::message_damaged});
    if (found->status == pull_status::offset_illegal && found->next.value > from)
      list.add_gap({list_gap::cause::expired, master_.name,
                    "the messages of " + queue_text(list) + " before offset "
                      + std::to_string(found->next.value) + " have expired",
                    errc::message_not_found});
    if (found->next.value > from) return found;
    auto why = make_error(errc::io_error, queue_text(list) + " cannot be read from offset "
                                            + std::to_string(from) + " on now");
    list.add_failure(master_, why);
    return why;
  }

  std::vector<received_message> messages_in(const pulled_messages& found) const {
    auto messages = split_records(found.records, master_.name);
    // Compaction leaves gaps, so a pull can pass the end.
    std::erase_if(messages, [&](const auto& one) { return one.queue_offset() >= end_; });
    return messages;
  }

  void read_forward(context& list) {
    const auto found = pull(list, first_);
    if (!found) {
      const auto local = reason_of(found.error()) == error_reason::tier_unreadable
                           ? search(list, earliest_local_time)
                           : std::nullopt;
      first_ = local && *local > first_ ? *local : end_;
      return;
    }
    // As in a search by time, a message from a clock that was ahead counts as stored with the next.
    auto messages = messages_in(*found);
    auto place = bound_;
    place.stored = INT64_MAX;
    for (auto one = messages.rbegin(); one != messages.rend(); ++one) {
      place.stored = std::clamp(one->store_timestamp(), bound_.stored, place.stored);
      place.offset = one->queue_offset();
      buffer.push_front({place, {std::move(*one)}});
    }
    if (!buffer.empty()) bound_ = buffer.back().place;
    first_ = found->next.value;
  }

  /// Brokers read forwards, so the window before `end_` must fit into one response.
  void read_backward(context& list) {
    const auto from = std::max(first_, end_ - window_);
    const auto found = pull(list, from);
    if (!found || found->status == pull_status::offset_illegal) {
      const auto readable = found ? std::optional{found->next.value}
                            : reason_of(found.error()) == error_reason::tier_unreadable
                              ? search(list, earliest_local_time)
                              : std::nullopt;
      first_ = readable && *readable > from ? *readable : end_;
      return;
    }
    if (const auto next = found->next.value; next < end_) {
      window_ = std::min(next - from, end_ - next);
      return;
    }
    auto messages = messages_in(*found);
    for (auto one = messages.rbegin(); one != messages.rend(); ++one) {
      bound_.stored = std::min(bound_.stored, one->store_timestamp());
      bound_.offset = one->queue_offset();
      buffer.push_back({bound_, {std::move(*one)}});
    }
    if (std::ssize(found->records) < list.pull_bytes / 2 && found->count <= pull_count / 2)
      window_ = std::min(window_, INT64_MAX / 4) * 2;
    end_ = from;
  }

  broker_info master_;
  queue_id id_;
  queue_bounds bounds_;
  bool is_backward_;
  time_range times_;
  bool has_offsets_ = false; ///< for `times_`
  std::int64_t first_ = 0;
  std::int64_t end_ = 0;
  std::int64_t window_ = 16;
};

} // namespace

std::unique_ptr<source> queue_source(const context& list, const broker_info& master,
                                     const queue_stats& queue) {
  return std::make_unique<queue_reader>(list, master, queue);
}

} // namespace cafmq::listing
