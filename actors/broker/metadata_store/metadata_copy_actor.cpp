#include "actors/broker/metadata_store/metadata_store_state_actor.hpp"
#include "messages/codec/metadata_json.hpp"

// Metadata that is only in a slave's files, for a master that has lost its own: `copy_metadata`.

namespace cafmq::metadata_store {

metadata_copy copy_tables(pointer self) {
  const auto& tables = self->state.parts.tables;
  metadata_copy copy{tables.topics_text(), tables.groups_text(), {}};
  for (const auto& group : tables.known_groups())
    copy.progress.push_back(tables.progress_of(group));
  return copy;
}

caf::result<metadata_taken> take_tables(pointer self, const metadata_copy& copy) {
  using enum checkpoint_files::file;
  auto new_topics = read_topics_json(copy.topics);
  if (!new_topics) return new_topics.error();
  auto new_groups = read_groups_json(copy.groups);
  if (!new_groups) return new_groups.error();
  auto& parts = self->state.parts;
  parts.history.note_foreign();
  if (auto written = write_file(self, topics, copy.topics); !written) return written.error();
  parts.tables.take_topics(std::move(*new_topics));
  if (auto written = write_file(self, groups, copy.groups); !written) return written.error();
  parts.tables.take_groups(std::move(*new_groups));
  for (const auto& progress : copy.progress)
    parts.tables.take_progress(progress);
  parts.checkpoints.note_changed(offsets);
  announce_tables(self);
  // A group without offsets would start at the end after a crash.
  auto promise = self->make_response_promise<metadata_taken>();
  after_flush(self, [promise](const caf::error& problem) mutable {
    problem ? promise.deliver(problem) : promise.deliver(metadata_taken{});
  });
  return promise;
}

} // namespace cafmq::metadata_store
