#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/broker/protocol/store_handles.hpp"
#include "actors/broker/store/store_view.hpp"
#include "messages/connector.hpp"

namespace caf {
class actor;
class actor_system;
} // namespace caf

namespace cafmq {

struct log_healer_parts {
  std::shared_ptr<const store_view> view;
  commit_log_handle commit_log;
  connector_handle connector;
  cold_reader_handle cold_reader;                ///< asks for messages that consumers wait for
  broker_handle broker;                          ///< knows the other members of its name
  std::map<std::int64_t, std::string> members{}; ///< their addresses in the broker's last life
};

/// Starts the actor that has records which the disk has damaged mended from the copies of other
/// members, as soon as one of them can be reached.
caf::actor spawn_log_healer(caf::actor_system& system, log_healer_parts parts);

} // namespace cafmq
