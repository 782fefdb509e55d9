#pragma once

#include <string>

#include "messages/ids.hpp"

namespace cafmq {

/// `list`: the setting retiredBrokers.
inline bool is_retired_by(std::string list, const broker_name& broker) {
  std::erase(list, ' ');
  return ("," + list + ",").find("," + broker.value + ",") != std::string::npos;
}

} // namespace cafmq
