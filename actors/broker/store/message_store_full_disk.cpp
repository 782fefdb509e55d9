#include "actors/broker/store/message_store.hpp"
#include "messages/codec/record.hpp"
#include "messages/metadata_log.hpp"

// O3: the last space of a disk is for the records that admit new consumers.

namespace cafmq {

bool message_store::has_space_left() const {
  return !repair_.is_due() && disk_used_percent() < 100;
}

caf::expected<send_receipt> message_store::append_to_full_disk(const local_send& batch,
                                                               wall_time_ms now) {
  if (!repair_.is_disk_full() || !has_space_left()) return append(batch, now);
  repair_.set_disk_full(false);
  auto receipt = append(batch, now);
  repair_.set_disk_full(true);
  return receipt;
}

/// A slave goes on copying metadata until the master's next message.
bool message_store::fits_full_disk(const log_piece& piece) const {
  if (piece.is_damaged || !has_space_left()) return false;
  for (auto bytes = piece.bytes.span(); !bytes.empty();) {
    const auto checked = check_record(bytes);
    if (checked.kind != record_kind::valid || checked.record.topic != metadata_topic) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(checked.size));
  }
  return true;
}

} // namespace cafmq
