#pragma once

#include <memory>
#include <optional>

#include "actors/broker/store/integrity/scan_messages.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"
#include "messages/storing.hpp"

namespace cafmq::writing {

/// Paces the background scan, and reports what it and the readers have repaired.
class log_scanner : writer_part {
public:
  using writer_part::writer_part;

  void start_scan_if_due();
  void scan_next();
  void save_position();
  void end_scan() { scan_.reset(); }
  void note_repaired_range();
  void report_repairs();
  void add_integrity(store_status& to);

private:
  std::shared_ptr<store_scan> scan_; // null: none is in progress
  std::optional<time_point> scan_began_;
  std::optional<time_point> last_repair_;
  time_point scan_save_due_{};
  std::int64_t scan_epoch_ = -1; // the last master epoch for which the scan has paused
  integrity_status integrity_;
};

} // namespace cafmq::writing
