#include "actors/broker/context/snapshot_worker_actor.hpp"

#include <caf/actor_system.hpp>
#include <caf/typed_event_based_actor.hpp>

#include "actors/broker/shared/step_limit.hpp"
#include "actors/support/request_actor.hpp"
#include "actors/support/safe_actor.hpp"
#include "messages/errors.hpp"

namespace cafmq {

namespace {

snapshot_worker_handle::behavior_type snapshot_worker_actor(snapshot_worker_handle::pointer self) {
  make_safe(self);
  return {[](const run_job& request) {
    request.job();
    return run_job{};
  }};
}

} // namespace

bool snapshot_worker::runs_at_once(std::size_t entries) const {
  return entries <= entries_per_step && open_ == 0;
}

void snapshot_worker::run(caf::scheduled_actor* self, std::size_t entries,
                          std::function<void()> job,
                          const std::function<void(const caf::error&)>& then) {
  constexpr std::size_t open_max = 1'000;
  if (runs_at_once(entries)) {
    job();
    return then({});
  }
  if (open_ >= open_max)
    return then(make_error(errc::system_busy,
                           "too many listings are waiting at the broker; try again later"));
  if (open_++ == 0) worker_ = self->system().spawn(snapshot_worker_actor);
  const auto finish = [this, then](const caf::error& why) {
    if (--open_ == 0) worker_ = nullptr;
    then(why);
  };
  make_request(self, worker_, caf::infinite, run_job{std::move(job)})
    .then([finish](const run_job&) { finish({}); }, finish);
}

} // namespace cafmq
