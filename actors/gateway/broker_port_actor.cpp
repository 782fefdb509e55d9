#include "actors/gateway/broker_port_actor.hpp"

#include <memory>

#include "actors/rules/offset_reset.hpp"
#include "actors/support/countdown.hpp"
#include "messages/codec/record.hpp"
#include "messages/errors.hpp"
#include "messages/names.hpp"

namespace cafmq::gateway {

void broker_port::restrict_to_own_topics(const principal& who, end_transactions& message) const {
  if (who.is_unrestricted()) return;
  message.is_permitted = [who, cluster = cluster_](const topic_name& topic) {
    return !gateway::authorize(who, cluster, decide_transaction{topic});
  };
}

void broker_port::view(const principal& who, view_message query,
                       const on_reply<found_messages>& done, const on_error& failed) const {
  forward(query).then(
    [=, this](const found_messages& found) {
      const auto topic = check_record(found.records.span()).record.topic;
      if (!authorize(who, read_message{{std::string{topic}}})) return done(found);
      // The usual refusal would reveal the name of the topic.
      failed(make_error(errc::no_permission,
                        "the user lacks the SUB or GET permission on the topic of this message"));
    },
    failed);
}

void broker_port::read_settings(const principal& who, const group_name& group,
                                on_reply<group_updated> done, on_error failed) const {
  if (auto refused = authorize(who, inspect_broker{})) return failed(refused);
  forward(update_group{group}).then(std::move(done), std::move(failed));
}

void broker_port::ensure_retry_topic(const principal& who, const group_name& group,
                                     const on_error& done) const {
  if (auto refused = authorize(who, return_messages{group, {}})) return done(refused);
  topic_config config;
  config.topic = retry_topic_of(group);
  config.read_queues = config.write_queues = 1;
  forward(update_topic{std::move(config), true})
    .then([=](const topic_changed&) { done({}); },
          [=](const caf::error& why) {
            done(code_of(why) == errc::topic_exist_already ? caf::error{} : why);
          });
}

/// An error must not look like `no_offset`: the client would start at the end and skip messages.
void broker_port::find_start(const principal& who, const group_name& group,
                             const local_queue& queue, const on_reply<queue_offset>& done,
                             const on_error& failed) const {
  const auto use = [=, this](const committed_offsets& known) {
    if (!known.positions.empty() && known.positions.front().offset.value >= 0)
      return done(known.positions.front().offset);
    forward(get_queue_bounds{queue.topic, queue.id})
      .then(
        [=](const queue_bounds& bounds) {
          done(bounds.min.value <= 0 ? queue_offset{0} : no_offset);
        },
        [=](const caf::error& why) {
          code_of(why) == errc::topic_not_exist ? done(no_offset) : failed(why);
        });
  };
  request(who, fetch_offsets{group, {queue}}, use, failed);
}

void broker_port::send_back(const principal& who, return_messages options, log_position position,
                            const on_reply<send_receipt>& done, const on_error& failed) const {
  if (auto refused = authorize(who, options)) return failed(refused);
  auto store = [=, this, message = std::move(options)](const found_messages& found) mutable {
    message.records = found.records;
    message.failures = check_record(found.records.span()).record.reconsume_times + 1;
    forward(std::move(message)).then(done, failed);
  };
  view(who, {position}, std::move(store), failed);
}

void broker_port::reset(const principal& who, const reset_group& wanted,
                        const on_reply<std::vector<queue_position>>& done,
                        const on_error& failed) const {
  if (auto refused = authorize(who, wanted)) return failed(refused);
  const auto plan = [=, this](const group_description&) {
    forward(get_topic_stats{wanted.topic})
      .then([=, this](const topic_stats& stats) { reset_queues(wanted, stats, done, failed); },
            failed);
  };
  forward(describe_group{required_group(wanted.group, wanted.target)}).then(plan, failed);
}

void broker_port::reset_queues(const reset_group& wanted, const topic_stats& stats,
                               const on_reply<std::vector<queue_position>>& done,
                               const on_error& failed) const {
  const auto positions = std::make_shared<std::vector<queue_position>>();
  const auto apply = [=, this](const caf::error& why) {
    if (why) return failed(why);
    if (positions->empty()) return failed(nothing_to_reset(wanted.topic, wanted.target));
    forward(reset_offsets{wanted.group, *positions})
      .then([=](const offsets_committed&) { done(*positions); }, failed);
  };
  const countdown open{stats.queues.size(), apply};
  for (const auto& one : stats.queues) {
    const auto add = [=, queue = local_queue{wanted.topic, one.queue}](queue_offset offset) {
      if (offset != no_offset) positions->push_back({queue, offset});
      open.finish();
    };
    const auto plan = plan_reset(wanted.target, {wanted.topic, name_, one.queue}, one.bounds);
    if (const auto* search = std::get_if<search_offset>(&plan))
      forward(*search).then([=](const found_offset& found) { add(found.offset); }, open);
    else if (const auto* other = std::get_if<fetch_offsets>(&plan))
      forward(*other).then(
        [=](const committed_offsets& found) { add(found.positions.front().offset); }, open);
    else
      add(std::get<queue_offset>(plan));
  }
}

} // namespace cafmq::gateway
