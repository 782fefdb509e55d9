#include "support/virtual_cluster.hpp"

#include <caf/message_view.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/type_erased_tuple.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <doctest/doctest.h>

#include "actors/support/safe_actor.hpp"
#include "messages/admin/topic_changes.hpp"
#include "messages/batch_messages.hpp"
#include "messages/codec/properties.hpp"
#include "messages/codec/record.hpp"
#include "messages/groups.hpp"
#include "messages/names.hpp"

namespace cafmq::test {

/// A listener's reminder to itself: the work on a batch ends.
struct work_done {
  std::int64_t number;
};

} // namespace cafmq::test

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(cafmq::test::work_done)

namespace cafmq::test {

namespace {

constexpr auto name_server = "name-server";

using listener_inbox = extended_handle<listener_handle, void(work_done)>;

struct listener_state {
  struct job {
    consume_batch batch;
    caf::typed_response_promise<consume_result> promise;
    std::size_t span; // of the script
  };
  std::vector<caf::typed_response_promise<consume_result>> kept;
  std::map<std::int64_t, job> at_work;
  std::int64_t jobs = 0;

  std::shared_ptr<listener_script> script;
  std::vector<heard>* log = nullptr;
  std::string name;
};

using listener_pointer = listener_inbox::stateful_pointer<listener_state>;

/// What the listener makes of a batch at the end of its work.
consume_result consume(listener_pointer self, const consume_batch& batch) {
  auto& state = self->state;
  consume_result result{batch.delivery, {}, no_offset, {}};
  auto whole = for_each_message(batch, [&](const received_message& message) {
    heard one{state.name,
              batch.queue,
              message.queue_offset(),
              std::string{message.body()},
              std::string{message.tags()},
              message.reconsume_times(),
              self->clock().now()};
    if (state.script->consume && !state.script->consume(one))
      result.failed.push_back({message.queue_offset()});
    else
      state.log->push_back(std::move(one));
    return !batch.in_order || result.failed.empty();
  });
  CHECK(whole);
  return result;
}

caf::result<consume_result> begin_work(listener_pointer self, const consume_batch& batch) {
  auto& state = self->state;
  work_span span{state.name, batch.queue, {}, self->clock().now()};
  const auto whole = for_each_message(batch, [&](const received_message& message) {
    span.offsets.push_back(message.queue_offset());
    return true;
  });
  CHECK(whole);
  const auto takes = state.script->takes * static_cast<int>(span.offsets.size());
  state.script->work.push_back(std::move(span));
  const auto number = ++state.jobs;
  auto promise = self->make_response_promise<consume_result>();
  state.at_work.emplace(number, listener_state::job{batch, promise, state.script->work.size() - 1});
  self->delayed_send(self, takes, work_done{number});
  return promise;
}

void end_work(listener_pointer self, std::int64_t number) {
  auto job = self->state.at_work.extract(number);
  self->state.script->work[job.mapped().span].end = self->clock().now();
  job.mapped().promise.deliver(consume(self, job.mapped().batch));
}

listener_inbox::behavior_type listener(listener_pointer self,
                                       std::shared_ptr<listener_script> script,
                                       std::vector<heard>* log, const std::string& name) {
  make_safe(self);
  self->state.script = std::move(script);
  self->state.log = log;
  self->state.name = name;
  return {
    [=](const consume_batch& batch) -> caf::result<consume_result> {
      auto& state = self->state;
      if (state.script->hangs) {
        state.kept.push_back(self->make_response_promise<consume_result>());
        return state.kept.back();
      }
      if (state.script->takes.count() > 0) return begin_work(self, batch);
      return consume(self, batch);
    },
    [=](work_done what) { end_work(self, what.number); },
  };
}

} // namespace

virtual_cluster::virtual_cluster(std::optional<std::uint64_t> seed) : cluster_(seed) {
  defaults.store = simulation::small_store();
  defaults.store.flush_disk = flush_disk_type::async_flush; // so that a power cut takes something
  cluster_.network.usual.latency = {};
  cluster_.network.loses = [this](auto from, auto, const caf::message& what) {
    return without_locks_.contains(from) && what.match_elements<lock_queues>();
  };
  cluster_.add_name_server(name_server);
  cluster_.start(name_server);
}

virtual_cluster::~virtual_cluster() = default;

void virtual_cluster::start_broker(const std::string& name) {
  disk(name); // is made now, if there is none
  cluster_.configure_broker(name, defaults);
  const auto problem = cluster_.start(name);
  REQUIRE_MESSAGE(!problem, sentence(problem));
}

void virtual_cluster::stop_broker(const std::string& name) { cluster_.stop(name); }
void virtual_cluster::kill_broker(const std::string& name) { cluster_.kill(name); }

void virtual_cluster::power_cut(const std::string& name) {
  cluster_.power_cut({name}, simulation::simulated_network::farewell::closed);
}

faulty_directory& virtual_cluster::disk(const std::string& name) {
  if (brokers_.insert(name).second) cluster_.add_broker(name, defaults);
  return cluster_.disk(name);
}

local_broker_handle virtual_cluster::broker(const std::string& name) const {
  return cluster_.broker(name);
}

void virtual_cluster::create_topic(const std::string& topic, std::int32_t queues) {
  alter_topic(topic, queues, queues);
}

void virtual_cluster::alter_topic(const std::string& topic, std::int32_t read, std::int32_t write) {
  topic_config config;
  config.topic = {topic};
  config.read_queues = read;
  config.write_queues = write;
  for (const auto& name : brokers_)
    if (cluster_.runs(name))
      REQUIRE(system.ask<topic_changed>(broker(name), update_topic{config, false}));
}

void virtual_cluster::remove_topic(const std::string& topic) {
  for (const auto& name : brokers_)
    if (cluster_.runs(name))
      REQUIRE(system.ask<topic_deleted>(broker(name), delete_topic{{topic}}));
}

std::int64_t virtual_cluster::send(const std::string& topic, std::int32_t queue,
                                   const std::string& body, const std::string& tag,
                                   const std::string& broker) {
  std::map<std::string_view, std::string> properties;
  if (!tag.empty()) properties.emplace(property::tags, tag);
  const auto receipt = try_send(properties, topic, queue, body, broker);
  REQUIRE_MESSAGE(receipt, sentence(receipt ? caf::error{} : receipt.error()));
  return receipt->first_offset.value;
}

void virtual_cluster::send_delayed(const std::string& topic, std::int32_t queue,
                                   const std::string& body, const std::string& delay,
                                   std::string_view by) {
  const auto sent =
    try_send({{by, delay}, {property::unique_key, body}}, topic, queue, body, "broker-a");
  REQUIRE_MESSAGE(sent, sentence(sent ? caf::error{} : sent.error()));
}

queue_offset virtual_cluster::send_half(const std::string& topic, std::int32_t queue,
                                        const std::string& body) {
  const auto sent = try_send({{property::unique_key, body}}, topic, queue, body, "broker-a", true);
  REQUIRE_MESSAGE(sent, sentence(sent ? caf::error{} : sent.error()));
  return sent->first_offset;
}

errc virtual_cluster::refusal_of(const std::string& topic, const std::string& body,
                                 const std::string& delay, std::string_view by) {
  const auto sent = try_send({{by, delay}}, topic, 0, body, "broker-a");
  return sent ? errc::none : code_of(sent.error());
}

caf::expected<send_receipt>
virtual_cluster::try_send(const std::map<std::string_view, std::string>& values,
                          const std::string& topic, std::int32_t queue, const std::string& body,
                          const std::string& broker, bool half) {
  std::string properties;
  for (const auto& [name, value] : values)
    append_property(properties, name, value);
  draft d;
  d.topic = topic;
  d.body = body;
  d.properties = properties;
  d.born_timestamp = system.wall_now();
  std::vector<std::uint8_t> drafts;
  encode_draft(drafts, d);
  send_batch batch;
  batch.producer_group = {"producers"};
  batch.topic = {topic};
  batch.queue = {queue};
  batch.drafts = byte_block{std::move(drafts)};
  batch.half = half;
  return system.ask<send_receipt>(this->broker(broker), batch);
}

void virtual_cluster::send_many(const std::string& topic, int count, std::int32_t queues) {
  for (int i = 0; i < count; ++i)
    send(topic, i % queues, std::to_string(i));
}

virtual_cluster::client_process& virtual_cluster::process(const std::string& name) {
  if (!cluster_.has(name)) cluster_.add_client(name);
  if (!cluster_.runs(name)) {
    processes_[name] = {};
    cluster_.start(name);
  }
  return processes_.at(name);
}

consumer_handle virtual_cluster::consume(const std::string& name, consumer_config config,
                                         std::vector<subscription> subscriptions,
                                         std::shared_ptr<listener_script> script,
                                         local_offset_handle offsets) {
  auto& home = process(name);
  if (!script) script = std::make_shared<listener_script>();
  auto number = home.members++;
  auto spawned = cluster_.inside(name, [&] {
    listener_handle ear = system.spawn(listener, script, &log, name);
    home.listeners.push_back(caf::actor_cast<caf::actor>(ear));
    return spawn_consumer(
      system.system(),
      {.config = std::move(config),
       .client = cluster_.client(name),
       .id = {number == 0 ? name.substr(0, name.find('/')) : name + "#" + std::to_string(number)},
       .subscriptions = std::move(subscriptions),
       .listener = ear,
       .listen = {},
       .recall = {},
       .listener_threads = 20,
       .local_offsets = std::move(offsets),
       .clock = system.clock()});
  });
  REQUIRE(spawned);
  system.settle();
  return *spawned;
}

void virtual_cluster::close(const consumer_handle& consumer) {
  auto closed = system.request<consumer_closed>(consumer, close_consumer{});
  system.advance(std::chrono::seconds{10});
  CHECK(closed.succeeded());
}

void virtual_cluster::kill_process(const std::string& name) { cluster_.kill(name); }

void virtual_cluster::kill_listener(const std::string& name) {
  system.kill(processes_.at(name).listeners.front());
}

void virtual_cluster::silence(const std::string& name, bool silent) {
  for (const auto& broker : brokers_)
    cluster_.change_link(name, broker, [&](auto& link) { link.forgets = silent; });
}

void virtual_cluster::lose_locks(const std::string& name, bool lost) {
  if (lost)
    without_locks_.insert(cluster_.process(name));
  else
    without_locks_.erase(cluster_.process(name));
}

group_description virtual_cluster::describe(const std::string& group, const std::string& broker) {
  auto described = system.ask<group_description>(this->broker(broker), describe_group{{group}});
  REQUIRE_MESSAGE(described, sentence(described ? caf::error{} : described.error()));
  return *described;
}

std::map<std::int32_t, std::string> virtual_cluster::owners(const std::string& group,
                                                            const std::string& broker) {
  std::map<std::int32_t, std::string> result;
  for (const auto& queue : describe(group, broker).queues)
    result[queue.queue.id.value] = queue.owner.value;
  return result;
}

std::map<std::int32_t, std::int64_t> virtual_cluster::committed(const std::string& group,
                                                                const std::string& broker) {
  std::map<std::int32_t, std::int64_t> result;
  for (const auto& queue : describe(group, broker).queues)
    if (!is_retry_topic(queue.queue.topic)) result[queue.queue.id.value] = queue.committed.value;
  return result;
}

std::multiset<std::string> virtual_cluster::bodies(const std::string& process) const {
  std::multiset<std::string> result;
  for (const auto& one : log)
    if (process.empty() || one.consumer == process) result.insert(one.body);
  return result;
}

} // namespace cafmq::test
