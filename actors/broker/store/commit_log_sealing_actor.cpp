#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::writing {

/// A store that deletes nothing needs no thread for it.
const sealer_handle& commit_log_state::running_sealer() {
  if (sealer) return sealer;
  sealer = spawn_sealer(
    self->system(), where,
    {store().contents(), parts.tier, parts.store_id, {}, {}, {}, parts.metadata_snapshot},
    parts.lease);
  self->monitor(sealer);
  return sealer;
}

const file_worker_handle& commit_log_state::running_file_worker() {
  if (!file_worker) self->monitor(file_worker = spawn_file_worker(self->system(), where));
  return file_worker;
}

void commit_log_state::post_file_task(file_task task) {
  if (ending) return task();
  self->send(running_file_worker(), posted_task{std::move(task)});
}

void commit_log_state::child_ended(const caf::down_msg& down) {
  if (file_worker && down.source == file_worker.address()) {
    file_worker = nullptr;
  } else if (sealer && down.source == sealer.address()) {
    sealer = nullptr;
    tier_facts = nullptr;
    if (sealing && sealing->is_running) finish_clean();
  } else if (checkpointer && down.source == checkpointer.address()) {
    checkpointer_ended(down.reason);
  } else {
    flusher_ended(down.reason);
  }
  if (ending && !flusher && !checkpointer && !sealer && !file_worker) close();
}

/// `then` when the sealer has run the job, unless the round is over by then.
void commit_log_state::run_on_sealer(file_task job, const std::function<void()>& then) {
  const auto done = [=, this, round = std::weak_ptr{sealing->job}](const auto&) {
    if (sealing && sealing->job && sealing->job == round.lock()) then();
  };
  make_request(self, running_sealer(), caf::infinite, run_job{std::move(job)}).then(done, done);
}

/// As `message_store::run_clean`, but the flusher syncs and the sealer runs the job.
void commit_log_state::run_sealing_if_synced() {
  if (!sealing || !sealing->job || sealing->is_running || ending) return;
  if (store().synced_end() < sealing->log_end && !store().is_broken()) {
    close_burst();
    return flush(false);
  }
  sealing->is_running = true;
  run_on_sealer([job = sealing->job] { job->run(); }, [this] { remove_expired(); });
}

void commit_log_state::remove_expired() {
  close_burst();
  auto removal = store().begin_removal(consumers);
  if (!removal || ending) return move_starts();
  run_on_sealer(std::move(removal), [this] { move_starts(); });
}

bool commit_log_state::refresh_large_catalog() {
  if (auto read = ending ? nullptr : store().begin_catalog_refresh())
    make_request(self, running_file_worker(), caf::infinite, run_job{std::move(read)})
      .then([this](const run_job&) { apply_catalog(); },
            [this](const caf::error&) {
              store().refresh_catalog();
              apply_catalog();
            });
  return store().is_refreshing_catalog();
}

void commit_log_state::apply_catalog() {
  if (ending) return;
  if (store().continue_catalog_refresh(entries_per_step))
    return self->send(self, posted_task{[this] { apply_catalog(); }});
  continue_when_idle();
  advance_tier();
}

void commit_log_state::advance_tier() {
  if (!refresh_large_catalog()) store().refresh_catalog();
  const auto contents = store().contents();
  if (!parts.tier) return report_missing_location(*contents);
  if (ending) return;
  const auto catalog = contents->sealed.tier.catalog();
  // A small disk cannot wait for the next round: there is a segment to upload, an upload to verify,
  // or a segment to delete.
  const std::pair state{store().end().value / config.mapped_file_size_commit_log,
                        catalog->uploaded_until + contents->sealed.tier.health().verified_until};
  if (!awaits_positions && std::exchange(tier_seen, state) != state) start_cleaning();
  if (!has_led || !tier_facts || !may_store() || store().needs_probe()
      || !store().is_catalog_settled())
    return;
  self->send(running_sealer(),
             tier_round{tier_facts, catalog, contents->epochs.all().back(), store().stable_end(),
                        store().is_catalog_restored(), now()});
}

caf::result<metadata_saved> commit_log_state::append_catalog(const catalog_change& change) {
  const auto contents = store().contents();
  if (!has_led || !may_store() || ending || contents->epochs.all().back() != change.epoch)
    return not_master();
  if (!store().is_catalog_settled()
      || contents->sealed.tier.catalog()->sequence != change.former_sequence)
    return make_error(errc::service_not_available, "the catalog has changed meanwhile");
  close_burst();
  const auto appended = store().append_catalog(change.encoded.view(), record_time());
  const auto end = store().burst_end();
  sync_asked |= config.flush_disk == flush_disk_type::sync_flush;
  close_burst();
  if (!appended) return appended.error();
  if (store().end() < end)
    return make_error(errc::service_not_available, store().refusal().value_or("the write failed"));
  log_flush_due = now();
  flush(false);
  return metadata_saved{};
}

} // namespace cafmq::writing
