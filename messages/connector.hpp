#pragma once

#include <string>

#include "messages/handles/broker.hpp"
#include "messages/handles/controller.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/ids.hpp"
#include "messages/message_carrier.hpp"

// The connector of a process dials for its clients and nodes.

namespace cafmq {

/// To the connector: who answers at this address, host:port? Answer: `controller_link`.
struct connect_controller {
  std::string address;
};

/// To the connector: who answers at this address, host:port? Answer: `name_server_link`, after a
/// checked handshake. Error: broker_not_exist with a sentence when nobody (suitable) answers within
/// the connect timeout.
struct connect_name_server {
  std::string address;
};

struct name_server_link {
  name_server_handle handle;
  /// False: the handle translates to the remoting protocol. For a node, the server is Apache's
  /// then.
  bool is_native = true;
};

/// To the connector, likewise. Answer: `broker_link`.
struct connect_broker {
  std::string address;
};

struct broker_link {
  broker_handle handle;
  bool is_native = true; ///< as in `name_server_link`
};

struct controller_link {
  controller_handle handle;
};

/// The connector of a process.
using connector_handle =
  typed_handle<name_server_link(connect_name_server), broker_link(connect_broker),
               controller_link(connect_controller)>;

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::connect_name_server)
CAFMQ_LOCAL_MESSAGE(cafmq::name_server_link)
CAFMQ_LOCAL_MESSAGE(cafmq::connect_broker)
CAFMQ_LOCAL_MESSAGE(cafmq::broker_link)
CAFMQ_LOCAL_MESSAGE(cafmq::controller_link)
CAFMQ_LOCAL_MESSAGE(cafmq::connect_controller)
