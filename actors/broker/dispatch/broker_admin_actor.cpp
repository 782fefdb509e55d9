#include "actors/broker/dispatch/broker_admin_actor.hpp"

#include <algorithm>
#include <caf/actor_system.hpp>
#include <memory>

#include "actors/broker/dispatch/broker_delays_actor.hpp"
#include "actors/broker/dispatch/broker_duty_actor.hpp"
#include "actors/broker/dispatch/broker_queues_actor.hpp"
#include "actors/broker/dispatch/broker_transactions_actor.hpp"
#include "actors/broker/shared/request_checks.hpp"
#include "actors/rules/store_findings.hpp"
#include "actors/support/countdown.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "config/planted_bug.hpp"
#include "config/version.hpp"
#include "messages/compaction.hpp"
#include "messages/topic_size_limit.hpp"

namespace cafmq::front_door {

namespace {

using traffic_list_handle = typed_handle<broker_traffic(get_traffic)>;

/// It must quit by itself, because CAF's registry keeps each actor that responds to another node.
traffic_list_handle::behavior_type
traffic_list_actor(traffic_list_handle::pointer self,
                   const std::shared_ptr<broker_counters>& counters) {
  make_safe(self);
  return {[=](const get_traffic&) {
    auto traffic = counters->topics.all();
    self->quit();
    return traffic;
  }};
}

/// Records that one key query may ask for at most.
constexpr std::int32_t key_query_count_limit = 1'024;

/// The index knows a key only together with its topic, so each topic needs a question.
struct key_search {
  query_messages query;
  topic_map topics;
  caf::typed_response_promise<found_messages> promise;
  topic_map::iterator unasked_end{};
  std::size_t open = 0; ///< questions
  std::int32_t count = 0;
  byte_block::bytes records{};

