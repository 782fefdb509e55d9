#pragma once

#include <caf/expected.hpp>
#include <string>
#include <vector>

#include "config/broker_config.hpp"
#include "config/rocketmq/context.hpp"
#include "runtime/storage/store_inspection.hpp"

namespace cafmq {

/// What a broker with this configuration could not take over from its store, if Apache RocketMQ
/// wrote that. A fault forbids the start. Writes nothing.
std::vector<finding> check_apache_store(const broker_config& broker,
                                        const rocketmq::store_setup& setup);

/// Notes for an operator who plans the migration of the store at `root`. Apache may be running.
std::vector<finding> apache_store_remarks(const std::string& root);

/// The size of the files in a commit log's directory; 0 if there are none.
std::int64_t segment_bytes_in(const std::string& directory);

/// Links the commit log, records derived settings, copies Apache's users, converts its open pops
/// and begins the first log epoch, where that is due. Apache can still open the store afterwards.
/// It can be interrupted and repeated. It follows a `check_apache_store` without faults. Errors:
/// store_locked, io_error.
caf::expected<void> prepare_store(const broker_config& broker, const rocketmq::store_setup& setup);

} // namespace cafmq
