#include "support/broker_stage.hpp"

#include <caf/typed_event_based_actor.hpp>

#include "actors/broker/lag/lag_monitor_actor.hpp"
#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/producer_group/producer_group_actor.hpp"
#include "actors/broker/protocol/metadata_messages.hpp"
#include "actors/broker/reading/group_reader_actor.hpp"
#include "actors/name_server/name_server_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/admin/message_queries.hpp"
#include "messages/admin/offset_reset.hpp"
#include "messages/admin/topic_configs.hpp"
#include "messages/controlling.hpp"
#include "messages/local_join.hpp"
#include "support/refusals.hpp"

namespace cafmq::test {

namespace {

using behind = std::shared_ptr<broker_stage::behind>;

caf::behavior log_stand_in(caf::event_based_actor* self, behind seen) {
  make_safe(self);
  return {
    [=](const local_send& batch) -> caf::result<send_receipt> {
      send_receipt receipt;
      receipt.first_offset = {static_cast<std::int64_t>(seen->stored.size())};
      seen->stored.push_back(batch);
      seen->stored.back().charge.reset();
      return receipt;
    },
    [=](const local_oneway& oneway) {
      seen->oneway.push_back(oneway.batch);
      seen->oneway.back().charge.reset();
    },
    [](const watch_queue&) {},
    [](const get_store_status&) -> caf::result<store_status> {
      store_status status;
      status.log_max = {4'711};
      return status;
    },
    [](const sync_log&) { return log_synced{}; },
    [=](const remove_queues& request) -> caf::result<queues_removed> {
      if (seen->removal_failure) return seen->removal_failure;
      seen->removed.insert(request.topic);
      return queues_removed{};
    },
    refuse<log_extent, lead_log>(),
    refuse<log_extent, begin_copy>(),
    refuse<copy_appended, append_copy>(),
    ignore<copies_advanced>(),
    ignore<watch_log>(),
    refuse<log_extent, get_log_extent>(),
    refuse<log_healed, heal_log>(),
    [](confirm_log) { return send_receipt{}; },
  };
}

caf::behavior queue_stand_in(caf::event_based_actor* self, behind seen) {
  make_safe(self);
  return {
    [=](const local_pull& pull) -> caf::result<pulled_messages> {
      seen->pulls.push_back(pull);
      if (pull.from.value > 8)
        return pulled_messages{pull_status::offset_illegal, {8}, {3}, {8}, 0, {}};
      return pulled_messages{};
    },
    [](const get_queue_bounds&) -> caf::result<queue_bounds> {
      return queue_bounds{{3}, {8}, 0, 0};
    },
    [](const search_offset&) -> caf::result<found_offset> { return found_offset{{5}}; },
    [](const queue_advanced&) {},
  };
}

caf::behavior group_stand_in(caf::event_based_actor* self, group_name group,
                             local_broker_handle host, metadata_store_handle metadata,
                             behind seen) {
  make_safe(self);
  auto summary = [=] {
    group_summary result;
    result.group = group;
    result.members = static_cast<std::int32_t>(seen->joins.size());
    return result;
  };
  self->send(host, watch_topics{seen->group_topics});
  self->set_exit_handler([=](caf::exit_msg& message) {
    if (!seen->last_commits.empty()) self->send(metadata, save_offsets{group, seen->last_commits});
    self->quit(std::move(message.reason));
  });
  return {
    [=](const local_join& request) -> caf::result<group_joined> {
      seen->joins.push_back(request.client.value);
      return group_joined{};
    },
    [](const leave_consumer_group&) -> caf::result<group_left> { return group_left{}; },
    [=](const release_queues& notice) { seen->releases.push_back(notice); },
    [=](const commit_offsets& request) -> caf::result<offsets_committed> {
      self->send(metadata, save_offsets{request.group, request.positions});
      return offsets_committed{};
    },
    [=](const fetch_offsets&) -> caf::result<committed_offsets> {
      return committed_offsets{seen->loaded.at(group)};
    },
    [](const lock_queues&) -> caf::result<locked_queues> { return locked_queues{}; },
    [](const unlock_queues&) {},
    [=](const topic_queues_changed& news) { seen->told.push_back(news); },
    [=](const forget_topic& letter) {
      seen->forgotten.push_back(letter.topic);
      self->send(metadata, forget_offsets{letter.topic, group});
    },
    [=](const merge_progress& theirs) { seen->merged.push_back(theirs); },
    refuse<offsets_committed, reset_offsets>(),
    [=](const describe_group&) -> caf::result<group_description> {
      return group_description{summary(), {}, {}};
    },
    [=](const get_group_summary&) -> caf::result<group_summary> { return summary(); },
    [=](const publish_group&) {
      return group_publication{
        std::make_shared<const published_group>(published_group{{summary(), {}, {}}})};
    },
    refuse<popped_messages, local_pop>(),
    refuse<popped_settled, local_settlement>(),
  };
}

connector_handle::behavior_type
connector_stand_in(connector_handle::pointer self,
                   std::map<std::string, name_server_handle>* name_servers) {
  make_safe(self);
  return {
    [=](const connect_name_server& request) -> caf::result<name_server_link> {
      auto found = name_servers->find(request.address);
      if (found == name_servers->end())
        return make_error(errc::broker_not_exist, "nobody answers at " + request.address);
      return name_server_link{found->second};
    },
    [](const connect_broker&) -> caf::result<broker_link> {
      return make_error(errc::broker_not_exist);
    },
    [](const connect_controller&) -> caf::result<controller_link> {
      return make_error(errc::broker_not_exist);
    },
  };
}

/// Has one message, at position 0, and in each queue as many as its number says; a key query finds
/// as many as it may.
caf::behavior reader_stand_in() {
  return {
    [](const local_pull&) { return pulled_messages{}; },
    [](const get_queue_bounds& query) {
      return queue_bounds{{0}, {query.queue.value}, 0, 0};
    },
    [](const search_offset&) { return found_offset{}; },
    [](const view_message& query) -> caf::result<found_messages> {
      if (query.position.value == 0) return found_messages{1, {}};
      return make_error(errc::message_not_found, "no message there");
    },
    [](const query_messages& query) {
      return found_messages{query.count_max, {}};
    },
    [](const get_store_times& query) {
      return store_times{std::vector<wall_time_ms>(query.messages.size())};
    },
    refuse<followed_log, follow_log>(),
    refuse<log_piece, copy_log>(),
    refuse<log_piece, get_records>(),
  };
}

duty_keeper_handle::behavior_type keeper_stand_in(duty_keeper_handle::pointer self, behind seen) {
  make_safe(self);
  return {
    [](const end_acting&) -> caf::result<acting_ended> {
      return acting_ended{true, {}};
    },
    [](const return_groups&) -> caf::result<groups_returned> { return groups_returned{}; },
    [=](const master_told& told) { seen->masters.push_back(told.address); },
    ignore<follow_news>(),
    ignore<copies_changed>(),
    ignore<hand_over>(),
    [](const get_replication_status&) -> caf::result<replication_status> {
      replication_status status;
      status.behind_bytes = 17;
      return status;
    },
  };
}

caf::behavior deliverer_stand_in(caf::event_based_actor* self, const behind& seen) {
  ++seen->deliverers;
  self->attach_functor([seen] { --seen->deliverers; });
  return {[](const level_used&) {}, [](get_delayed_count) { return delayed_count{3}; }};
}

} // namespace

broker_stage::broker_stage(broker_config settings, std::optional<std::uint64_t> seed)
    : system(seed), config(std::move(settings)) {
  if (config.namesrv_addr.empty()) config.namesrv_addr = {"ns1:9876"};
  connector_ = system.spawn(connector_stand_in, &name_servers);
}

void broker_stage::start_name_server(const std::string& address) {
  name_servers[address] = spawn_name_server(system.system(), {});
  system.settle();
}

void broker_stage::start_broker() {
  auto port = memory_files::port(disk);
  auto loaded = load_metadata(port);
  auto& tables = loaded->tables;
  const auto is_new = loaded->identity.id.empty();
  if (is_new) loaded->identity = {"store of " + config.broker_name, 1};
  commit_log = spawn_partial<commit_log_handle>(system.system(), log_stand_in, seen);
  metadata = spawn_metadata_store(system.system(), placement::shared_thread,
                                  {.tables = tables,
                                   .files = port,
                                   .clock = system.clock(),
                                   .identity = loaded->identity,
                                   .is_new_identity = is_new});
  gauge = std::make_shared<byte_gauge>(config.store.send_bytes_in_flight_max);
  broker_parts parts;
  parts.commit_log = commit_log;
  parts.metadata_store = metadata;
  parts.cold_reader = spawn_partial<cold_reader_handle>(system.system(), reader_stand_in);
  parts.connector = connector_;
  parts.gauge = gauge;
  parts.clock = system.clock();
  parts.address = config.broker_name + ":10911";
  parts.identity = loaded->identity;
  parts.topics_version = tables.topics_version();
  parts.topics = tables.topics();
  parts.groups = tables.groups();
  parts.make_queue = [known = seen](caf::actor_system& where, const local_queue&,
                                    wall_time_ms topic_created) {
    known->lives.push_back(topic_created);
    known->queues.push_back(spawn_partial<message_queue_handle>(where, queue_stand_in, known));
    return known->queues.back();
  };
  parts.make_consumer_group = [store = metadata, known = seen](caf::actor_system& where,
                                                               group_progress stored,
                                                               local_broker_handle front_door) {
    known->loaded[stored.group] = std::move(stored.offsets);
    known->groups.push_back(spawn_partial<consumer_group_handle>(
      where, group_stand_in, stored.group, front_door, store, known));
    return known->groups.back();
  };
  parts.make_group_reader = spawn_group_reader;
  parts.make_lag_monitor = [](caf::actor_system& in, const local_broker_handle& front_door) {
    return spawn_lag_monitor(in, {front_door, {}, {}, [] { return wall_time_ms{0}; }});
  };
  parts.make_producer_group = [settings = config](caf::actor_system& where,
                                                  const group_name& group) {
    return spawn_producer_group(where, producer_group_settings_of(settings), group);
  };
  parts.stored_queues = [known = seen] { return known->stored_queues; };
  parts.last_stored = [known = seen](const local_queue&) { return known->last_stored; };
  parts.make_delays = {
    [known = seen](caf::actor_system& where, const local_broker_handle&, delivery_mode) {
      return where.spawn(deliverer_stand_in, known);
    }};
  if (has_keeper)
    parts.make_duty_keeper = [this](caf::actor_system& where, const local_broker_handle& of) {
      host = of;
      return where.spawn(keeper_stand_in, seen);
    };
  broker = spawn_broker(system.system(), config, std::move(parts));
  system.settle();
}

void broker_stage::restart_broker(caf::exit_reason how) {
  system.kill(broker, how);
  system.kill(metadata, how);
  system.kill(commit_log, how);
  start_broker();
}

send_batch broker_stage::batch(std::string topic, std::int32_t queue, std::size_t bytes) const {
  send_batch result;
  result.topic = {std::move(topic)};
  result.queue = {queue};
  result.drafts = byte_block{byte_block::bytes(bytes)};
  return result;
}

topic_config broker_stage::topic(std::string name, std::int32_t read, std::int32_t write) const {
  topic_config result;
  result.topic = {std::move(name)};
  result.read_queues = read;
  result.write_queues = write;
  return result;
}

caf::expected<topic_config> broker_stage::show(const std::string& name) {
  auto found = system.ask<topic_configs>(broker, get_topic_configs{{name}});
  if (!found) return found.error();
  return found->topics.at(0);
}

} // namespace cafmq::test
