#pragma once

#include "messages/message_carrier.hpp"

namespace cafmq {

/// Asks a new master's metadata store for a record that changes nothing. Until the log has a record
/// of the present epoch, earlier ones need all replicas instead of a quorum (decision 0034).
struct append_epoch_record {};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::append_epoch_record)
