#pragma once

#include <caf/error.hpp>

#include "runtime/testing/scenario/real/real_cluster.hpp"
#include "runtime/testing/scenario/store_steps.hpp"

namespace cafmq::scenario {

/// The steps that change the files of a stopped node. They throw std::runtime_error.
class real_stores final : private store_files {
public:
  explicit real_stores(real_cluster& cluster) : cluster_(cluster) {}

  /// Error: why it has changed nothing.
  caf::error apply(const step& what, const std::string& node);
  /// Starts a node again that has refused to start with a damaged file, after that was put back.
  /// False: that was not the reason.
  bool repair(const std::string& node);

private:
  store_copy copy_of(const std::string& node) override;
  void put(const std::string& node, const std::string& path, const stored_file& content) override;
  void erase(const std::string& broker, const std::string& path) override;
  void wipe(const std::string& node) override;

  real_cluster& cluster_;
  store_steps steps_{*this};
};

} // namespace cafmq::scenario
