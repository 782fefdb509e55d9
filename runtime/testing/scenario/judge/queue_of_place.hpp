#pragma once

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

inline message_place without_offset(message_place place) {
  place.offset = -1;
  return place;
}

} // namespace cafmq::scenario
