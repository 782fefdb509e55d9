#pragma once

#include <caf/expected.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messages/admin/controller_set.hpp"
#include "messages/admin/controller_status.hpp"
#include "messages/remoting/command.hpp"
#include "messages/replica_state.hpp"

namespace cafmq::remoting {

// What mqadmin asks about elections.

/// RocketMQ: RequestCode.java.
enum class controller_code : std::int32_t {
  elect_master = 1'002,
  get_metadata = 1'005,
  get_sync_state = 1'006,
};

/// Error: service_not_available, without a leader: mqadmin needs its address.
caf::expected<command_fields> metadata_fields(const controller_status& status,
                                              const controller_set& set);

/// Error: invalid_parameter.
caf::expected<std::vector<std::string>> read_broker_names(std::string_view body);
/// Unknown names are left out.
std::string sync_state_body(const replica_listing& listing, const std::vector<std::string>& names);

command_fields election_fields(const reign& elected);
std::string member_group_body(const std::string& cluster, const broker_replicas& broker);

std::string epochs_body(const std::string& cluster, const std::string& broker, std::int64_t id,
                        const log_extent& log);

} // namespace cafmq::remoting
