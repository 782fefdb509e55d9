#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "messages/message_carrier.hpp"

namespace cafmq {

/// A new master names the other replicas to its clock check. The response, an empty one, comes once
/// a second clock is known, so that it dates no message by its own clock alone.
struct await_second_clock {
  std::map<std::int64_t, std::string> replicas{};
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::await_second_clock)
