#pragma once

#include "messages/handles/gateway_host.hpp"

namespace cafmq {

// clang-format off
/// A broker, for the other actors of its process.
using local_broker_handle = extended_handle<gateway_host_handle,
  struct pulled_messages(struct local_pull), struct popped_messages(struct local_pop),
  struct send_receipt(struct local_return), send_receipt(struct deliver_due),
  struct transactions_checked(struct check_transactions),
  transactions_checked(struct find_producer), void(struct producer_group_empty),
  void(struct watch_topics), void(struct group_jumped), void(struct unlisted_topic_claimed),
  struct metadata_saved(struct store_selections),
  struct found_group_actor(struct find_group_actor), struct lag_facts_changed(struct get_lag_facts),
  struct read_granted(struct get_read_grant), struct unfinished_messages(struct check_barrier),
  struct other_demands(struct exchange_demands), struct duty_changed(struct change_duty),
  void(struct merge_progress), void(struct delay_locks),
  struct metadata_taken(struct take_metadata), metadata_taken(struct follow_metadata_log),
  void(struct metadata_learned), void(struct retention_applied),
  struct settings_changed(struct reload_settings), void(struct drain_progressed),
  struct delayed_count(struct prepare_stop)>;
// clang-format on

} // namespace cafmq
