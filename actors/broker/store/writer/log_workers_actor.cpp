#include "actors/broker/store/writer/log_workers_actor.hpp"

#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"

namespace cafmq::writing {

/// A store that deletes nothing needs no thread for it.
const sealer_handle& log_workers::running_sealer() {
  if (sealer_) return sealer_;
  sealer_ = spawn_sealer(log_.self->system(), log_.where,
                         {store().contents(),
                          log_.parts.tier,
                          log_.parts.store_id,
                          {},
                          {},
                          {},
                          log_.parts.metadata_snapshot},
                         log_.parts.lease);
  log_.self->monitor(sealer_);
  return sealer_;
}

const file_worker_handle& log_workers::running_file_worker() {
  if (!file_worker_)
    log_.self->monitor(file_worker_ = spawn_file_worker(log_.self->system(), log_.where));
  return file_worker_;
}

void log_workers::post_file_task(file_task task) {
  if (log_.ending) return task();
  log_.self->send(running_file_worker(), posted_task{std::move(task)});
}

void log_workers::end_all() {
  if (sealer_) log_.self->send_exit(sealer_, caf::exit_reason::user_shutdown);
  if (file_worker_) log_.self->send_exit(file_worker_, caf::exit_reason::user_shutdown);
}

bool log_workers::child_ended(const caf::down_msg& down) {
  if (file_worker_ && down.source == file_worker_.address()) {
    file_worker_ = nullptr;
    return true;
  }
  if (!sealer_ || down.source != sealer_.address()) return false;
  sealer_ = nullptr;
  log_.tier.forget_policy();
  log_.retention.sealer_ended();
  return true;
}

} // namespace cafmq::writing
