#pragma once

#include <string>
#include <vector>

#include "messages/wire.hpp"

namespace cafmq {

/// Changes all of these keys or none. Response: `settings_changed`, when the change is on disk and
/// in force. Errors: invalid_parameter, with a line for each fault; io_error.
struct change_settings {
  std::vector<std::string> assignments; ///< `key=value`; the section may be left out
  std::vector<std::string> resets{};    ///< keys that return to their configured values
  bool only_checks = false;
};
CAFMQ_WIRE(change_settings)

struct setting_change {
  std::string key; ///< with its section
  std::string before;
  std::string after;

  bool operator==(const setting_change&) const = default;
};
CAFMQ_WIRE(setting_change)

struct settings_changed {
  std::vector<setting_change> changes; ///< without keys that had the value already
};
CAFMQ_WIRE(settings_changed)

} // namespace cafmq
