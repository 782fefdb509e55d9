#pragma once

#include <string>

#include "actors/name_server/route_table.hpp"
#include "actors/support/log.hpp"
#include "messages/errors.hpp"

// The errors for a broker that may not register.

namespace cafmq::name_server {

inline std::string named(const register_broker& broker) {
  return "broker " + broker.broker.value + " (id " + std::to_string(broker.broker_id) + ")";
}

inline caf::error refuse(const register_broker& broker, const std::string& why) {
  auto sentence =
    "broker " + broker.broker.value + " at " + broker.address + " cannot register: " + why;
  log::warn("broker-refused", sentence);
  return make_error(errc::broker_name_taken, sentence);
}

inline caf::error refuse_second(const register_broker& broker, const std::string& holder,
                                sign_of_life of_holder) {
  return refuse(broker, named(broker) + " already runs at " + holder
                          + (of_holder == sign_of_life::silent
                               ? ", but is not responding and may hold messages"
                               : std::string{})
                          + "; give one of them another brokerName or brokerId, or stop it");
}

inline caf::error check_registration(const route_table& routes, const register_broker& broker) {
  if (broker.broker.value.empty() || broker.address.empty() || broker.broker_id < 0)
    return make_error(errc::invalid_parameter, "a registration must name its broker and address");
  if (routes.examine(broker) != broker_claim::outdated) return {};
  return refuse(broker, "another master has since taken over, with a higher epoch than "
                          + std::to_string(broker.epoch));
}

} // namespace cafmq::name_server
