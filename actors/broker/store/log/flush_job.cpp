#include "actors/broker/store/log/flush_job.hpp"

#include <algorithm>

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

caf::expected<void> sync(const flush_job& job) {
  for (const auto& file : job.log_files)
    if (auto synced = file->sync(); !synced) return synced;
  for (const auto& file : job.derived.index)
    if (auto synced = file->sync(); !synced) return synced;
  if (auto synced = job.directory->sync(job.derived.queues); !synced) return synced;
  if (const auto& manifest = job.manifest) // if this fails, the former one still holds
    static_cast<void>(manifest->file->save(manifest->contents, manifest->version));
  return caf::unit;
}

} // namespace cafmq
