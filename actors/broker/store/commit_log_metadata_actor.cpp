#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/broker/store/commit_log_state_actor.hpp"
#include "actors/broker/store/tier/catalog_records.hpp"

// The records of the broker's metadata, and confirmations of what is not a send.

namespace cafmq::writing {

queue_offset commit_log_state::metadata_end() {
  static const local_queue queue{{std::string{metadata_topic}}, {0}};
  return store().view()->max(queue);
}

/// They join the open burst and close it, so under SYNC_FLUSH they share the sync of its sends.
caf::result<metadata_saved> commit_log_state::append_records(const append_metadata& records) {
  follow_settings();
  if (!has_led || !may_store() || metadata_end() != records.first) return not_master();
  const auto time = record_time();
  // Without elections that rely on the log, the metadata files keep the grants.
  const bool is_urgent = records.has_grants && copies.rule() == copy_rule::all_copies;
  lacks_grants |= is_urgent;
  const auto add = [&](const local_send& batch) {
    return is_urgent ? store().append_to_full_disk(batch, time) : store().append(batch, time);
  };
  for (const auto& body : records.bodies)
    if (const auto receipt = add(metadata_batch({0}, body, time)); !receipt) {
      append_failed(receipt.error());
      close_burst(); // an unfinished change counts for nothing
      return receipt.error();
    }
  sync_asked |= config.flush_disk == flush_disk_type::sync_flush;
  close_burst();
  if (metadata_end() != records.first + std::ssize(records.bodies))
    return make_error(errc::service_not_available, store().refusal().value_or("the write failed"));
  lacks_grants = false;
  return metadata_saved{};
}

caf::result<send_receipt> commit_log_state::confirm_all(const confirm_log& request) {
  if (is_copy)
    return make_error(errc::outcome_unknown, "this broker is no longer the master; the change may "
                                             "or may not have reached its successor");
  if (request.patience == until_safe_from_elections && copies.rule() == copy_rule::all_copies) {
    grants_end = store().end();
    if (const auto reason = store().refusal(); reason && request.lacks_change && may_store())
      return make_error(errc::io_error, *reason);
  }
  if (request.lacks_change && copies.rule() != copy_rule::none)
    return send_receipt{send_status::slave_not_available, {}, {}};
  waiting_send waiter{self->make_response_promise<send_receipt>(), {}, store().end(), true, now()};
  waiter.is_send = false;
  auto promise = waiter.promise;
  acknowledge(std::move(waiter), request.patience);
  return promise;
}

void commit_log_state::tell_metadata_store() {
  if (position_source) self->send(position_source, metadata_log_changed{});
}

} // namespace cafmq::writing
