#pragma once

#include "actors/broker/store/file_worker_actor.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/sealer_actor.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"

namespace cafmq::writing {

/// The threads for slow file work. Each starts when it is first needed.
class log_workers : writer_part {
public:
  using writer_part::writer_part;

  const sealer_handle& running_sealer();
  const file_worker_handle& running_file_worker();
  void post_file_task(file_task task);
  void end_all();
  bool have_ended() const { return !sealer_ && !file_worker_; }
  /// False: it is none of these.
  bool child_ended(const caf::down_msg& down);

private:
  sealer_handle sealer_;           // null: it is not running
  file_worker_handle file_worker_; // the same
};

} // namespace cafmq::writing
