#pragma once

#include <caf/result.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/typed_response_promise.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "actors/broker/protocol/job_messages.hpp"
#include "messages/handles/typed_handle.hpp"

namespace cafmq {

using snapshot_worker_handle = typed_handle<run_job(run_job)>;

/// Runs jobs that read snapshots of an actor's tables, one after the other. A large job runs on the
/// scheduler's workers. A small one runs at once, unless it would overtake another.
class snapshot_worker {
public:
  /// `entries`: how many the job visits. `then` runs in `self`, which must own this object.
  void run(caf::scheduled_actor* self, std::size_t entries, std::function<void()> job,
           const std::function<void(const caf::error&)>& then);

  /// Responds to the current request with the result of the job.
  template <class Reply>
  caf::result<Reply> respond(caf::scheduled_actor* self, std::size_t entries,
                             std::function<Reply()> job) {
    if (runs_at_once(entries)) return job();
    auto promise = self->make_response_promise<Reply>();
    const auto reply = std::make_shared<Reply>();
    run(
      self, entries, [reply, compute = std::move(job)] { *reply = compute(); },
      [=](const caf::error& why) mutable {
        if (why)
          promise.deliver(why);
        else
          promise.deliver(std::move(*reply));
      });
    return promise;
  }

private:
  bool runs_at_once(std::size_t entries) const;

  snapshot_worker_handle worker_; ///< null while no job is open
  std::size_t open_ = 0;
};

} // namespace cafmq
