#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::simulation {

store_config small_store() {
  store_config config;
  config.mapped_file_size_commit_log = 1 << 20;
  config.mapped_file_size_consume_queue = 20'000;
  config.max_hash_slot_num = 1'000;
  config.max_index_num = 4'000;
  return config;
}

} // namespace cafmq::simulation
