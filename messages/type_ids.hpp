#pragma once

// All messages with their type ids, for applications. CafMQ's own files include the messages that
// they use.

#include "messages/client.hpp"
#include "messages/client_consuming.hpp"
#include "messages/client_popping.hpp"
#include "messages/client_producing.hpp"
#include "messages/handles.hpp"
#include "messages/message_list.hpp"
