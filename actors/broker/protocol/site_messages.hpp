#pragma once

#include <string>

#include "messages/message_carrier.hpp"
#include "messages/site_role.hpp"

namespace cafmq {

/// To the metadata store. Response: `metadata_saved`, on disk.
struct save_site_role {
  std::string site;
  site_role role;
};

/// To the role coordinator of a master with controllers: it stores nothing from now on, but keeps
/// its role, so that no other replica is elected. Response: `stood_down`. Error: is_slave.
struct stand_down {};

struct stood_down {
  site_handover handover;
};

} // namespace cafmq

CAFMQ_LOCAL_MESSAGE(cafmq::save_site_role)
CAFMQ_LOCAL_MESSAGE(cafmq::stand_down)
CAFMQ_LOCAL_MESSAGE(cafmq::stood_down)
