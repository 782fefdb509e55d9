#pragma once

// The definitions of all messages that servers take or send. Only the few source files that expand
// a whole table include it.

#include "messages/access.hpp"
#include "messages/admin.hpp"
#include "messages/client_addresses.hpp"
#include "messages/consuming.hpp"
#include "messages/controlling.hpp"
#include "messages/copying.hpp"
#include "messages/group_flow.hpp"
#include "messages/groups.hpp"
#include "messages/lag.hpp"
#include "messages/lite.hpp"
#include "messages/metadata_log.hpp"
#include "messages/name_server.hpp"
#include "messages/operations.hpp"
#include "messages/ordering.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/reachability.hpp"
#include "messages/replica_state.hpp"
#include "messages/scheduled.hpp"
#include "messages/sites.hpp"
#include "messages/store_findings.hpp"
#include "messages/storing.hpp"
#include "messages/transactions.hpp"
#include "messages/tunnel.hpp"
