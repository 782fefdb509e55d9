#pragma once

// All messages with their type ids. A file that includes the messages it uses needs only
// message_list.hpp.

#include "messages/access.hpp"
#include "messages/admin.hpp"
#include "messages/byte_block.hpp"
#include "messages/client.hpp"
#include "messages/client_consuming.hpp"
#include "messages/client_popping.hpp"
#include "messages/client_producing.hpp"
#include "messages/consuming.hpp"
#include "messages/controlling.hpp"
#include "messages/copying.hpp"
#include "messages/figures.hpp"
#include "messages/groups.hpp"
#include "messages/lite.hpp"
#include "messages/message.hpp"
#include "messages/message_list.hpp"
#include "messages/metadata_log.hpp"
#include "messages/name_server.hpp"
#include "messages/operations.hpp"
#include "messages/popping.hpp"
#include "messages/producing.hpp"
#include "messages/replication.hpp"
#include "messages/storing.hpp"
#include "messages/topic.hpp"
#include "messages/transactions.hpp"
