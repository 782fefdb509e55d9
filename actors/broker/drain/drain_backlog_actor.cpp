// What a drained broker still owes.
#include <algorithm>
#include <set>

#include "actors/broker/drain/drain_state_actor.hpp"
#include "actors/broker/drain/light_backlog.hpp"
#include "actors/rules/dead_letter_rules.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/codec/delayed_records.hpp"
#include "messages/copying.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"
#include "messages/transactions.hpp"

namespace cafmq::draining {

namespace {

/// A queue of retries or dead letters. The group's offset says how far it is done.
struct group_queue_to_move {
  group_name group;
  local_queue queue;
};

/// Each goes alone, so that the target finds it again if the round is repeated.
void send_records(pointer self, const pulled_messages& found, const dead_letter_queues& known,
                  const step& then) {
  const countdown open{static_cast<std::size_t>(found.count), [=](const caf::error& why) {
                         if (why) return end_round(self, sentence(why));
                         then();
                       }};
  for_each_record(found.records.span(), [&](const record_view& record) {
    const auto queue = std::ranges::find(known.queues, record.queue, &dead_letter_queue::queue);
    if (queue != known.queues.end()
        && state_in(*queue, record.offset) != dead_letter_state::waiting)
      return open.finish();
    adopt_messages one;
    one.batch.producer_group.value = tools_group;
    one.batch.topic.value = record.topic;
    one.batch.queue = record.queue;
    one.batch.drafts = byte_block{as_moved(record)};
    move_to_target(self, std::move(one), open);
  });
}

void move_from(pointer self, const group_queue_to_move& one, queue_offset from, const step& then) {
  ask(self, self->state.host, pull_of(one.queue, from), [=](const pulled_messages& found) {
    if (found.next <= from) return then();
    const step commit = [=, next = found.next] {
      ask(self, self->state.host, commit_offsets{one.group, {"drain"}, {{one.queue, next}}},
          [=](const offsets_committed&) { move_from(self, one, next, then); });
    };
    if (!is_dead_letter_topic(one.queue.topic)) return send_records(self, found, {}, commit);
    ask(self, self->state.host, get_dead_letters{one.group},
        [=](const dead_letter_queues& known) { send_records(self, found, known, commit); });
  });
}

void move_queue(pointer self, const group_queue_to_move& one, const step& then) {
  ask(self, self->state.host, fetch_offsets{one.group, {one.queue}},
      [=](const committed_offsets& known) {
        move_from(self, one, std::max(known.positions.front().offset, queue_offset{}), then);
      });
}

/// A group with members consumes its retries itself.
std::vector<group_queue_to_move> queues_to_move(const topic_configs& all,
                                                const group_list& groups) {
  std::vector<group_queue_to_move> result;
  const auto add = [&](const group_name& group, const topic_name& name) {
    const auto* topic = topic_among(all.topics, name);
    if (topic == nullptr) return;
    for (std::int32_t id = 0; id < topic->read_queues; ++id)
      result.push_back({group, {name, {id}}});
  };
  for (const auto& group : groups.groups) {
    if (!group.consumers) continue;
    add(group.group, dead_letter_topic_of(group.group));
    if (group.members == 0) add(group.group, retry_topic_of(group.group));
  }
  return result;
}

/// Gives the target the deduplication keys. Each part begins from the mailbox.
struct key_move {
  pointer drain;
  step then;

