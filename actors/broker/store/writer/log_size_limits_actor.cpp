#include "actors/broker/store/writer/log_size_limits_actor.hpp"

#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/sealed/pending_sizes.hpp"
#include "actors/broker/store/sealed/topic_sizes.hpp"
#include "actors/rules/advised_command.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::writing {

namespace {

/// 1.3 MB of consume queues. Sends that have arrived go before the next slice.
constexpr unit_budget units_per_slice = 65'536;
/// After a start, the file worker reads the consume queues at 8 MB per second at most.
constexpr unit_budget units_per_report = 2'000'000;
constexpr std::chrono::seconds usage_report_interval{5};
/// A topic gets an early round of retention when it has grown by this part of its limit.
constexpr std::int64_t limit_parts_per_round = 8;
constexpr std::chrono::seconds early_round_interval{1};
constexpr std::chrono::minutes full_topic_warning_interval{1};
constexpr std::chrono::minutes full_topic_alert_time{5};
constexpr std::size_t full_topic_alerts_max = 20;

/// 512 records, which the writer may have to read from the disk.
constexpr unit_budget pending_units_per_check = 512 * pending_sizes::units_per_record;
constexpr unit_budget pending_units_per_task = 8'192 * pending_sizes::units_per_record;
constexpr std::size_t uncounted_sums_max = 1'024;

/// For the writer. False: the file worker must do the rest.
bool count_few_pending(const store_contents& contents) {
  auto budget = pending_units_per_check;
  return contents.queues.size() <= entries_per_step && contents.pending->advance(contents, budget);
}

std::string full_topic_text(const local_send& batch, const topic_backlog& backlog,
                            std::int64_t pending) {
  const auto& topic = batch.limited_topic.value;
  const auto& group = backlog.slowest.value;
  auto text = "topic " + topic + " is at its size limit of "
              + size_limit_text(batch.size_limit_bytes) + " on this broker, with "
              + std::to_string(backlog.bytes + pending) + " unconsumed bytes";
  if (pending > 0)
    text += ", of which " + std::to_string(pending)
            + " are delayed messages, undecided transactions, retries or dead letters";
  if (pending > backlog.bytes)
    text += "; wait for those, resend the dead letters";
  else
    text +=
      group.empty() ? "; start a consumer" : "; let group " + group + " catch up or delete it";
  return text + ", or run " + advised_command("topic update", {topic}, "--size-limit SIZE");
}

} // namespace

/// Consumed messages do not count, because they expire to make room, and neither do unread ones
/// that may expire. A batch that is larger than the limit is stored when it is alone.
caf::error log_size_limits::check(const local_send& batch) {
  if (batch.size_limit_bytes == 0 || batch.was_accepted) return {};
  const auto known = topics_.find(batch.limited_topic);
  const bool is_exact = (known != topics_.end() && known->second.backlog) || measure(batch);
  auto& topic = topics_[batch.limited_topic];
  const auto backlog = batch.expires_at_limit ? topic_backlog{} : *topic.backlog;
  if (!is_exact) topic.backlog.reset();
  topic.refusal.reset();
  const auto used = backlog.bytes + topic.pending_bytes;
  const bool makes_own_room = batch.expires_at_limit && batch.topic == batch.limited_topic;
  if (used == 0
      || used + (makes_own_room ? 0 : std::ssize(batch.drafts.span())) <= batch.size_limit_bytes)
    return {};
  is_round_wanted_ = true;
  const auto text = full_topic_text(batch, backlog, topic.pending_bytes);
  topic.refusal = {store_alert::full_topic, 0, "sends are refused: " + text, batch.limited_topic,
                   backlog.slowest};
  topic.refused_at = now();
  if (!topic.warned_at || now() - *topic.warned_at >= full_topic_warning_interval) {
    topic.warned_at = now();
    log::warn("topic-full", topic.refusal->sentence);
  }
  return make_error(error_reason::topic_full, text);
}

/// False: the backlog is only a part, and the next send continues to count.
bool log_size_limits::measure(const local_send& batch) {
  log_.appender.close_burst(); // the queues lack its messages
  const auto& contents = *store().contents();
  count_few_pending(contents);
  auto budget = units_per_slice;
  auto& topic = topics_[batch.limited_topic];
  topic.backlog = backlog_of(contents, log_.retention.consumers(), batch.limited_topic, budget);
  topic.pending_bytes = pending_bytes(batch.limited_topic);
  return budget >= 0;
}

std::int64_t log_size_limits::pending_bytes(const topic_name& topic) {
  const auto& pending = *store().contents()->pending;
  const auto counted_until = pending.counted_until();
  auto bytes = pending.bytes_of(topic.value);
  if (const auto found = uncounted_.find(topic); found != uncounted_.end())
    for (const auto& [end, more] : found->second)
      if (end > counted_until) bytes += more;
  return bytes;
}

