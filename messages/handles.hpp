#pragma once

// All handles with their messages, for applications. CafMQ's own files include those of one role.

#include "messages/handles/broker.hpp"
#include "messages/handles/controller.hpp"
#include "messages/handles/groups.hpp"
#include "messages/handles/name_server.hpp"
#include "messages/handles/replication.hpp"
#include "messages/handles/store.hpp"
#include "messages/server_messages.hpp"
