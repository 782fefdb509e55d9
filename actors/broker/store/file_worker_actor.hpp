#pragma once

#include "actors/broker/store/posted_task_actor.hpp"
#include "actors/support/ports.hpp"
#include "messages/handles/typed_handle.hpp"

namespace cafmq {

using file_worker_handle = typed_handle<void(posted_task), run_job(run_job)>;

/// Starts the actor that makes segments ahead, and removes and closes files. It is apart from the
/// flusher and the sealer, so that no segment waits for a checkpoint or an upload.
file_worker_handle spawn_file_worker(caf::actor_system& system, placement where);

} // namespace cafmq
