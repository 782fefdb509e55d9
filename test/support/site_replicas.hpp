#pragma once

#include "actors/rules/site_rules.hpp"

// Reports of running replicas of broker-a, whose logs are equal.

namespace cafmq::site_replicas {

inline site_replica learner(const std::string& site, std::int64_t id, std::int64_t generation = 0) {
  site_replica result{site, {"broker-a"}, id, site + ":" + std::to_string(id), {generation, false}};
  result.epoch = 7;
  result.log_end = log_position{1'000};
  result.lag_ms = 100;
  return result;
}

inline site_replica master(const std::string& site, std::int64_t id, std::int64_t generation = 0) {
  auto result = learner(site, id, generation);
  result.role.is_active = result.is_master = true;
  result.epoch += epoch_floor(generation);
  return result;
}

} // namespace cafmq::site_replicas
