#include "actors/broker/store/sealer_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/broker/store/posted_task_actor.hpp"
#include "actors/rules/name_rules.hpp"
#include "actors/support/log.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "actors/support/sender_actor.hpp"
#include "messages/codec/record_checksum.hpp"
#include "messages/local_reads.hpp"

namespace cafmq {

namespace {

using sealer_inbox = extended_handle<sealer_handle, void(posted_task)>;

struct sealer_state {
  static inline const char* name = "sealer";
  caf::actor_addr writer;
  std::unique_ptr<task_mailbox> tasks;
  std::unique_ptr<tier_uploader> uploader;
  bool is_copying = false;
};

struct copy_round {
  copy_popped request;
  std::shared_ptr<const store_contents> contents;
  std::shared_ptr<const tier_catalog> catalog;
  std::set<queue_entry> missing;
  std::vector<byte_block> fetched{};
  std::int64_t fetched_bytes = 0;
};

void store_fetched(copy_round& round) {
  const auto& contents = *round.contents;
  round.fetched_bytes = 0;
  const auto stored =
    contents.sealed.popped.add(*round.catalog, contents.delays, std::exchange(round.fetched, {}));
  if (stored) return;
  log::error("clean-failed", sentence(stored.error()));
  round.missing.clear();
}

/// Pulls single messages, because larger pulls read ahead. The next round repeats what fails.
void copy_next(sealer_inbox::stateful_pointer<sealer_state> self,
               const std::shared_ptr<copy_round>& round) {
  if (round->missing.empty() || round->fetched_bytes >= retained_file_bytes / 2)
    store_fetched(*round);
  self->state.is_copying =
    !round->missing.empty()
    && (!round->fetched.empty()
        || round->contents->directory.used_percent() <= round->request.disk_percent_max);
  if (!self->state.is_copying) return;
  const auto entry = round->missing.extract(round->missing.begin()).value();
  local_pull pull;
  pull.group.value = tools_group;
  pull.topic = entry.first.topic;
  pull.queue = entry.first.id;
  pull.from = entry.second;
  pull.count_max = 1;
  make_request(self, round->request.reader, caf::infinite, std::move(pull))
    .then(
      [=](const pulled_messages& found) {
        // A copy, because the response holds a part of the readers' memory budget.
        const auto bytes = found.records.span();
        if (found.count > 0) {
          byte_block::bytes copy{bytes.begin(), bytes.end()};
          // A pull removes the checksum.
          if (const auto one = check_record(copy); one.record.prepared_transaction_offset == 0)
            write_checksum(copy, one.record);
          round->fetched.emplace_back(std::move(copy));
        }
        round->fetched_bytes += std::ssize(bytes);
        copy_next(self, round);
      },
      [=](const caf::error&) {
        auto& missing = round->missing;
        missing.erase(missing.begin(), missing.upper_bound({entry.first, {INT64_MAX}}));
        store_fetched(*round);
        copy_next(self, round);
      });
}

sealer_inbox::behavior_type sealer_actor(sealer_inbox::stateful_pointer<sealer_state> self,
                                         tier_uploader_parts tier,
                                         const std::shared_ptr<const write_lease>& lease) {
  make_safe(self);
  self->state.tasks = std::make_unique<task_mailbox>(self->address());
  tier.post = self->state.tasks->poster();
  tier.has_lease = [=] { return !lease || lease->holds(self->clock().now()); };
  tier.commit = [=](catalog_change change, const object_store::callback<void>& done) {
    if (const auto writer = caf::actor_cast<commit_log_handle>(self->state.writer))
      make_request(self, writer, caf::infinite, std::move(change))
        .then([=](const metadata_saved&) { done(caf::unit); },
              [=](const caf::error& why) { done(why); });
  };
  const auto contents = tier.contents;
  self->state.uploader = std::make_unique<tier_uploader>(std::move(tier));
  return {
    [](const run_job& request) {
      request.job();
      return run_job{};
    },
    [=](tier_round& round) {
      self->state.writer = sender_address(self);
      self->state.uploader->advance(std::move(round));
    },
    [=](tier_check& check) { self->state.uploader->watch(std::move(check)); },
    [=](copy_popped& request) {
      if (self->state.is_copying) return;
      const auto pops = request.consumers.popped_from_tier(*contents);
      copy_next(self,
                std::make_shared<copy_round>(copy_round{std::move(request), contents, pops.catalog,
                                                        contents->sealed.popped.review(pops)}));
    },
    [](const posted_task& task) { task.run(); },
  };
}

} // namespace

sealer_handle spawn_sealer(caf::actor_system& system, placement where, tier_uploader_parts tier,
                           std::shared_ptr<const write_lease> lease) {
  if (where == placement::own_thread) return system.spawn<caf::detached>(sealer_actor, tier, lease);
  return system.spawn(sealer_actor, std::move(tier), std::move(lease));
}

} // namespace cafmq
