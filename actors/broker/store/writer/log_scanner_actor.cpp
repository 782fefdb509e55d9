#include "actors/broker/store/writer/log_scanner_actor.hpp"

#include <algorithm>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/store_scan.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/delay.hpp"

namespace cafmq::writing {

namespace {

/// Cold pulls wait for one step at most.
constexpr std::int64_t scan_step_bytes_max = std::int64_t{1} << 20;
constexpr std::int64_t scan_steps_per_second = 8;
/// A restart repeats this much of a pass at most. A shorter pass writes nothing.
constexpr std::chrono::seconds scan_save_interval{5};

/// A new master delivers no timer until it has loaded all, which takes about 1.5 µs per record. The
/// scan would compete for the CPU and the disk, and unmap the pages that the master reads.
std::chrono::milliseconds timer_load_allowance(const store_view& view) {
  constexpr std::int64_t records_per_ms = 200;
  constexpr std::chrono::milliseconds allowance_max{10'000};
  const auto records = view.max({{std::string{timer_topic}}, {0}}).value;
  return std::min(std::chrono::milliseconds{records / records_per_ms}, allowance_max);
}

} // namespace

void log_scanner::start_scan_if_due() {
  if (scan_ || !log_.parts.cold_reader || log_.config.scan_bytes_per_second == 0) return;
  if (!store().contents()->index.take_corruption() && scan_began_
      && now() - *scan_began_ < log_.config.scan_interval)
    return;
  scan_ = store().begin_scan(!scan_began_);
  scan_began_ = now();
  scan_save_due_ = now() + scan_save_interval;
  scan_next();
}

void log_scanner::scan_next() {
  const auto rate = log_.config.scan_bytes_per_second;
  if (rate == 0 || log_.ending) return scan_.reset();
  // A slave pauses too, because its machine may run a master that the same failure has promoted.
  if (const auto epoch = store().view()->log_epoch(); std::exchange(scan_epoch_, epoch) != epoch)
    if (const auto allowance = timer_load_allowance(*store().view()); allowance.count() > 0)
      return log_.self->delayed_send(log_.self, allowance, continue_scan{});
  const auto budget =
    std::clamp(rate / scan_steps_per_second, std::int64_t{1}, scan_step_bytes_max);
  make_request(log_.self, log_.parts.cold_reader, caf::infinite,
               scan_store{[pass = scan_, budget] { pass->step(budget); }})
    .then(
      [this, rate, budget, began = now()](store_scanned) {
        if (!log_.parts.store) return; // it is closed
        const auto bytes = scan_->commit();
        integrity_.scanned_bytes += bytes;
        integrity_.scans += scan_->is_complete() ? 1 : 0;
        if (scan_->is_over() ? scan_->has_saved_position()
                             : now() >= scan_save_due_ && !store().refusal()) {
          scan_save_due_ = now() + scan_save_interval;
          log_.workers.post_file_task(scan_->position_saver());
        }
        if (scan_->is_over()) return scan_.reset();
        // A step that ends early has spent its budget on many small reads.
        const std::chrono::microseconds share{std::max(bytes, budget) * 1'000'000 / rate};
        log_.self->delayed_send(log_.self,
                                std::max<caf::timespan>(began + share - now(), caf::timespan{0}),
                                continue_scan{});
      },
      [this](const caf::error&) { scan_.reset(); }); // the broker is stopping
}

void log_scanner::report_repairs() {
  store().save_repairs();
  auto& found = *store().contents()->integrity;
  const auto entries = found.repaired_entries.load(), files = found.repaired_files.load();
  if (entries > integrity_.repaired_entries)
    log::warn("index-repaired", entries - integrity_.repaired_entries,
              " index entries were corrupt, and are repaired from the log; the last one is in ",
              found.last_folder());
  if (files > integrity_.repaired_files && scan_began_)
    log::warn("store-file-restored", "the index of a retained file was corrupt, and is rebuilt");
  if (entries > integrity_.repaired_entries || files > integrity_.repaired_files)
    last_repair_ = now();
  integrity_.repaired_entries = entries;
  integrity_.repaired_files = files;
}

void log_scanner::add_integrity(store_status& to) {
  constexpr std::size_t listed_max = 5;
  const auto retained = store().contents()->integrity->retained_damage.all();
  for (std::size_t i = 0; i < std::min(retained.size(), listed_max); ++i)
    to.problems.push_back(describe_retained_damage(retained[i]));
  to.integrity = integrity_;
  if (last_repair_ && now() - *last_repair_ < alert_table::drop_shown_for)
    to.integrity.notice = "corrupt data was found and repaired (log ranges: "
                          + std::to_string(integrity_.repaired_ranges)
                          + ", index entries: " + std::to_string(integrity_.repaired_entries)
                          + ", files: " + std::to_string(integrity_.repaired_files) + ")";
}

void log_scanner::save_position() {
  if (scan_ && scan_->has_saved_position() && !store().refusal())
    log_.workers.post_file_task(scan_->position_saver());
}

void log_scanner::note_repaired_range() {
  ++integrity_.repaired_ranges;
  last_repair_ = now();
}

} // namespace cafmq::writing
