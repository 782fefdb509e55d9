#pragma once

#include <map>
#include <memory>
#include <vector>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/shared/load.hpp"
#include "actors/broker/store/indexes/earlier_send.hpp"
#include "actors/broker/store/log/burst_pacer.hpp"
#include "actors/broker/store/message_store.hpp"
#include "actors/broker/store/writer/log_acknowledger_actor.hpp"
#include "actors/broker/store/writer/writer_part_actor.hpp"

namespace cafmq::writing {

/// Writes sends and metadata to the log. Everything that the mailbox holds becomes one burst, which
/// takes one write. Under load, a burst also waits for more. The senders then wait at the
/// `log_acknowledger`.
class log_appender : writer_part {
public:
  using writer_part::writer_part;

  caf::result<send_receipt> take(const local_send& batch);
  void take_unanswered(const local_send& batch);
  caf::result<metadata_saved> append_records(const append_metadata& records);
  void close_burst();
  /// The open burst waits for more sends.
  bool is_gathering() const { return burst_open_ && pacer_.is_waiting(); }
  queue_offset metadata_end() const;

  /// The sender of the current message hears when the queue grows.
  void watch(const local_queue& queue);
  void tell_advanced(const std::vector<advanced_queue>& advanced);
  void forget_topic(const topic_name& topic);
  void end_watches() { watchers_.clear(); }

private:
  /// Messages of the open burst, one batch after the other in the same topic.
  struct batch_run {
    std::shared_ptr<topic_meter> meter;
    message_type type = message_type::normal;
    size_tally sizes{};
  };

  caf::error check_new(const local_send& batch) const;
  caf::expected<send_receipt> append_new(const local_send& batch);
  caf::result<send_receipt> take_repeat(const local_send& batch, const earlier_send& earlier);
  caf::result<send_receipt> take_search(const local_send& batch, earlier_send earlier);
  caf::error append_referrals(const local_send& batch, const local_send& referrals);
  caf::result<send_receipt> refuse_or_wait(const local_send& batch, const earlier_send& earlier);
  caf::result<send_receipt> respond_after_burst(const local_send& batch, send_receipt receipt);
  caf::result<send_receipt> confirm(const local_send& batch, send_receipt receipt,
                                    log_position end);
  void open_burst();
  void note(const local_send& batch);
  void count_stored();
  void append_failed(const caf::error& why);
  void refuse_waiting(const caf::error& why);
  void clear_burst();

  std::vector<waiting_send> sends_; // of the open burst, and so are the charges and the runs
  std::vector<std::shared_ptr<void>> charges_;
  std::vector<batch_run> runs_;
  bool burst_open_ = false;
  burst_pacer pacer_;
  topic_name metered_topic_; // of the last batch
  std::shared_ptr<topic_meter> meter_;
  std::map<local_queue, message_queue_handle> watchers_;
};

} // namespace cafmq::writing
