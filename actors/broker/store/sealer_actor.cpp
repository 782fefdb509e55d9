#include "actors/broker/store/sealer_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/broker/store/posted_task_actor.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/type_ids.hpp"

namespace cafmq {

namespace {

using sealer_inbox = extended_handle<sealer_handle, void(posted_task)>;

struct sealer_state {
  static inline const char* name = "sealer";
  caf::actor_addr writer;
  std::unique_ptr<task_mailbox> tasks;
  std::unique_ptr<tier_uploader> uploader;
};

sealer_inbox::behavior_type sealer_actor(sealer_inbox::stateful_pointer<sealer_state> self,
                                         tier_uploader_parts tier,
                                         const std::shared_ptr<const write_lease>& lease) {
  make_safe(self);
  self->state.tasks = std::make_unique<task_mailbox>(self->address());
  tier.post = self->state.tasks->poster();
  tier.has_lease = [=] { return !lease || lease->holds(self->clock().now()); };
  tier.commit = [=](catalog_change change, const object_store::callback<void>& done) {
    if (const auto writer = caf::actor_cast<catalog_writer_handle>(self->state.writer))
      make_request(self, writer, caf::infinite, std::move(change))
        .then([=](const metadata_saved&) { done(caf::unit); },
              [=](const caf::error& why) { done(why); });
  };
  self->state.uploader = std::make_unique<tier_uploader>(std::move(tier));
  return {
    [](const run_sealing& request) {
      request.job->run();
      return run_sealing{};
    },
    [=](tier_round& round) {
      self->state.writer = caf::actor_cast<caf::actor_addr>(self->current_sender());
      self->state.uploader->advance(std::move(round));
    },
    [](close_files& request) { request.files.clear(); },
    [](const posted_task& task) { task.run(); },
  };
}

} // namespace

sealer_handle spawn_sealer(caf::actor_system& system, placement where, tier_uploader_parts tier,
                           std::shared_ptr<const write_lease> lease) {
  return caf::actor_cast<sealer_handle>(
    where == placement::own_thread
      ? system.spawn<caf::detached>(sealer_actor, std::move(tier), std::move(lease))
      : system.spawn(sealer_actor, std::move(tier), std::move(lease)));
}

} // namespace cafmq
