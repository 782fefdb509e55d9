#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/config_fault.hpp"
#include "config/field_table.hpp"
#include "config/settings.hpp"
#include "messages/admin/setting_changes.hpp"

namespace cafmq {

/// Whether a running node obeys a new value of this key.
bool is_live(const config_field& field);

/// Whether a value that is set at run time for this `section.key` holds for all replicas of a
/// broker. The others describe a machine.
bool is_shared_key(std::string_view key);

/// The key with its section, if one value can hold for all brokers of a cluster; else empty.
std::string cluster_key_of(std::string_view key);

/// A fault for each key that differs and is not live. The section `client` does not count, nor
/// controllerJoin, which matters only at a start.
std::vector<config_fault> restart_faults(const settings& running, const settings& wanted);

/// The settings of a running node: what is configured, and on top of it what operators have set
/// since. The later of the two wins, so editing a key in the file ends what was set for it.
class settings_overlay {
public:
  struct entry {
    std::string value;
    std::string replaces; ///< the configured value when it was set

    bool operator==(const entry&) const = default;
  };
  using entries = std::map<std::string, entry>; ///< by `section.key`

  /// With faults, nothing has changed.
  struct outcome {
    std::vector<config_fault> faults;
    std::vector<setting_change> changes{};
  };

  explicit settings_overlay(const settings& configured)
      : configured_(configured), in_force_(configured) {}

  const settings& in_force() const { return in_force_; }
  const entries& stored() const { return entries_; }

  /// At a start, with what an earlier run has stored.
  outcome restore(entries stored);
  outcome change(const change_settings& wanted);
  /// The configuration was read again.
  outcome reload(const settings& configured);

  /// What the other replicas are to use, if they had `before` and `wanted` was carried out since.
  /// It includes values that were set but equal the configuration here, because theirs may differ.
  std::map<std::string, std::string> shared(std::map<std::string, std::string> before,
                                            const change_settings& wanted = {}) const;

  static std::string write(const entries& stored);
  static std::optional<entries> read(std::string_view text);

private:
  outcome settle(const settings& configured, entries wanted);

  settings configured_;
  entries entries_;
  settings in_force_;
};

} // namespace cafmq
