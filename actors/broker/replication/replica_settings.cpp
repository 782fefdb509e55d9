#include "actors/broker/replication/replica_settings.hpp"

#include "config/broker_config.hpp"

namespace cafmq {

replica_settings replica_settings_of(const broker_config& config) {
  return {config, config.store.mapped_file_size_commit_log};
}

} // namespace cafmq
