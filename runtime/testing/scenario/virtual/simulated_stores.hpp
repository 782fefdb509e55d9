#pragma once

#include "runtime/testing/scenario/store_steps.hpp"
#include "runtime/testing/simulation/simulated_cluster.hpp"

namespace cafmq::scenario {

class simulated_stores final : public store_files {
public:
  /// `cluster` and `of` must outlive it.
  simulated_stores(simulation::simulated_cluster& cluster, const story& of)
      : cluster_(cluster), story_(of) {}

  store_copy copy_of(const std::string& node) override;
  void put(const std::string& node, const std::string& path, const stored_file& content) override;
  void erase(const std::string& broker, const std::string& path) override;
  void wipe(const std::string& node) override { cluster_.wipe(node); }

private:
  simulation::simulated_cluster& cluster_;
  const story& story_;
};

} // namespace cafmq::scenario
