#pragma once

#include <string>

#include "messages/message_carrier.hpp"

namespace cafmq {

/// An actor gets it in the place of a message that only a later release knows.
struct unknown_message {
  std::string name;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::unknown_message)