  void operator()() const {
    if (drain->state.keys.is_done()) return then();
    auto next = drain->state.keys.read();
    if (!next) return end_round(drain, sentence(next.error()));
    const auto go_on = [*this, position = next->next](const caf::error& why) {
      if (why) return end_round(drain, sentence(why));
      drain->state.keys.advance(position);
      drain->send(drain, posted_task{*this});
    };
    next->batch.count > 0 ? move_to_target(drain, {std::move(next->batch)}, go_on) : go_on({});
  }
};

using parked_set = std::shared_ptr<std::set<queue_offset>>;

void count_parked(pointer self, queue_offset from, const parked_set& open, const step& then) {
  const local_queue parked{{std::string{parked_topic}}, {0}};
  ask(self, self->state.host, pull_of(parked, from), [=](const pulled_messages& found) {
    for_each_record(found.records.span(), [&](const record_view& record) {
      if (const auto decision = parked_decision_of(record))
        open->erase(decision->parked);
      else
        open->insert(record.offset);
    });
    if (found.next > from) return count_parked(self, found.next, open, then);
    self->state.status.parked_transactions = std::ssize(*open);
    then();
  });
}

using shared_descriptions = std::shared_ptr<std::vector<group_description>>;

/// While all members are offline, only the description says that a group broadcasts.
void describe_broadcasts(pointer self, const group_list& groups, const shared_descriptions& into,
                         const step& then) {
  auto candidates = groups.groups;
  std::erase_if(candidates, [](const auto& one) { return !one.consumers || !one.topics.empty(); });
  const auto describe = [=](const group_summary& one, const step& next) {
    ask(self, self->state.host, describe_group{one.group, true}, [=](group_description& found) {
      if (found.summary.model == message_model::broadcasting) into->push_back(std::move(found));
      next();
    });
  };
  in_turn(std::move(candidates), describe, then);
}

void count_unread(pointer self, const topic_configs& all, const shared_descriptions& broadcasts,
                  const step& then) {
  struct queue_range {
    unread_count of;
    std::int32_t first_queue = 0;
  };
  const auto unread = std::make_shared<std::vector<unread_count>>();
  const auto count_all_of = [=](const queue_range& range, const step& next) {
    ask(self, self->state.host, get_topic_stats{range.of.topic}, [=](const topic_stats& stats) {
      auto sum = range.of;
      for (const auto& one : stats.queues)
        if (one.queue.value >= range.first_queue) sum.messages += one.bounds.max - one.bounds.min;
      if (sum.messages > 0) unread->push_back(sum);
      next();
    });
  };
  const step finish = [=] {
    self->state.status.unread = std::move(*unread);
    then();
  };
  const step add_light = [=] {
    const auto& sources = self->state.sources;
    if (!sources.store || !self->state.config.store.enable_lmq) return finish();
    ask(self, sources.metadata_store, get_all_progress{}, [=](const all_progress& progress) {
      add_unread_light(*self->state.sources.store, progress.groups, *unread);
      finish();
    });
  };
  list_upper_bounds(self, [=](const group_list& groups) {
    auto& readers = self->state.readers;
    readers.add(groups);
    auto plan = plan_unread(self->state.config, all, groups, readers, *broadcasts);
    *unread = std::move(plan.counted);
    std::vector<queue_range> ranges;
    ranges.reserve(plan.whole.size());
    for (auto& one : plan.whole)
      ranges.push_back({std::move(one)});
    for (const auto& topic : all.topics) // no group's lag includes a queue that is only written
      if (topic.write_queues > topic.read_queues && readers.groups.contains(topic.topic))
        ranges.push_back({{topic.topic, {}}, topic.read_queues});
    in_turn(std::move(ranges), count_all_of, add_light);
  });
}

/// A message can pass from one count to another meanwhile, but not without a write to the log.
void settle(pointer self, const store_status& before, const step& then) {
  ask(self, self->state.host, get_broker_status{}, [=](const broker_status& now) {
    auto& status = self->state.status;
    status.delayed = now.delayed;
    status.open_transactions = now.transactions;
    const bool has_counted = now.replication.duty == broker_duty::leading; // others report none
    status.is_settled = has_counted && !before.hides_messages
                        && now.store.messages_end == before.messages_end && now.delayed == 0
                        && now.transactions == 0 && status.parked_transactions == 0;
    then();
  });
}

} // namespace

local_pull pull_of(const local_queue& queue, queue_offset from) {
  constexpr std::int32_t count_max = 256;
  local_pull pull;
  pull.group.value = tools_group;
  pull.client.value = "drain";
  pull.topic = queue.topic;
  pull.queue = queue.id;
  pull.from = from;
  pull.count_max = count_max;
  return pull;
}

void work_off_backlog(pointer self, const step& then) {
  const auto& host = self->state.host;
  ask(self, host, get_broker_status{}, [=](const broker_status& before) {
    const auto kind = before.store.hides_messages ? key_copy_kind::interim : key_copy_kind::last;
    ask(self, host, get_topic_configs{}, [=](const topic_configs& all) {
      const auto broadcasts = std::make_shared<shared_descriptions::element_type>();
      const step count = [=] {
        count_parked(self, {}, std::make_shared<parked_set::element_type>(), [=] {
          count_unread(self, all, broadcasts, [=] { settle(self, before.store, then); });
        });
      };
      ask(self, host, list_groups{}, [=](const group_list& groups) {
        const step describe = [=] { describe_broadcasts(self, groups, broadcasts, count); };
        in_turn(
          queues_to_move(all, groups),
          [=](const group_queue_to_move& one, const step& next) { move_queue(self, one, next); },
          [=] { copy_keys(self, kind, [=] {
                  key_move{self, describe}();
                }); });
      });
    });
  });
}

} // namespace cafmq::draining
