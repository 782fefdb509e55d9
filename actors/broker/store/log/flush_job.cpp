#include "actors/broker/store/log/flush_job.hpp"

#include <algorithm>

#include "actors/broker/store/store_contents.hpp"

namespace cafmq {

void derived_files::add(const derived_files& more) {
  auto insert = [](auto& into, const auto& files) {
    into.insert(into.end(), files.begin(), files.end());
    std::sort(into.begin(), into.end());
    into.erase(std::unique(into.begin(), into.end()), into.end());
  };
  insert(index, more.index);
  insert(queues, more.queues);
}

namespace {

/// Fewer wait for the next thorough flush: the files of thousands of queues cost more to open than
/// a recovery to make their last units again.
constexpr std::size_t units_worth_writing = 256;

/// Returns the last error, after it has written all that it can.
caf::error write_out_derived(store_contents& contents, bool thorough) {
  caf::error problem;
  for (const auto& queue : contents.queues.all()) {
    if (queue->units.unwritten() < (thorough ? 1 : units_worth_writing)) continue;
    if (auto written = queue->units.write_out(); !written) problem = written.error();
    queue->units.rest();
  }
  if (thorough)
    if (auto written = contents.index.write_files(); !written) problem = written.error();
  return problem;
}

/// Those that were written since the last thorough flush.
derived_files take_written_files(store_contents& contents) {
  auto [index, paths] = contents.index.take_written_files();
  for (const auto& queue : contents.queues.all())
    for (auto& path : queue->units.take_written_files())
      paths.push_back(std::move(path));
  return {std::move(index), std::move(paths)};
}

} // namespace

caf::expected<void> sync(const flush_job& job) {
  if (job.ahead.file) job.ahead.file->write_ahead(job.ahead.from, job.ahead.to);
  for (const auto& file : job.log_files)
    if (auto synced = file->sync(); !synced) return synced;
  if (!job.contents) return caf::unit; // the job is for the log alone
  auto& [unwritten, derived] = *job.outcome;
  unwritten = write_out_derived(*job.contents, job.thorough);
  if (!job.thorough) return caf::unit;
  derived.add(take_written_files(*job.contents));
  for (const auto& file : derived.index)
    if (auto synced = file->sync(); !synced) return synced;
  if (auto synced = job.contents->directory.sync(derived.queues); !synced) return synced;
  job.contents->index.save_checksums();
  if (!job.manifest || unwritten) return caf::unit; // the former one holds
  static_cast<void>(job.manifest->file->save(job.manifest->contents, job.manifest->version));
  return caf::unit;
}

} // namespace cafmq
