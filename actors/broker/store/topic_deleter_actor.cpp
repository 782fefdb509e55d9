#include "actors/broker/store/topic_deleter_actor.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "config/planted_bug.hpp"
#include "messages/codec/metadata_records.hpp"

namespace cafmq::writing {

namespace {

constexpr std::chrono::seconds slave_patience_max{5};

/// Whether it may drop the topic from the table, or create it again.
bool may_name(const record_view& metadata, std::string_view topic) {
  const std::string_view body{reinterpret_cast<const char*>(metadata.body.data()),
                              metadata.body.size()};
  const auto part = decode_metadata_part(body);
  return part
         && (!part->is_last
             || part->text.find('"' + std::string{topic} + '"') != std::string_view::npos);
}

/// The confirmed end, because a failover may give later positions to a new topic of that name.
log_position deletion_end(const message_store& store, const topic_name& topic) {
  if (planted(bug::delete_unconfirmed)) return store.end();
  auto end = store.view()->confirmed_end();
  if (end < store.end())
    for (const auto& queue : store.contents()->queues.of_topic(topic.value))
      end = std::max(end, end_in_log(*queue, store.begin()));
  return end;
}

} // namespace

/// The steps of `message_store::remove_topic`.
caf::result<queues_removed> topic_deleter::remove(const topic_name& topic) {
  if (log_.role.is_copy()) return log_.role.not_master();
  auto* self = log_.self;
  log_.appender.close_burst();
  log_.appender.forget_topic(topic);
  const topic_deletion deletion{topic, deletion_end(log_.store(), topic)};
  auto promise = self->make_response_promise<queues_removed>();
  topics_.insert(topic.value);
  const bool waits_for_slaves = log_.acknowledger.rule() != copy_rule::none;
  auto done = [=, this, began = log_.now()](const caf::error& why) mutable {
    finish(topic);
    if (why) return static_cast<void>(promise.deliver(why));
    log_.role.tell_source({deletion});
    if (!waits_for_slaves) return static_cast<void>(promise.deliver(queues_removed{}));
    // The record that drops the topic comes next, and a slave holds it and all behind it until it
    // has done the same file work.
    const auto patience = std::min<caf::timespan>((log_.now() - began) * 3 / 2, slave_patience_max);
    self->delayed_send(self, patience,
                       posted_task{[=]() mutable { promise.deliver(queues_removed{}); }});
  };
  if (!log_.store().may_have_messages(topic) && !waits_for_slaves)
    done({});
  else if (log_.store().is_broken() || log_.store().synced_end() >= deletion.log_end)
    run(deletion, done);
  else
    make_request(self, commit_log_handle{self}, caf::infinite, sync_log{})
      .then([=, this](const log_synced&) { run(deletion, done); }, continuation{done});
  return promise;
}

caf::result<copy_appended> topic_deleter::take_piece(const log_piece& piece) {
  for (const auto& deletion : piece.deletions) {
    if (!log_.role.is_copy() || log_.store().knows(deletion)) continue;
    topics_.insert(deletion.topic.value);
    run(deletion, [this, topic = deletion.topic](const caf::error& why) {
      if (why) failure_ = why;
      finish(topic);
    });
  }
  if (held_.empty() && !must_wait(piece)) {
    const auto appended = append(piece);
    if (!appended) return appended.error();
    return *appended;
  }
  auto promise = log_.self->make_response_promise<copy_appended>();
  held_.push_back({piece, [promise](const caf::expected<copy_appended>& appended) mutable {
                     appended ? promise.deliver(*appended) : promise.deliver(appended.error());
                   }});
  return promise;
}

void topic_deleter::run(const topic_deletion& deletion, const continuation& done) {
  const auto contents = log_.store().contents_to_change();
  const auto remove_queues = [=, this](const caf::error& why) {
    if (why) return done(why);
    log_.appender.close_burst();
    if (auto added = log_.store().add_deletion(deletion); !added) return done(added.error());
    const auto queues = std::make_shared<queue_table::detached>(
      contents->queues.detach_topic(deletion.topic.value, deletion.log_end, contents->log.begin()));
    on_worker([=] { return contents->queues.remove_files(*queues); },
              [=](const caf::error& problem) {
                contents->queues.attach(*queues);
                done(problem);
              });
  };
  on_worker([=] { return contents->deletions.prepare(deletion.topic.value, deletion.log_end); },
            remove_queues);
}

void topic_deleter::on_worker(std::function<caf::expected<void>()> step, const continuation& then) {
  if (log_.ending) return then(make_error(errc::service_not_available, "the broker is stopping"));
  const auto problem = std::make_shared<caf::error>();
  run_job request{[step = std::move(step), problem] {
    if (const auto done = step(); !done) *problem = done.error();
  }};
  make_request(log_.self, log_.workers.running_file_worker(), caf::infinite, std::move(request))
    .then([=](const run_job&) { then(*problem); }, continuation{then});
}

void topic_deleter::finish(const topic_name& topic) {
  topics_.erase(topics_.find(topic.value));
  for (; !held_.empty() && !must_wait(held_.front().piece); held_.pop_front())
    held_.front().respond(append(held_.front().piece));
  log_.continue_when_idle();
}

/// After a crash, such a record without the deletion would bring the old messages back.
bool topic_deleter::must_wait(const log_piece& piece) const {
  for (auto bytes = piece.bytes.span(); !topics_.empty() && !bytes.empty();) {
    const auto one = check_record(bytes);
    if (one.kind != record_kind::valid) return one.kind != record_kind::blank;
    if (is_deleting(one.record.topic)
        || (one.record.topic == metadata_topic
            && std::ranges::any_of(topics_,
                                   [&](const auto& topic) { return may_name(one.record, topic); })))
      return true;
    bytes = bytes.subspan(static_cast<std::size_t>(one.size));
  }
  return false;
}

caf::expected<copy_appended> topic_deleter::append(const log_piece& piece) {
  if (failure_) return failure_;
  return log_.role.append(piece);
}

} // namespace cafmq::writing
