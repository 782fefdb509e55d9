#pragma once

#include <functional>
#include <string>
#include <vector>

#include "actors/broker/store/store_directory.hpp"
#include "messages/handles/broker.hpp"
#include "runtime/testing/simulation/deterministic_system.hpp"

namespace cafmq::scenario {

// Messages that wait for an operator, requested as the commands `dead-letter` and `transaction` do
// it. Time may pass meanwhile. Messages are given by their names, such as `shop 17`.

/// The dead letters of a group that were not resent.
std::vector<std::string> dead_letters_on(simulation::deterministic_system& system,
                                         const broker_handle& broker, const std::string& group);
/// Resends them, and returns those that the broker accepted.
std::vector<std::string> resend_dead_letters_on(simulation::deterministic_system& system,
                                                const broker_handle& broker,
                                                const std::string& group);
std::vector<std::string> parked_transactions_on(simulation::deterministic_system& system,
                                                const broker_handle& broker);
/// As `store truncated --resend` for a master's own store. Tells `sent` each message, and returns
/// whether there were any.
bool resend_truncated_on(simulation::deterministic_system& system, const broker_handle& broker,
                         store_directory& store, const std::function<void(std::string)>& sent);

} // namespace cafmq::scenario
