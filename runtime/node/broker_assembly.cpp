#include "runtime/node/broker_assembly.hpp"

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <utility>

#include "actors/broker/clock_check/clock_check_actor.hpp"
#include "actors/broker/cluster_sync/cluster_sync_actor.hpp"
#include "actors/broker/consumer_group/consumer_group_actor.hpp"
#include "actors/broker/deferred/delay/delay_actor.hpp"
#include "actors/broker/deferred/delay/timer_actor.hpp"
#include "actors/broker/deferred/transaction/transaction_actor.hpp"
#include "actors/broker/dispatch/broker_actor.hpp"
#include "actors/broker/drain/drain_actor.hpp"
#include "actors/broker/lag/lag_monitor_actor.hpp"
#include "actors/broker/light/light_queues_actor.hpp"
#include "actors/broker/message_queue/message_queue_actor.hpp"
#include "actors/broker/metadata_store/metadata_store_actor.hpp"
#include "actors/broker/producer_group/producer_group_actor.hpp"
#include "actors/broker/protocol/retention_messages.hpp"
#include "actors/broker/reading/group_reader_actor.hpp"
#include "actors/broker/replication/controlled_keeper_actor.hpp"
#include "actors/broker/replication/learner_source_actor.hpp"
#include "actors/broker/replication/log_healer_actor.hpp"
#include "actors/broker/replication/log_source_actor.hpp"
#include "actors/broker/replication/site_coordinator_actor.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/store/cold_reader_actor.hpp"
#include "actors/broker/store/commit_log_actor.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/sealed/retention_policy.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/rules/group_start.hpp"
#include "actors/rules/light_rules.hpp"
#include "actors/support/log.hpp"
#include "config/tier_options.hpp"
#include "messages/transactions.hpp"
#include "runtime/node/group_cuts.hpp"
#include "runtime/node/store_opening.hpp"

