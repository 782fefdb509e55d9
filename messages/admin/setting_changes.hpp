#pragma once

#include <string>
#include <vector>

#include "messages/operations.hpp"

namespace cafmq {

/// Changes all of these keys or none. Response: `settings_changed`, when the change is on disk and
/// in force. Errors: invalid_parameter, with a line for each fault; io_error.
struct change_settings {
  std::vector<std::string> assignments; ///< `key=value`; the section may be left out
  std::vector<std::string> resets{};    ///< keys that return to their configured values
  bool only_checks = false;
};
CAFMQ_INSPECT(change_settings, assignments, resets, only_checks)

struct setting_change {
  std::string key; ///< with its section
  std::string before;
  std::string after;

  bool operator==(const setting_change&) const = default;
};
CAFMQ_INSPECT(setting_change, key, before, after)

struct settings_changed {
  std::vector<setting_change> changes; ///< without keys that had the value already
};
CAFMQ_INSPECT(settings_changed, changes)

} // namespace cafmq
