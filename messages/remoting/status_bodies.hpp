#pragma once

#include <cstdint>
#include <string>

#include "messages/admin.hpp"
#include "messages/admin/broker_status.hpp"
#include "messages/consuming.hpp"

namespace cafmq::remoting {

// A broker's state, under the names that Apache's tools and rocketmq-exporter look for.

/// `counts`: of these `messages`, or of their bytes.
std::string counts_body(const message_counts& counts, const message_counts& messages);

std::string runtime_body(const broker_status& status, wall_time_ms now,
                         std::int64_t disk_total_bytes = 0, std::int64_t disk_free_bytes = 0);

std::string ha_status_body(const broker_status& status);

/// The consume queue entries of the records that were pulled.
std::string queue_entries_body(const pulled_messages& pulled);

} // namespace cafmq::remoting
