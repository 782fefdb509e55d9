#include "actors/broker/metadata_store/legacy/metadata_copying_actor.hpp"

#include <algorithm>
#include <utility>

#include "actors/support/log.hpp"
#include "messages/errors.hpp"

namespace cafmq::metadata_store {

namespace {

/// Changes gather for so long between two answers to a member, and longer where the files are
/// large: these go as a whole.
constexpr std::chrono::milliseconds rest_min{20};
constexpr std::size_t file_bytes_per_ms = 10'000;

/// How long a change of topics waits for slaves.
constexpr std::chrono::milliseconds slave_patience{500};

using file = checkpoint_files::file;

caf::error stopping() { return make_error(errc::service_not_available, "the broker is stopping"); }

/// Tells those who copy: when the rest since the last answer is over, or at once while somebody
/// waits for their copies.
void schedule_news(pointer self) {
  auto& copies = self->state.copies;
  if (copies.waiting.empty()) return;
  const auto rest = copies.next_news - self->clock().now();
  const auto is_urgent = !copies.awaited.empty() || !copies.topic_changes.empty();
  if (rest.count() <= 0 || is_urgent)
    self->send(self, tell_news{});
  else if (!std::exchange(copies.is_news_due, true))
    self->delayed_send(self, rest, tell_news{});
}

metadata_copy news_for(pointer self, std::int64_t member) {
  auto& copies = self->state.copies;
  const auto& tables = self->state.parts.tables;
  const auto news = copies.revisions.news_for(member);
  metadata_copy copy{news.revision, {}, {}, {}};
  if (news.topics) copy.topics = tables.topics_text();
  if (news.groups) copy.groups = tables.groups_text();
  for (const auto& group : news.progress)
    copy.changed.push_back(tables.progress_of(group));
  if (news.is_partial) return copy;
  const std::chrono::milliseconds for_files{(copy.topics.size() + copy.groups.size())
                                            / file_bytes_per_ms};
  copies.next_news = self->clock().now() + std::max(rest_min, for_files);
  return copy;
}

/// Somebody has copied more: who waited for that is answered.
void settle(pointer self, std::int64_t member) {
  auto& copies = self->state.copies;
  if (copies.revisions.has_all(member)) {
    const auto [first, last] = copies.awaited.equal_range(member);
    for (auto waiter = first; waiter != last; ++waiter)
      waiter->second.deliver(copy_complete{});
    copies.awaited.erase(first, last);
  }
  std::erase_if(copies.topic_changes, [&](auto& change) {
    if (!copies.revisions.are_topics_everywhere(change.revision)) return false;
    change.promise.deliver(metadata_saved{});
    return true;
  });
}

caf::expected<void> take_topics(pointer self, const std::string& text) {
  auto& parts = self->state.parts;
  if (text == parts.tables.topics_text()) return caf::unit;
  auto read = read_topics_json(text);
  if (!read) return read.error();
  if (auto written = write_file(self, file::topics, text); !written) return written;
  if (parts.tables.take_topics(std::move(*read))) parts.checkpoints.note_changed(file::offsets);
  topics_changed(self);
  return caf::unit;
}

caf::expected<void> take_groups(pointer self, const std::string& text) {
  auto& parts = self->state.parts;
  if (text == parts.tables.groups_text()) return caf::unit;
  auto read = read_groups_json(text);
  if (!read) return read.error();
  if (auto written = write_file(self, file::groups, text); !written) return written;
  parts.tables.take_groups(std::move(*read));
  parts.checkpoints.note_changed(file::offsets);
  groups_changed(self);
  return caf::unit;
}

} // namespace

void begin_copies(pointer self) {
  const auto& parts = self->state.parts;
  const auto life =
    std::hash<std::string>{}(parts.identity.id) ^ static_cast<std::uint64_t>(parts.clock());
  self->state.copies.revisions = metadata_revisions{life, parts.tables.known_groups()};
}

void end_copies(pointer self) {
  auto& copies = self->state.copies;
  for (auto& [member, one] : std::exchange(copies.waiting, {}))
    one.promise.deliver(stopping());
  for (auto& [member, promise] : std::exchange(copies.awaited, {}))
    promise.deliver(stopping());
  for (auto& change : std::exchange(copies.topic_changes, {}))
    change.promise.deliver(metadata_saved{});
}

void topics_changed(pointer self) {
  self->state.copies.revisions.topics_changed();
  schedule_news(self);
}

void groups_changed(pointer self) {
  self->state.copies.revisions.groups_changed();
  schedule_news(self);
}

void progress_changed(pointer self, const group_name& group) {
  self->state.copies.revisions.progress_changed(group);
  schedule_news(self);
}

void entry_applied(pointer self, const metadata_entry& entry) {
  std::visit(
    [self]<class Entry>(const Entry& one) {
      if constexpr (std::is_same_v<Entry, topic_changes>) {
        topics_changed(self);
      } else if constexpr (std::is_same_v<Entry, group_changes>) {
        for (const auto& group : one.removed)
          self->state.copies.revisions.forget(group);
        groups_changed(self);
      } else if constexpr (requires { one.group; }) {
        // Slaves that are told of a deleted topic forget the offsets in it themselves.
        if (!one.group.value.empty()) progress_changed(self, one.group);
      }
    },
    entry);
}

void tables_replaced(pointer self) {
  topics_changed(self);
  groups_changed(self);
  for (const auto& group : self->state.parts.tables.known_groups())
    progress_changed(self, group);
}

/// Else a slave that takes over could lack a topic whose messages it has.
void await_topics(pointer self, saved_promise promise) {
  auto& copies = self->state.copies;
  const auto revision = copies.revisions.newest();
  if (self->state.ending || copies.revisions.are_topics_everywhere(revision))
    return answer(promise, {});
  copies.topic_changes.push_back({revision, promise});
  schedule_news(self);
  self->delayed_send(self, slave_patience, end_topic_wait{revision});
}

caf::result<metadata_copy> copy(pointer self, const copy_metadata& request) {
  auto& copies = self->state.copies;
  if (self->state.ending) return stopping();
  if (!copies.waiting.contains(request.member)
      && copies.waiting.size() >= metadata_revisions::members_max)
    return make_error(errc::system_busy, "too many replicas are replicating the metadata");
  copies.revisions.copied(request.member, request.revision);
  settle(self, request.member);
  auto promise = self->make_response_promise<metadata_copy>();
  auto& waiting = copies.waiting[request.member];
  if (waiting.ticket != 0) // it asks again, so it does not wait for the earlier answer any more
    waiting.promise.deliver(metadata_copy{request.revision, {}, {}, {}});
  waiting = {promise, copies.next_ticket++};
  if (copies.revisions.has_all(request.member))
    self->delayed_send(self, request.suspend, end_waiting{request.member, waiting.ticket});
  else
    schedule_news(self);
  return promise;
}

void await_member(pointer self, std::int64_t member,
                  caf::typed_response_promise<copy_complete> promise) {
  auto& copies = self->state.copies;
  if (self->state.ending) {
    promise.deliver(stopping());
  } else if (!copies.revisions.knows(member) || copies.revisions.has_all(member)) {
    promise.deliver(copy_complete{});
  } else {
    copies.awaited.emplace(member, promise);
    schedule_news(self);
  }
}

void forget_member(pointer self, std::int64_t member) {
  auto& copies = self->state.copies;
  // Serving the last request of its former process would register it again.
  if (const auto last = copies.waiting.extract(member); !last.empty())
    last.mapped().promise.deliver(
      make_error(errc::service_not_available, "the replica has restarted"));
  copies.revisions.forget_member(member);
}

void tell_waiting(pointer self) {
  auto& copies = self->state.copies;
  copies.is_news_due = false;
  for (auto one = copies.waiting.begin(); one != copies.waiting.end();) {
    if (copies.revisions.has_all(one->first)) {
      ++one;
      continue;
    }
    one->second.promise.deliver(news_for(self, one->first));
    one = copies.waiting.erase(one);
  }
}

void end_wait(pointer self, const end_waiting& reminder) {
  auto& copies = self->state.copies;
  auto found = copies.waiting.find(reminder.member);
  if (found == copies.waiting.end() || found->second.ticket != reminder.ticket) return;
  found->second.promise.deliver(news_for(self, reminder.member));
  copies.waiting.erase(found);
}

void give_up_slaves(pointer self, const end_topic_wait& reminder) {
  auto& copies = self->state.copies;
  if (copies.revisions.are_topics_everywhere(reminder.revision)) return;
  log::warn("topic-change-not-copied", "a slave did not apply a topic change within ",
            slave_patience.count(), " ms; the master stops waiting for it until its next fetch");
  copies.revisions.give_up(reminder.revision);
  settle(self, 0);
}

caf::result<metadata_taken> take(pointer self, const metadata_copy& copy) {
  auto& parts = self->state.parts;
  parts.history.note_foreign();
  if (!copy.topics.empty())
    if (auto taken = take_topics(self, copy.topics); !taken) return taken.error();
  if (!copy.groups.empty())
    if (auto taken = take_groups(self, copy.groups); !taken) return taken.error();
  for (const auto& progress : copy.changed) {
    if (!parts.tables.take_progress(progress)) continue;
    parts.checkpoints.note_changed(file::offsets);
    progress_changed(self, progress.group);
  }
  if (!copy.topics.empty() || !copy.groups.empty()) announce_tables(self);
  if (copy.topics.empty() || copy.groups.empty()) return metadata_taken{};
  // The first copy is saved at once. A group without offsets would start at the end after a crash.
  auto promise = self->make_response_promise<metadata_taken>();
  after_flush(self, [promise](const caf::error&) mutable { promise.deliver(metadata_taken{}); });
  return promise;
}

} // namespace cafmq::metadata_store
