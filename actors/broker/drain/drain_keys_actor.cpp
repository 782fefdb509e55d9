// The keys of compacted topics, which are needed after they were consumed.
#include <algorithm>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/codec/key_copies.hpp"
#include "messages/compaction.hpp"

namespace cafmq::draining {

namespace {

/// About 100 MB.
constexpr std::size_t tracked_keys_max = 1'000'000;

struct topic_copy {
  topic_stats stats;
  topic_name topic;
  key_copy_progress done;
  newest_of_keys newest{tracked_keys_max};
};
using shared_copy = std::shared_ptr<topic_copy>;
using page_visitor = std::function<void(const pulled_messages&, const step&)>;

void read_queue(pointer self, const local_queue& queue, queue_offset from, queue_offset end,
                const page_visitor& visit, const step& then) {
  if (from >= end) return then();
  ask(self, self->state.host, pull_of(queue, from), [=](const pulled_messages& found) {
    if (found.next <= from)
      return end_round(self, "messages of topic " + queue.topic.value + " wait for replicas");
    visit(found, [=, next = found.next] { read_queue(self, queue, next, end, visit, then); });
  });
}

void read_topic(pointer self, const shared_copy& copy, const page_visitor& visit,
                const step& then) {
  in_turn(
    copy->stats.queues,
    [=](const queue_stats& one, const step& next) {
      read_queue(self, {copy->topic, one.queue}, one.bounds.min, one.bounds.max, visit, next);
    },
    then);
}

/// An earlier copy has covered the older ones, and the target may have dropped their tombstones.
void send_newest(pointer self, const topic_copy& copy, const pulled_messages& found,
                 const step& then) {
  std::vector<adopt_messages> moves;
  caf::error problem;
  for_each_record(found.records.span(), [&](const record_view& record) {
    if (record.store_timestamp < copy.done.time || !copy.newest.is_wanted(record)) return;
    byte_block::bytes draft;
    if (const auto made = append_key_copy(draft, record, origin_of(record)); !made)
      problem = made.error();
    auto& batch =
      moves.emplace_back(adopt_messages{key_copies_for({copy.topic, record.queue})}).batch;
    batch.drafts = byte_block{std::move(draft)};
    batch.count = 1;
  });
  if (problem) return end_round(self, sentence(problem));
  if (moves.empty()) return then();
  const countdown open{moves.size(), [=](const caf::error& why) {
                         if (why) return end_round(self, sentence(why));
                         then();
                       }};
  for (auto& one : moves)
    move_to_target(self, std::move(one), open);
}

/// The target's topic records the progress, so that it ends with the copies.
void copy_topic_keys(pointer self, const topic_name& topic, const step& then) {
  const auto attribute = copied_keys_prefix + self->state.config.broker_name;
  const auto target = self->state.target;
  const auto with_config = [=](const std::function<void(topic_config)>& use) {
    ask(self, target, get_topic_configs{topic},
        [=](const topic_configs& there) { use(there.topics.front()); });
  };
  ask(self, self->state.host, get_topic_stats{topic}, [=](const topic_stats& stats) {
    key_copy_progress now;
    for (const auto& one : stats.queues)
      now = {std::max(now.time, one.bounds.max_timestamp), now.messages + one.bounds.max.value};
    if (now.messages == 0) return then();
    const step record = [=] {
      with_config([=](topic_config config) {
        config.attributes[attribute] = now.text();
        ask(self, target, update_topic{config}, [=](const topic_changed&) { then(); });
      });
    };
    with_config([=](topic_config config) {
      const auto copy = std::make_shared<topic_copy>(
        topic_copy{stats, topic, key_copy_progress::parse(config.attributes[attribute])});
      if (copy->done.covers(now)) return then();
      if (copy->done.time > now.time) copy->done = {}; // a restore, or a clock that was set back
      const auto note = [=](const pulled_messages& found, const step& next) {
        for_each_record(found.records.span(), [&](const auto& one) { copy->newest.note(one); });
        next();
      };
      const auto send = [=](const pulled_messages& found, const step& next) {
        send_newest(self, *copy, found, next);
      };
      read_topic(self, copy, note, [=] { read_topic(self, copy, send, record); });
    });
  });
}

/// The target inherits what this broker waits for, because a drain into it goes on there.
void mark_pending_keys(pointer self, const topic_config& own, key_copy_kind kind,
                       const step& then) {
  const auto target = self->state.target;
  ask(self, target, get_topic_configs{own.topic}, [=](const topic_configs& there) {
    auto config = there.topics.front();
    const std::string prefix{pending_keys_prefix};
    for (const auto& one : own.attributes)
      if (one.first.starts_with(prefix) && one.second == "true") config.attributes.insert(one);
    config.attributes.erase(prefix + self->state.target_name);
    config.attributes[prefix + self->state.config.broker_name] =
      kind == key_copy_kind::last ? "false" : "true";
    if (config == there.topics.front()) return then();
    ask(self, target, update_topic{config}, [=](const topic_changed&) { then(); });
  });
}

} // namespace

void copy_keys(pointer self, key_copy_kind kind, const step& then) {
  const auto copy = [=](const topic_config& topic, const step& next) {
    if (kind == key_copy_kind::last)
      copy_topic_keys(self, topic.topic, [=] { mark_pending_keys(self, topic, kind, next); });
    else
      mark_pending_keys(self, topic, kind, [=] { copy_topic_keys(self, topic.topic, next); });
  };
  ask(self, self->state.host, get_topic_configs{}, [=](topic_configs& all) {
    std::erase_if(all.topics, [](const topic_config& one) { return !is_compacted(one); });
    in_turn(std::move(all.topics), copy, then);
  });
}

} // namespace cafmq::draining
