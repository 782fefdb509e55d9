#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "runtime/testing/scenario/story.hpp"

namespace cafmq::scenario {

/// What a step is about.
enum class step_object : std::uint8_t {
  processes,
  brokers,
  disks, ///< of brokers and controllers
  links,
  groups,
  topic,
  producers,
  time, ///< the key's value is a duration
};

/// Flags for the rows of the table.
struct step_trait {
  enum : std::uint32_t {
    none = 0,
    virtual_only = 1U << 0,       ///< processes and relays cannot do it
    long_running = 1U << 1,       ///< it makes a scenario long-running, and needs a time in `at`
    needs_controllers = 1U << 2,  ///< in the scenario
    needs_tier = 1U << 3,         ///< a mistake with the tier
    needs_stopped_node = 1U << 4, ///< it changes files that a running node holds
    keeps_liveness = 1U << 5,     ///< the recommended cluster serves while one machine has it
    damages_file = 1U << 6,       ///< of a store
  };
};

/// One kind of step: how it looks in a file and in words, what it needs, and what it does.
struct step_form {
  deed what;
  std::string_view key; ///< `kill`
  step_object of;
  std::string_view amount; ///< the key of a number or a duration that it needs; empty: none
  std::string_view words;  ///< `{who} {is} killed`
  std::uint32_t traits = step_trait::none;
  /// What the key `for` adds. If that is the same kind of step, its amount is 0.
  std::optional<deed> ended_by{};
};

/// In the order of `deed`.
const std::vector<step_form>& step_forms();
const step_form& form_of(deed what);
/// Whether it has one of these flags.
inline bool has_trait(deed what, std::uint32_t traits) {
  return (form_of(what).traits & traits) != 0;
}

/// Whether the step can set the offsets or pops in a store back.
inline bool loses_metadata(deed what) {
  return what == deed::wipe_disk || what == deed::power_cut || what == deed::tear_disk
         || what == deed::force_site || what == deed::force_master || what == deed::restore
         || has_trait(what, step_trait::damages_file);
}

} // namespace cafmq::scenario
