#pragma once

#include "messages/handles/broker.hpp"

namespace cafmq {

// clang-format off
/// A broker, for the sessions of its process.
using gateway_host_handle = extended_handle<broker_handle,
  struct send_receipt(struct local_send), struct group_updated(struct local_group_update),
  struct transactions_ended(struct local_decisions), struct group_joined(struct join_as_user),
  struct group_settings_table(struct get_group_settings),
  struct recent_traffic(struct get_recent_traffic), struct retention_done(struct run_retention),
  struct lag_snapshot(struct get_lag_snapshot), void(struct accept_tunnels)>;
// clang-format on

} // namespace cafmq
