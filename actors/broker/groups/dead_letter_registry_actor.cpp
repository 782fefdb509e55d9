#include "actors/broker/groups/dead_letter_registry_actor.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/rules/change_text.hpp"
#include "actors/rules/dead_letter_rules.hpp"
#include "actors/support/behavior_actor.hpp"
#include "actors/support/countdown.hpp"
#include "messages/admin/topic_stats.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"

namespace cafmq {

namespace {

/// A reset past dead letters discards them.
void add_skipped_dead_letters(const std::vector<skipped_range>& skipped, const topic_name& topic,
                              dead_letter_queue& queue) {
  std::vector<settled_range> ranges;
  for (const auto& one : skipped)
    if (one.topic == topic && one.at >= queue.bounds.min_timestamp)
      ranges.push_back({one.queue, one.from, std::min(one.end, queue.passed), true});
  add_ranges(queue, ranges, {});
}

} // namespace

dead_letter_registry::requests::behavior_type dead_letter_registry::behavior() {
  return checked_behavior<requests>(
    broker_.while_serving(service::groups, this, &dead_letter_registry::describe),
    broker_.while_serving(service::writing, this, &dead_letter_registry::settle));
}

settled_dead_letters dead_letter_registry::stored_ranges(const group_name& group) const {
  const auto* settings = catalog_.find(group);
  return settings == nullptr ? settled_dead_letters{} : settings->observed.dead_letters;
}

void dead_letter_registry::load(const group_name& group, const on_loaded& then) {
  const auto topic = dead_letter_topic_of(group);
  if (broker_.open_topic(topic) == nullptr) return then(dead_letter_queues{});
  const auto fail = [then](const caf::error& why) { then(why); };
  const auto add_offsets = [=, this](const topic_stats& stats) {
    fetch_offsets wanted{group, {}};
    for (const auto& one : stats.queues)
      wanted.queues.push_back({topic, one.queue});
    const auto combine = [=, this](const committed_offsets& offsets) {
      dead_letter_queues known;
      for (std::size_t i = 0; i < stats.queues.size(); ++i)
        known.queues.push_back({stats.queues[i].queue, stats.queues[i].bounds,
                                std::max(offsets.positions.at(i).offset, queue_offset{})});
      complete(group, std::move(known), then);
    };
    broker_.request(broker_.handle(), std::move(wanted)).then(combine, fail);
  };
  broker_.request(broker_.handle(), get_topic_stats{topic}).then(add_offsets, fail);
}

void dead_letter_registry::complete(const group_name& group, dead_letter_queues known,
                                    const on_loaded& then) {
  const auto topic = dead_letter_topic_of(group);
  const auto stored = std::make_shared<const settled_dead_letters>(stored_ranges(group));
  const auto result = std::make_shared<dead_letter_queues>(std::move(known));
  const auto finish = [=, this](const caf::error& why) {
    if (why) return then(why);
    if (stored_ranges(group) != *stored) return load(group, then); // another request came between
    if (const auto* settings = catalog_.find(group))
      for (auto& queue : result->queues)
        add_skipped_dead_letters(settings->observed.skipped, topic, queue);
    then(std::move(*result));
  };
  const auto count = result->queues.size();
  const countdown open{count, finish};
  for (std::size_t i = 0; i < count; ++i) {
    const auto take_before = [=](queue_offset end) {
      auto ranges = stored->ranges;
      for (auto& one : ranges)
        one.end = std::min(one.end, end);
      add_ranges(result->queues[i], ranges, {});
      open.finish();
    };
    const auto& queue = result->queues[i];
    const auto is_beyond = [&](const settled_range& one) {
      return one.queue == queue.queue && one.end > queue.bounds.max;
    };
    // Ranges beyond the end are stale, or newer than the bounds. A lost one would be resent again.
    if (std::ranges::any_of(stored->ranges, is_beyond)
        && broker_.stored_end({topic, queue.queue}) > queue.bounds.max)
      open.finish(make_error(errc::system_busy, "the dead letters of group " + group.value
                                                  + " are being changed; try again"));
    else if (stored->ranges.empty() || queue.bounds.max_timestamp <= stored->stored_until)
      take_before(queue.bounds.max);
    else
      broker_.request(broker_.handle(), search_offset{topic, queue.queue, stored->stored_until + 1})
        .then([=](const found_offset& later) { take_before(later.offset); },
              [=](const caf::error& why) { open(why); });
  }
}

caf::result<dead_letter_queues> dead_letter_registry::describe(const get_dead_letters& request) {
  auto promise = broker_.promise<dead_letter_queues>();
  const auto log_end = broker_.readable_log_end();
  load(request.group, [promise, log_end](caf::expected<dead_letter_queues> known) mutable {
    if (known)
      promise.deliver(dead_letter_queues{std::move(known->queues), log_end});
    else
      promise.deliver(std::move(known.error()));
  });
  return promise;
}

caf::result<dead_letters_settled> dead_letter_registry::settle(const settle_dead_letters& request) {
  if (request.ranges.size() > settled_ranges_max)
    return make_error(errc::invalid_parameter, "a request can name at most "
                                                 + std::to_string(settled_ranges_max)
                                                 + " ranges of dead letters");
  broker_.audit(change_text(request));
  auto promise = broker_.promise<dead_letters_settled>();
  load(request.group, [=, this](caf::expected<dead_letter_queues> known) mutable {
    if (known)
      store(request, std::move(*known), promise);
    else
      promise.deliver(std::move(known.error()));
  });
  return promise;
}

void dead_letter_registry::store(const settle_dead_letters& request, dead_letter_queues known,
                                 caf::typed_response_promise<dead_letters_settled> promise) {
  const auto& group = request.group;
  const auto* settings = catalog_.find(group);
  const auto outcome = settle_ranges(known.queues, request.ranges);
  auto refused = broker_.check_role(service::writing);
  if (!refused && settings == nullptr) refused = no_group(broker_.config(), group);
  if (!refused && !outcome.fits)
    refused = make_error(errc::invalid_parameter,
                         "the dead letters of group " + group.value + " would have more than "
                           + std::to_string(settled_ranges_max)
                           + " gaps; resend or discard the older ones first");
  if (refused) return static_cast<void>(promise.deliver(std::move(refused)));
  auto observed = settings->observed;
  auto& settled = observed.dead_letters;
  settled.ranges.clear();
  commit_offsets commit{group, {"dead-letters"}, {}};
  for (const auto& queue : known.queues) {
    settled.ranges.insert(settled.ranges.end(), queue.settled.begin(), queue.settled.end());
    settled.stored_until = std::max(settled.stored_until, queue.bounds.max_timestamp);
    commit.positions.push_back({{dead_letter_topic_of(group), queue.queue}, queue.passed});
  }
  const confirmation respond = deliver_if_confirmed(promise, dead_letters_settled{outcome.count});
  catalog_.store_observed(group, observed, [=, this](const caf::error& why) {
    if (why) return respond(why);
    broker_.request(broker_.handle(), commit)
      .then([=, this](const offsets_committed&) { broker_.confirm_definitions(respond); }, respond);
  });
}

} // namespace cafmq
