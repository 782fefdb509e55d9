#pragma once

#include "runtime/testing/scenario/real/real_cluster.hpp"
#include "runtime/testing/scenario/tier_steps.hpp"

namespace cafmq::scenario {

/// The steps on the folder that is a real run's tier. They throw std::runtime_error.
class real_tier final : public tier_steps {
public:
  explicit real_tier(real_cluster& cluster) : cluster_(cluster) {}

  /// The broker that `runCopy` has started last. It may wait for the slaves of its original.
  const broker_info& last_copy() const { return last_copy_; }
  const std::string& last_name_server() const { return last_name_server_; }

private:
  std::string folder_of(const std::string& replica,
                        const std::optional<std::string>& location) override;
  bucket_objects read(const std::string& folder) override;
  void put(const std::string& key, const byte_block& contents) override;
  void erase(const std::string& key) override;
  void set_location(const std::string& replica,
                    const std::optional<std::string>& location) override;
  caf::error start_copy(const std::string& replica, const std::string& name) override;
  std::string path_of(const std::optional<std::string>& location) const;

  real_cluster& cluster_;
  broker_info last_copy_;
  std::string last_name_server_;
};

} // namespace cafmq::scenario