void log_size_limits::count(const local_send& batch) {
  const auto bytes = std::ssize(batch.drafts.span());
  if (batch.size_limit_bytes > 0 && batch.topic != batch.limited_topic) {
    topics_[batch.limited_topic].pending_bytes += bytes;
    auto& sums = uncounted_[batch.limited_topic];
    if (sums.size() < uncounted_sums_max) sums.emplace_back();
    sums.back() = {store().burst_end(), sums.back().second + bytes};
    return;
  }
  const auto& limits = log_.retention.consumers().policies()->size_limits;
  const auto limit = limits.find(batch.topic);
  const auto known =
    limit == limits.end() ? topics_.find(batch.topic) : topics_.try_emplace(batch.topic).first;
  if (known == topics_.end()) return;
  auto& topic = known->second;
  if (topic.backlog) topic.backlog->bytes += bytes;
  topic.new_bytes += bytes;
  if (limit != limits.end() && topic.new_bytes > limit->second.bytes / limit_parts_per_round)
    is_round_wanted_ = true;
}

void log_size_limits::forget(const topic_name& topic) {
  topics_.erase(topic);
  uncounted_.erase(topic);
}

/// On the file worker, in tasks that let its other work in between.
void log_size_limits::count_pending() {
  const auto contents = store().contents();
  if (log_.ending || is_counting_) return;
  const auto finish = [this] {
    const auto counted_until = store().contents()->pending->counted_until();
    for (auto& [topic, sums] : uncounted_)
      while (!sums.empty() && (sums.front().first <= counted_until || log_.role.is_copy()))
        sums.pop_front();
    std::erase_if(uncounted_, [](const auto& one) { return one.second.empty(); });
  };
  if (count_few_pending(*contents)) return finish();
  is_counting_ = true;
  const auto has_more = std::make_shared<bool>(false);
  run_job job{[=] {
    auto budget = pending_units_per_task;
    contents->pending->advance(*contents, budget);
    *has_more = budget < 0;
  }};
  make_request(log_.self, log_.workers.running_file_worker(), caf::infinite, std::move(job))
    .then(
      [=, this](const run_job&) {
        is_counting_ = false;
        if (log_.ending) return;
        finish();
        if (*has_more) count_pending();
      },
      [this](const caf::error&) { is_counting_ = false; });
}

void log_size_limits::add_alerts(std::vector<store_alert>& to) const {
  const auto count_max = to.size() + full_topic_alerts_max;
  for (const auto& [name, topic] : topics_)
    if (topic.refusal && now() - topic.refused_at < full_topic_alert_time && to.size() < count_max)
      to.push_back(*topic.refusal);
}

void log_size_limits::update() {
  if (log_.ending || !log_.retention.consumers().is_known()) return;
  const auto& limits = log_.retention.consumers().policies()->size_limits;
  std::erase_if(topics_, [&](const auto& one) {
    const auto limit = limits.find(one.first);
    return limit == limits.end() || log_.role.is_copy() || !one.second.warned_at
           || (limit->second.expires_oldest && !store().contents()->has_tier()
               && one.second.pending_bytes == 0)
           || now() - one.second.refused_at >= full_topic_alert_time;
  });
  for (auto& [name, topic] : topics_) {
    topic.backlog.reset();
    topic.new_bytes = 0;
  }
  count_pending();
  if (!is_expiring_) expire_slice();
}

void log_size_limits::expire_slice() {
  is_expiring_ =
    !log_.ending
    && expiry_.advance(*store().contents(), log_.retention.consumers(), units_per_slice);
  if (is_expiring_) return log_.self->send(log_.self, posted_task{[this] { expire_slice(); }});
  for (auto& [name, topic] : topics_)
    topic.backlog.reset();
  if (const auto dropped = expiry_.take_dropped(); !log_.role.is_copy() && !log_.ending)
    log_.reporter.drop(dropped);
}

void log_size_limits::tick() {
  if (log_.ending) return;
  // Expiry has waited for the first comparison with the other brokers.
  is_round_wanted_ |= log_.role.has_led() && log_.retention.consumers().peers().is_pending
                      && !log_.parts.counters->peers.last().is_pending;
  if (now() - hurried_at_ >= early_round_interval) hurry();
  if (now() - reported_at_ >= usage_report_interval) report_usage();
}

/// Only a round of retention learns what was consumed.
void log_size_limits::hurry() {
  if (!std::exchange(is_round_wanted_, false)) return;
  hurried_at_ = now();
  log_.retention.start_cleaning();
}

void log_size_limits::report_usage() {
  const auto& policies = log_.retention.consumers().policies();
  const decltype(reported_) current{store().begin(), store().end(), policies};
  const bool has_changed = current != reported_ || !policies->size_limits.empty();
  if (!log_.parts.counters || *report_ == report_state::running
      || (*report_ == report_state::complete && !has_changed))
    return;
  reported_ = current;
  reported_at_ = now();
  count_pending();
  const auto measure = [contents = store().contents(), policies, counters = log_.parts.counters,
                        state = report_, is_counted = !is_counting_](unit_budget budget) {
    counters->usage.post(std::make_shared<const std::map<topic_name, topic_usage>>(
      usage_of_all(*contents, policies->size_limits, budget)));
    *state = budget < 0 || !is_counted ? report_state::incomplete : report_state::complete;
  };
  if (store().contents()->queues.size() <= entries_per_step) {
    measure(units_per_slice);
    if (*report_ == report_state::complete) return;
  }
  *report_ = report_state::running;
  log_.workers.post_file_task([measure] { measure(units_per_report); });
}

} // namespace cafmq::writing
