#include <algorithm>
#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/integrity/store_integrity.hpp"
#include "actors/broker/store/integrity/store_scan.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "messages/delay.hpp"

// The background scan, and what the commit log reports about repairs.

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

void commit_log_state::start_scan_if_due() {
  if (scan || !parts.cold_reader || config.scan_bytes_per_second == 0) return;
  if (!store().contents()->index.take_corruption() && scan_began
      && now() - *scan_began < config.scan_interval)
    return;
  scan = store().begin_scan(!scan_began);
  scan_began = now();
  scan_save_due = now() + scan_save_interval;
  scan_next();
}

void commit_log_state::scan_next() {
  const auto rate = config.scan_bytes_per_second;
  if (rate == 0 || ending) return scan.reset();
  // A slave pauses too, because its machine may run a master that the same failure has promoted.
  if (const auto epoch = store().view()->log_epoch(); std::exchange(scan_epoch, epoch) != epoch)
    if (const auto allowance = timer_load_allowance(*store().view()); allowance.count() > 0)
      return self->delayed_send(self, allowance, continue_scan{});
  const auto budget =
    std::clamp(rate / scan_steps_per_second, std::int64_t{1}, scan_step_bytes_max);
  make_request(self, parts.cold_reader, caf::infinite,
               scan_store{[pass = scan, budget] { pass->step(budget); }})
    .then(
      [this, rate, budget, began = now()](store_scanned) {
        if (!parts.store) return; // it is closed
        const auto bytes = scan->commit();
        integrity.scanned_bytes += bytes;
        integrity.scans += scan->is_complete() ? 1 : 0;
        if (scan->is_over() ? scan->has_saved_position()
                            : now() >= scan_save_due && !store().refusal()) {
          scan_save_due = now() + scan_save_interval;
          post_file_task(scan->position_saver());
        }
        if (scan->is_over()) return scan.reset();
        // A step that ends early has spent its budget on many small reads.
        const std::chrono::microseconds share{std::max(bytes, budget) * 1'000'000 / rate};
        self->delayed_send(self, std::max<caf::timespan>(began + share - now(), caf::timespan{0}),
                           continue_scan{});
      },
      [this](const caf::error&) { scan.reset(); }); // the broker is stopping
}

void commit_log_state::note_repair() { last_repair = now(); }

void commit_log_state::report_repairs() {
  store().save_repairs();
  auto& found = *store().contents()->integrity;
  const auto entries = found.repaired_entries.load(), files = found.repaired_files.load();
  if (entries > integrity.repaired_entries)
    log::warn("index-repaired", entries - integrity.repaired_entries,
              " index entries were corrupt, and are repaired from the log; the last one is in ",
              found.last_folder());
  if (files > integrity.repaired_files && scan_began)
    log::warn("store-file-restored", "the index of a retained file was corrupt, and is rebuilt");
  if (entries > integrity.repaired_entries || files > integrity.repaired_files) note_repair();
  integrity.repaired_entries = entries;
  integrity.repaired_files = files;
}

void commit_log_state::add_integrity(store_status& to) {
  constexpr std::size_t listed_max = 5;
  const auto retained = store().contents()->integrity->retained_damage.all();
  for (std::size_t i = 0; i < std::min(retained.size(), listed_max); ++i)
    to.problems.push_back(describe_retained_damage(retained[i]));
  to.integrity = integrity;
  if (last_repair && now() - *last_repair < alert_table::drop_shown_for)
    to.integrity.notice = "corrupt data was found and repaired (log ranges: "
                          + std::to_string(integrity.repaired_ranges)
                          + ", index entries: " + std::to_string(integrity.repaired_entries)
                          + ", files: " + std::to_string(integrity.repaired_files) + ")";
}

} // namespace cafmq::writing
