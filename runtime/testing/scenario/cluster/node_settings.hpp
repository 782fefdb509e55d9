#pragma once

#include <caf/expected.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/settings.hpp"
#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// `defaults` with the settings of the process `name`. Error: config_invalid.
caf::expected<settings> configured(settings defaults, const std::string& name,
                                   const std::vector<std::string>& overrides);

/// The settings of a scenario's nodes, without addresses, paths and keys. The simulation, real
/// processes and `cluster start` all get them here.
class node_settings {
public:
  /// `of` must outlive it. `defaults` apply where a broker sets nothing.
  node_settings(const story& of, broker_config defaults)
      : scenario_(of), defaults_(std::move(defaults)) {}

  /// For the next start of a name server, controller or broker. Error: config_invalid.
  caf::expected<settings> of(const std::string& node) const;
  /// Whether a first election cannot wait for the other replicas, because some node starts later.
  bool elects_first_replica_alone() const;
  bool uses_controllers(const std::string& broker) const;
  /// Applies a step `configure` or `joinControllers` to a broker, or `wipeDisk` to a controller.
  void change(const step& what, const std::string& broker);

private:
  /// New controllers would wait for its third replica.
  bool has_pair_with_quorum() const;
  caf::expected<settings> of_broker(const broker_role& broker,
                                    std::vector<std::string> given) const;

  const story& scenario_;
  broker_config defaults_;
  std::map<std::string, std::vector<std::string>> changed_; ///< by broker process
  std::set<std::string> joined_, wiped_;
};

} // namespace cafmq::scenario
