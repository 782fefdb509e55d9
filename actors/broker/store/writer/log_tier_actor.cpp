#include "actors/broker/store/writer/log_tier_actor.hpp"

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"
#include "actors/broker/store/tier/tier_health.hpp"
#include "actors/support/request_actor.hpp"

namespace cafmq::writing {

bool log_tier::refresh_large_catalog() {
  if (auto read = log_.ending ? nullptr : store().begin_catalog_refresh())
    make_request(log_.self, log_.workers.running_file_worker(), caf::infinite,
                 run_job{std::move(read)})
      .then([this](const run_job&) { apply_catalog(); },
            [this](const caf::error&) {
              store().refresh_catalog();
              apply_catalog();
            });
  return store().is_refreshing_catalog();
}

void log_tier::apply_catalog() {
  if (log_.ending) return;
  if (store().continue_catalog_refresh(entries_per_step))
    return log_.self->send(log_.self, posted_task{[this] { apply_catalog(); }});
  log_.continue_when_idle();
  advance_tier();
}

void log_tier::advance_tier() {
  if (!refresh_large_catalog()) store().refresh_catalog();
  const auto contents = store().contents();
  if (!log_.parts.tier) return report_missing_location(*contents);
  if (log_.ending) return;
  const auto catalog = contents->sealed.tier.catalog();
  // A small disk cannot wait for the next round: there is a segment to upload, an upload to verify,
  // or a segment to delete.
  const std::pair state{store().end().value / log_.config.mapped_file_size_commit_log,
                        catalog->uploaded_until + contents->sealed.tier.health().verified_until};
  if (!log_.retention.awaits_positions() && std::exchange(tier_seen_, state) != state)
    log_.retention.start_cleaning();
  if (!log_.role.has_led() || !policy_ || !log_.role.may_store() || store().needs_probe()
      || !store().is_catalog_settled())
    return;
  log_.self->send(log_.workers.running_sealer(),
                  tier_round{policy_, catalog, contents->epochs.all().back(), store().stable_end(),
                             store().is_catalog_restored(), now()});
}

caf::result<metadata_saved> log_tier::append_catalog(const catalog_change& change) {
  const auto contents = store().contents();
  if (!log_.role.has_led() || !log_.role.may_store() || log_.ending
      || contents->epochs.all().back() != change.epoch)
    return log_.role.not_master();
  if (!store().is_catalog_settled()
      || contents->sealed.tier.catalog()->sequence != change.former_sequence)
    return make_error(errc::service_not_available, "the catalog has changed meanwhile");
  log_.appender.close_burst();
  const auto appended = store().append_catalog(change.encoded.view(), log_.record_time());
  const auto end = store().burst_end();
  log_.appender.close_burst();
  if (!appended) return appended.error();
  if (store().end() < end)
    return make_error(errc::service_not_available, store().refusal().value_or("the write failed"));
  log_.syncer.flush_log_next();
  return metadata_saved{};
}

} // namespace cafmq::writing
