#pragma once

#include <cstdint>

#include "actors/rules/name_rules.hpp"
#include "messages/client.hpp"
#include "messages/errors.hpp"

// A broker must hear of a subscription to hold its messages. So a consumer of a topic that no
// broker serves joins all brokers, as Apache's push consumers do through their retry topic.

namespace cafmq {

/// Its route lists all brokers. Consumers watch it only for the links.
inline topic_name topic_of_all_brokers() { return {std::string{self_test_topic}}; }

inline bool is_absent(const topic_view& view) {
  return view.problem == static_cast<std::uint8_t>(errc::topic_not_exist);
}

} // namespace cafmq