namespace cafmq {

namespace {

/// Without room in `responses`, a pull that would find messages waits at the cold reader.
auto resident_reads(const std::shared_ptr<const store_view>& view,
                    const read_budget& responses = {}) {
  return [=](const local_pull& pull) -> std::optional<pulled_messages> {
    if (responses.is_exhausted() && pull.from.value >= 0
        && pull.from < view->shown_max({pull.topic, pull.queue}))
      return std::nullopt;
    try {
      auto found = view->read_resident(pull);
      if (found) found->records.charge = responses.charge(found->records.size());
      return found;
    } catch (const std::bad_alloc&) {
      return std::nullopt; // the cold reader tries again, or refuses it
    }
  };
}

/// One for each I/O thread. They have their own threads, so that no socket waits for the disk.
std::vector<caf::actor> cold_workers(caf::actor_system& system, const broker_ports& ports,
                                     std::vector<caf::actor_addr>& owned) {
  std::vector<caf::actor> result;
  while (ports.where == placement::own_thread && result.size() < ports.readers.size())
    owned.push_back(result.emplace_back(spawn_cold_worker(system)).address());
  return result;
}

auto queue_maker(const broker_config& config, const std::shared_ptr<const store_view>& view,
                 const broker_parts& of, caf::execution_unit* home,
                 const std::shared_ptr<const pull_readers>& readers, const read_budget& responses) {
  return [=, log = of.commit_log, cold = of.cold_reader, counters = of.counters](
           caf::actor_system& in, const local_queue& queue, wall_time_ms topic_created) {
    if (config.store.enable_lmq && queue == all_light_queues())
      return spawn_light_queues(in, {view, log, cold, config.pull_requests_waiting_max, home});
    return spawn_message_queue(in, static_cast<std::size_t>(config.pull_requests_waiting_max),
                               {queue, resident_reads(view, responses), log, cold, counters, home,
                                topic_created, readers,
                                [view, queue] { return view->shown_max(queue); }});
  };
}

bool compares_with_peers(const broker_config& config) {
  return config.cluster_sync_interval.count() > 0 && !config.namesrv_addr.empty();
}

/// It does not ask the tier, so a group that is older than the commit log reads all of that.
auto start_finder(const group_name& group, const std::shared_ptr<const store_view>& view,
                  const std::shared_ptr<broker_counters>& counters) {
  return [=](const local_queue& queue, consume_from from) -> std::optional<queue_offset> {
    const auto time = counters->group_starts.read(
      group, [&](const group_start& start) { return start_time(start, queue.topic, from); });
    if (!time) return std::nullopt;
    const auto first_local = view->search(queue, earliest_local_time, time_boundary::lower);
    const auto found = view->search(queue, *time, time_boundary::lower);
    if (found > first_local) return found;
    return *time < counters->log.last().oldest_stored ? view->offsets(queue).min : first_local;
  };
}

/// A slave can act for its master without having followed it since its start. Its store does not
/// know then that it is a copy.
log_past past_for_groups(log_past past, const broker_config& config,
                         std::shared_ptr<const broker_counters> counters) {
  if (config.broker_id != 0 && config.controller_addr.empty())
    past.is_copy = [is_copy = past.is_copy, counters = std::move(counters)] {
      return is_copy() || !counters->is_master;
    };
  return past;
}

/// Remembers in `owned` whom it has started.
auto group_maker(const broker_config& config, const std::shared_ptr<const store_view>& view,
                 const log_past& of_store, const broker_parts& of, const read_budgets& reads,
                 const std::shared_ptr<shared_cuts>& cuts,
                 const std::shared_ptr<std::vector<caf::actor_addr>>& owned) {
  const auto past = past_for_groups(of_store, config, of.counters);
  return [=, metadata = of.metadata_store, clock = of.clock, counters = of.counters](
           caf::actor_system& in, group_progress stored, const local_broker_handle& host_of) {
    const auto given = [counters, group = stored.group](const local_queue& queue) {
      const auto meter = counters->topics.find(queue.topic);
      return meter ? meter->given(group, queue.id) : queue_offset{};
    };
    const auto first_read = [counters, group = stored.group](const local_queue& queue) {
      const auto meter = counters->topics.find(queue.topic);
      return meter ? meter->first_read(group, queue.id) : std::nullopt;
    };
    const auto note_jumps = [host_of, group = stored.group](std::vector<offset_jump> jumps) {
      caf::anon_send(host_of, group_jumped{group, std::move(jumps)});
    };
    auto group_actor = spawn_consumer_group(
      in, consumer_group_settings_of(config),
      {stored.group,
       std::move(stored.offsets),
       metadata,
       host_of,
       [view](const local_queue& queue) { return view->offsets(queue); },
       clock,
       past,
       std::move(stored.owners),
       std::move(stored.resets),
       std::move(stored.popped),
       given,
       [view](const local_queue& queue) { return view->retention(queue); },
       [counters](const topic_name& topic) { return counters->read_queues.of(topic); },
       cuts_of(stored.group, *cuts, view, metadata, clock),
       reads,
       [view](const local_queue& queue) {
         return view->search(queue, earliest_local_time, time_boundary::lower);
       },
       first_read,
       note_jumps,
       {counters, &counters->finished},
       start_finder(stored.group, view, counters),
       counters->skipped});
    owned->push_back(group_actor.address());
    return group_actor;
  };
}

auto lag_monitor_maker(const std::shared_ptr<const store_view>& view, const broker_parts& of,
                       const std::shared_ptr<std::vector<caf::actor_addr>>& owned) {
  const lag_sources sources{
    [view](const local_queue& queue) { return view->offsets(queue); },
    [counters = of.counters](const topic_name& topic) { return counters->read_queues.of(topic); }};
  return [=, cold = of.cold_reader, clock = of.clock](caf::actor_system& in,
                                                      const local_broker_handle& broker) {
    auto made = spawn_lag_monitor(in, {broker, cold, sources, clock});
    owned->push_back(made.address());
    return made;
  };
}

/// What the log takes at once, whatever the size of its files.
std::size_t due_bytes_max(const store_config& store) {
  return static_cast<std::size_t>(
    std::min<std::int64_t>(256 * 1024, store.mapped_file_size_commit_log / 4));
}

auto delay_maker(const broker_config& config, const std::shared_ptr<const store_view>& view,
                 const broker_parts& of,
                 const std::shared_ptr<std::vector<caf::actor_addr>>& owned) {
  return [=, metadata = of.metadata_store, skipped = of.counters->skipped,
          clock = of.counters->skipped.delivery_clock(of.clock),
          levels = delay_levels::parse(config.store.message_delay_level).value_or(delay_levels{}),
          bytes_max = due_bytes_max(config.store)](
           caf::actor_system& in, const local_broker_handle& broker, delivery_mode mode) {
    const auto records = [view](std::int32_t level) {
      const local_queue queue{{std::string{schedule_topic}}, {level}};
      return scheduled_counter::source{
        view->shown_max(queue), view->deletions(), nullptr,
        [=](auto offsets, const auto& visit) { return view->read_records(queue, offsets, visit); }};
    };
    auto made = spawn_delay(
      in, {broker, metadata, clock, levels, [view] { return view->deletions(); },
           [view](std::int32_t level) {
             return view->max({{std::string{schedule_topic}}, {level}});
           },
           bytes_max, mode == delivery_mode::moving, [view] { return view->extent().begin; },
           mode != delivery_mode::local, records, skipped});
    owned->push_back(made.address());
    return made;
  };
}

auto timer_maker(const broker_config& config, const std::shared_ptr<const store_view>& view,
                 const broker_parts& of,
                 const std::shared_ptr<std::vector<caf::actor_addr>>& owned) {
  return [=, clock = of.counters->skipped.delivery_clock(of.clock), counters = of.counters,
          bytes_max = due_bytes_max(config.store)](
           caf::actor_system& in, const local_broker_handle& broker, delivery_mode mode) {
    const local_queue waiting{{std::string{timer_topic}}, {0}};
    const local_queue marks{{std::string{timer_marks_topic}}, {0}};
    auto made = spawn_timer(
      in,
      {broker, clock, [view] { return view->deletions(); },
       [=](queue_offset from, const auto& visit) { return view->codes(waiting, from, visit); },
       [=] { return view->max(waiting); }, [=] { return view->max(marks); }, view->max(waiting),
       view->newest_time(), bytes_max, [=](wall_time_ms due) { counters->next_timer = due; },
       [=](log_position position) { return view->end_before(waiting, position); },
       mode == delivery_mode::moving,
       [=](auto offsets, const auto& visit) { return view->read_records(waiting, offsets, visit); },
       [=] { return view->shown_max(waiting); }});
    owned->push_back(made.address());
    return made;
  };
}

auto transactions_maker(const broker_config& config, const std::shared_ptr<const store_view>& view,
                        const broker_parts& of, caf::execution_unit* home,
                        const std::shared_ptr<std::vector<caf::actor_addr>>& owned) {
  return [=, metadata = of.metadata_store, clock = of.counters->skipped.delivery_clock(of.clock),
          cold = of.cold_reader, counters = of.counters,
          live = of.live](caf::actor_system& in, const local_broker_handle& broker) {
    const auto end = [view](std::string_view topic) {
      return view->max({{std::string{topic}}, {0}});
    };
    auto made = spawn_transactions(
      in, config,
      {broker, metadata, cold, clock, resident_reads(view), end,
       [view] { return view->deletions(); }, end(half_topic), due_bytes_max(config.store), home,
       [counters](const topic_name& topic) { counters->topics.of(topic)->count_rollback(); },
       [view](log_position position) {
         return view->end_before({{std::string{half_topic}}, {0}}, position);
       },
       live, [counters](bool any) { counters->has_inherited_transactions = any; },
       counters->skipped});
    owned->push_back(made.address());
    return made;
  };
}

std::function<duty_keeper_handle(caf::actor_system&, const local_broker_handle&)>
duty_keeper_maker(const broker_config& config, site_coordinator_parts parts) {
  const auto spawn = config.controller_addr.empty() ? spawn_duty_keeper : spawn_controlled_keeper;
  return [=](caf::actor_system& system, const local_broker_handle& front_door) {
    auto complete = parts;
    complete.duty.host = front_door;
    return config.async_learner || config.has_other_site()
             ? spawn_site_coordinator(system, config, std::move(complete))
             : spawn(system, config, std::move(complete.duty));
  };
}

auto drain_maker(drain_sources sources) {
  return [sources = std::move(sources)](caf::actor_system& system, const broker_config& config,
                                        local_broker_handle host, connector_handle connector,
                                        drain_scope scope) {
    return spawn_drain(system, config, std::move(host), std::move(connector), scope, sources);
  };
}

/// The store may be new because its disk was lost.
store_identity new_identity(const broker_ports& ports) {
  return {.id = ports.new_store_id,
          .machine_run = ports.machine_run,
          .lacks_messages = true,
          .is_replaced = true};
}

void add_surroundings(const broker_ports& from, broker_parts& to) {
  to.connector = from.connector;
  to.machine = from.machine;
  to.settings = from.settings;
  to.access = from.access;
  to.clock = from.clock;
  to.address = from.address;
  to.home = from.home;
}

void add_stored_queues(const std::shared_ptr<const store_view>& view, broker_parts& to) {
  to.log.has_messages = [view] { return view->has_messages(); };
  to.tier_grant = [view] { return delete_grant_text(view->tier().catalog()->lineages); };
  to.stored_end = [view](const local_queue& queue) { return view->max(queue); };
  to.log.readable_end = [view] { return view->confirmed_end(); };
  to.stored_queue_count = [view](const topic_name& topic) { return view->queue_count(topic); };
  to.log.hides_messages = [view] {
    return std::ranges::any_of(view->queues(), [&](const local_queue& queue) {
      return queue.topic.value != metadata_topic && view->shown_max(queue) < view->max(queue);
    });
  };
  to.stored_queues = [view] {
    auto queues = view->queues();
    std::erase(queues, catalog_queue());
    return queues;
  };
  to.last_stored = [view](const local_queue& queue) {
    const auto end = view->max(queue);
    return end.value == 0 ? 0 : view->store_time(queue, {end.value - 1});
  };
}

std::optional<std::string> metadata_snapshot(const std::shared_ptr<const store_view>& view) {
  const auto logged = replay(metadata_log_of(view, 0), {});
  return logged ? std::optional{encode_metadata_change(logged->tables.snapshot())} : std::nullopt;
}

/// The tables as files and log have them together.
metadata_store_parts open_metadata(loaded_metadata loaded, const message_store& store,
                                   const broker_config& config) {
  metadata_store_parts parts;
  parts.tables = std::move(loaded.tables);
  parts.flush_interval = config.flush_consumer_offset_interval;
  parts.identity = std::move(loaded.identity);
  parts.past = past_of(store.view());
  parts.history = metadata_history{metadata_log_of(store.view(), due_bytes_max(config.store))};
  parts.checkpoints = loaded.checkpoints;
  parts.applied_settings = parts.tables.settings();
  parts.is_synchronous = config.is_synchronous();
  parts.history.open(parts.tables, parts.checkpoints);
  if (const auto changed = parts.tables.settle(parts.past); changed > 0)
    log::warn("offsets-set-back", changed,
              " committed offsets pointed past the end of the log; their groups resume at its end");
  return parts;
}

} // namespace

caf::expected<broker_assembly>
broker_assembly::make(caf::actor_system& system, const broker_config& config, broker_ports ports) {
  auto configured = ports.configured.value_or(settings{});
  configured.broker = config;
  configured.sections.insert("broker");
  ports.configured = configured;
  auto opened = open_broker_store(configured, ports);
  if (!opened) return opened.error();
  const auto store = opened->store;
  auto& loaded = opened->metadata;
  const auto in_force = opened->settings.overlay.in_force().broker;
  const auto is_new = loaded.identity.id.empty();
  if (is_new) loaded.identity = new_identity(ports);
  note_machine_run(ports.metadata, loaded.identity, ports.machine_run, past_of(*store, in_force));
  // From here on nothing fails.
  auto metadata = open_metadata(std::move(loaded), *store, in_force);
  metadata.is_new_identity = is_new;
  broker_assembly made;
  auto time = ports.clock();
  if (!in_force.controller_addr.empty() && in_force.replicas_min() > 1) {
    made.use_replica_clocks(system, ports);
    store->distrust_file_times();
    time = unconfirmed_retention_time(time, metadata.tables.expiry().time);
  }
  if (compares_with_peers(in_force)) // one of them may know that a retention was removed
    time = unconfirmed_retention_time(time, metadata.tables.expiry().time);
  const auto policies = std::make_shared<const topic_policies>(metadata.tables.policies());
  store->find_starts(consumer_positions::of({metadata.tables.progress_for_retention(), policies,
                                             metadata.tables.expiry()}),
                     time);
  made.live_ = std::make_shared<live_config>(in_force);
  made.settings_actor_ = spawn_settings_actor(system, ports.where,
                                              {std::move(opened->settings),
                                               ports.metadata,
                                               made.live_,
                                               ports.on_change,
                                               {opened->skipped, ports.clock}});
  if (!ports.counters) ports.counters = std::make_shared<broker_counters>();
  ports.counters->skipped = opened->skipped;
  made.start(system, store, metadata, ports);
  return made;
}

void broker_assembly::use_replica_clocks(caf::actor_system& system, broker_ports& ports) {
  clocks_ = std::make_shared<replica_clocks>();
  machine_clock_ = ports.clock;
  ports.clock = [clocks = clocks_, own = machine_clock_, steady = &system.clock()] {
    return clocks->corrected(own(), steady->now());
  };
  record_clock_ = [clocks = clocks_, own = machine_clock_, steady = &system.clock()] {
    return clocks->store_time(own(), steady->now());
  };
  confirmed_clock_ = [clocks = clocks_, own = machine_clock_, steady = &system.clock()] {
    return clocks->confirmed(own(), steady->now());
  };
}

void broker_assembly::start(caf::actor_system& system, const std::shared_ptr<message_store>& store,
                            metadata_store_parts& loaded, broker_ports& ports) {
  const auto config = live_->get();
  const config_follower live{live_};
  const auto view = store->view();
  view_ = view;
  read_extent_ = [weak = view_] {
    const auto open = weak.lock();
    return open ? open->extent() : log_extent{};
  };
  const auto past = past_of(view);
  const auto counters = ports.counters;
  counters->keys = store->repeats().shared();
  if (compares_with_peers(config)) counters->peers.post({true, ports.clock(), ports.clock(), {}});
  const auto lease = std::make_shared<write_lease>();
  cold_reader_ = spawn_cold_reader(
    system, ports.where, view, counters, config.slow_request, ports.reads.responses,
    {ports.tier, config.store.tiered_store_cache_bytes}, cold_workers(system, ports, *owned_));
  commit_log_ = spawn_commit_log(
    system, ports.where, config.store,
    {store, counters, ports.clock, ports.local_hour, ports.log, lease, config.slave_timeout,
     config.slow_request, config.replicas_min(), live, ports.tier,
     loaded.identity.id + ports.new_store_id, [view] { return metadata_snapshot(view); },
     cold_reader_, confirmed_clock_, record_clock_, ports.configured->node.send_timeout});
  loaded.files = ports.metadata;
  loaded.clock = ports.clock;
  loaded.commit_log = commit_log_;
  metadata_store_ = spawn_metadata_store(system, ports.where, loaded);
  caf::anon_send(commit_log_, use_position_source{metadata_store_});
  if (!ports.readers.empty())
    readers_ = std::make_shared<const pull_readers>(
      system, ports.readers,
      pull_reader_parts{resident_reads(view, ports.reads.responses), cold_reader_, counters});
  log_source_ = spawn_log_source(system, replica_settings_of(config),
                                 {view, commit_log_, cold_reader_, metadata_store_,
                                  loaded.identity.members, ports.replication_home, live});
  if (clocks_)
    clock_check_ = spawn_clock_check(system, {clocks_,
                                              machine_clock_,
                                              ports.connector,
                                              {config.broker_name},
                                              config.broker_id,
                                              loaded.identity.members});
  broker_parts parts;
  parts.commit_log = commit_log_;
  parts.metadata_store = metadata_store_;
  parts.cold_reader = cold_reader_;
  parts.log_source = log_source_;
  parts.counters = counters;
  parts.settings_actor = settings_actor_;
  parts.live = live;
  parts.lease = lease;
  add_surroundings(ports, parts);
  parts.learner_source =
    spawn_learner_source(system, replica_settings_of(config),
                         {view, cold_reader_, metadata_store_, ports.access, counters});
  owned_->push_back(parts.learner_source.address());
  parts.make_duty_keeper = duty_keeper_maker(
    config,
    {{commit_log_,
      log_source_,
      metadata_store_,
      cold_reader_,
      ports.connector,
      {},
      ports.address,
      loaded.identity,
      lease,
      ports.home,
      counters,
      live,
      clock_check_},
     config.has_other_site() && ports.site_connector ? ports.site_connector : ports.connector,
     ports.access,
     view,
     ports.clock});
  parts.identity = loaded.identity;
  parts.topics_version = loaded.tables.topics_version();
  parts.topics = loaded.tables.topics();
  parts.groups = loaded.tables.groups();
  parts.make_queue =
    queue_maker(config, view, parts, ports.disk_home, readers_, ports.reads.responses);
  parts.make_consumer_group =
    group_maker(config, view, past, parts, ports.reads, loaded.cuts, owned_);
  parts.make_group_reader = spawn_group_reader;
  parts.make_lag_monitor = lag_monitor_maker(view, parts, owned_);
  add_stored_queues(view, parts);
  parts.make_producer_group = [settings = producer_group_settings_of(config)](
                                caf::actor_system& in, const group_name& group) {
    return spawn_producer_group(in, settings, group);
  };
  parts.make_delays = {delay_maker(config, view, parts, owned_),
                       timer_maker(config, view, parts, owned_)};
  parts.make_transactions = transactions_maker(config, view, parts, ports.disk_home, owned_);
  parts.make_drain = drain_maker({metadata_store_, view, counters->keys});
  broker_ = spawn_broker(system, config, std::move(parts));
  healer_ = spawn_log_healer(
    system, {view, commit_log_, ports.connector, cold_reader_, broker_, loaded.identity.members});
  if (clock_check_) caf::anon_send(clock_check_, begin_clock_check{broker_});
  if (config.cluster_sync_interval.count() > 0)
    cluster_sync_ = spawn_cluster_sync(
      system, {config, broker_, ports.connector, counters, metadata_store_, ports.clock});
}

bool broker_assembly::stop(const end_one& end) {
  // The front door first, so that nothing new comes in; its end unregisters the broker and ends
  // queues and groups. Only when these have handed over their last offsets may the metadata store
  // write them and end. The commit log is last: everybody else counts on it.
  bool ended = true;
  auto finish = [&](const auto& handle, std::string_view name) {
    if (handle) ended = end(caf::actor_cast<caf::actor>(handle), name) && ended;
  };
  finish(std::exchange(cluster_sync_, nullptr), "cluster sync actor");
  finish(std::exchange(clock_check_, nullptr), "clock check actor");
  finish(healer_, "log repair actor");
  finish(broker_, "broker");
  for (const auto& address : std::exchange(*owned_, {}))
    finish(caf::actor_cast<caf::actor>(address), "group, delay or read actor");
  if (const auto readers = std::exchange(readers_, nullptr))
    for (const auto& reader : readers->all())
      finish(reader, "pull reader");
  finish(log_source_, "log source");
  finish(settings_actor_, "settings actor");
  finish(metadata_store_, "metadata store");
  finish(cold_reader_, "cold reader");
  finish(commit_log_, "commit log");
  // Handles to actors with threads of their own must not outlive the actor system.
  healer_ = nullptr;
  broker_ = nullptr;
  log_source_ = nullptr;
  metadata_store_ = nullptr;
  cold_reader_ = nullptr;
  commit_log_ = nullptr;
  return ended;
}

} // namespace cafmq