  void fail(caf::error why) {
    if (promise.pending()) promise.deliver(std::move(why));
  }
  void add(const found_messages& found) {
    count += found.count;
    if (count > query.count_max || (found.count > 0 && records.size() >= key_query_bytes_max))
      return fail(
        make_error(errc::invalid_parameter, "too many messages have this key; name a topic"));
    const auto more = found.records.span();
    records.insert(records.end(), more.begin(), more.end());
  }
};

/// Asks for a few topics at a time, so that sends and pulls do not wait behind thousands.
void search_on(pointer self, const std::shared_ptr<key_search>& search) {
  constexpr std::size_t at_once = 128;
  if (!search->promise.pending()) return;
  const auto first = search->topics.begin();
  if (search->unasked_end == first) {
    search->promise.deliver(found_messages{search->count, byte_block{std::move(search->records)}});
    return;
  }
  for (; search->open < at_once && search->unasked_end != first; ++search->open) {
    search->query.topic = (--search->unasked_end)->first;
    make_request(self, self->state.parts.cold_reader, caf::infinite, search->query)
      .then(
        [=](const found_messages& found) {
          search->add(found);
          if (--search->open == 0) search_on(self, search);
        },
        [=](caf::error& why) { search->fail(std::move(why)); });
  }
}

} // namespace

caf::result<topic_stats> stats_of(pointer self, const get_topic_stats& query) {
  auto& broker = self->state;
  const auto* topic = broker.topics->find_open(query.topic);
  if (auto missing = check_queue(broker.config, topic, query.topic, {0})) return missing;
  const auto count = std::min(std::max({topic->read_queues, topic->write_queues, query.queues_min}),
                              topic_queues_max);
  if (count == 0) return topic_stats{};
  auto gathered = std::make_shared<topic_stats>();
  auto promise = self->make_response_promise<topic_stats>();
  const countdown open{static_cast<std::size_t>(count) + (query.with_usage ? 1 : 0),
                       [=](const caf::error& why) mutable {
                         why ? promise.deliver(why) : promise.deliver(std::move(*gathered));
                       }};
  if (query.with_usage)
    make_request(self, broker.parts.cold_reader, caf::infinite, query)
      .then(
        [=, limit = size_limit_of(*topic)](const topic_stats& counted) {
          add_limit(gathered->usage = counted.usage, limit);
          open.finish();
        },
        open);
  for (std::int32_t id = 0; id < count; ++id)
    make_request(self, broker.parts.cold_reader, caf::infinite, get_queue_bounds{query.topic, {id}})
      .then(
        [=, name = query.topic, is_closed = id >= topic->write_queues](
          queue_bounds bounds) mutable { // answers come in order
          // A queue is removed when it is consumed, so what is not readable yet must count.
          if (const auto& end = self->state.parts.stored_end; end && is_closed)
            bounds.max = std::max(bounds.max, end({name, {id}}));
          if (planted(bug::skip_offset) && bounds.max.value > 0) bounds.max = bounds.max + 1;
          gathered->queues.push_back({{id}, bounds});
          open.finish();
        },
        open);
  return promise;
}

caf::result<found_messages> view(pointer self, const view_message& query) {
  return self->delegate(self->state.parts.cold_reader, query);
}

caf::result<found_messages> find_by_key(pointer self, const query_messages& query) {
  auto& broker = self->state;
  if (query.key.empty() || query.count_max < 1 || query.begin > query.end)
    return make_error(errc::invalid_parameter,
                      "a key query needs a key, a count and a non-empty time range");
  auto bounded = query;
  bounded.count_max = std::min(query.count_max, key_query_count_limit);
  if (query.topic.value.empty()) {
    auto promise = self->make_response_promise<found_messages>();
    const auto search =
      std::make_shared<key_search>(key_search{bounded, broker.topics->table().by_name(), promise});
    search->unasked_end = search->topics.end();
    search_on(self, search);
    return promise;
  }
  const auto* topic = broker.topics->find_open(query.topic);
  if (auto missing = check_queue(broker.config, topic, query.topic, {0})) return missing;
  bounded.wants_latest = query.count_max == 1 && is_compacted(*topic);
  return self->delegate(broker.parts.cold_reader, bounded);
}

caf::result<broker_traffic> list_traffic(pointer self, const get_traffic& request) {
  return self->delegate(self->system().spawn(traffic_list_actor, self->state.parts.counters),
                        request);
}

recent_traffic traffic_of(pointer self, const get_recent_traffic& query) {
  if (query.kind == get_recent_traffic::returned)
    return {self->state.groups->catalog().send_backs().counts(query.group, query.topic,
                                                              self->clock().now())};
  const auto topic = self->state.parts.counters->topics.find(query.topic);
  if (!topic) return {};
  const auto flow =
    query.kind == get_recent_traffic::stored ? topic->stored() : topic->delivered(query.group);
  const auto now = self->clock().now();
  return {flow.messages.counts(now), flow.bytes.counts(now)};
}

void count_messages(pointer self) {
  auto& broker = self->state;
  const auto& counters = *broker.parts.counters;
  broker.messages_in.count(counters.messages_in, self->clock().now());
  broker.messages_out.count(counters.messages_out, self->clock().now());
}

caf::result<broker_status> status(pointer self, const get_broker_status& query) {
  auto& broker = self->state;
  broker_status result;
  result.cluster = {broker.config.broker_cluster_name};
  result.broker = {broker.config.broker_name};
  result.broker_id = registered_id(broker);
  result.version = version();
  result.controllers = broker.config.controller_addr;
  result.epoch = epoch_of(broker);
  result.started_at = broker.started_at;
  count_messages(self);
  result.messages_in = broker.messages_in.counts(self->clock().now());
  result.messages_out = broker.messages_out.counts(self->clock().now());
  result.topics = static_cast<std::int32_t>(broker.topics->table().size());
  result.queues = living_queues(broker);
  result.groups = static_cast<std::int32_t>(broker.groups->catalog().all().size());
  result.work = broker.parts.counters->work();
  if (broker.parts.machine) result.machine = broker.parts.machine();
  auto promise = self->make_response_promise<broker_status>();
  auto complete = [=](const store_status& store) mutable {
    result.store = store;
    const auto& hides = self->state.parts.log.hides_messages;
    result.store.hides_messages = !self->state.config.drain_to.empty() && hides && hides();
    if (auto refused = self->state.registration->refusal(); !refused.empty()) {
      result.store.accepts_messages = false;
      result.store.refusal = std::move(refused);
    }
    ask_keeper(self, [=](replication_status replication) mutable {
      result.replication = std::move(replication);
      count_delayed(self, {true}, [=](const delayed_count& delayed) mutable {
        result.delayed = delayed.messages;
        result.scheduled = delayed.scheduled;
        result.scheduled_retries = delayed.retries;
        count_transactions(self, [=](std::int64_t open) mutable {
          result.transactions = open;
          promise.deliver(std::move(result));
        });
      });
    });
  };
  if (query.asks_log)
    make_request(self, broker.parts.commit_log, caf::infinite, get_store_status{})
      .then(complete, [=](caf::error& failure) mutable { promise.deliver(std::move(failure)); });
  else
    complete(broker.parts.counters->log.last().store);
  return promise;
}

caf::result<store_findings> list_findings(pointer self) {
  auto promise = self->make_response_promise<store_findings>();
  make_request(self, broker_handle{self}, caf::infinite, get_broker_status{})
    .then(
      [=](const broker_status& own) mutable {
        store_findings all{findings_of(own.store)};
        if (const auto& notice = own.store.integrity.notice; !notice.empty())
          all.findings.push_back({store_finding::type::repaired, notice});
        promise.deliver(std::move(all));
      },
      [=](const caf::error& why) mutable { promise.deliver(why); });
  return promise;
}

} // namespace cafmq::front_door
