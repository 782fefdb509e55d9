#pragma once

#include <cstdint>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// What has become of a pop on the broker's side.
enum class pop_fate : std::uint8_t {
  discarded, ///< an operator has reset the group since
  unsaved,   ///< a fault may have taken it
  saved,     ///< its message must not expire
};

/// Pre: `pop` is the `begun` event of a pop consumer of `group` in `run`.
pop_fate fate_of_pop(const event& pop, const std::string& group, const story& of,
                     const chronicle& run);

} // namespace cafmq::scenario
