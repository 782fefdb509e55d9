#include "messages/replication_status.hpp"

namespace cafmq {

const char* name_of(broker_duty duty) {
  switch (duty) {
    case broker_duty::joining: return "joining";
    case broker_duty::leading: return "master";
    case broker_duty::pausing: return "handing over";
    case broker_duty::following: return "slave";
    case broker_duty::acting: return "standing in";
  }
  return "unknown";
}

} // namespace cafmq
