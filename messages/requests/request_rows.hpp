#pragma once

#include <caf/fwd.hpp>
#include <span>
#include <string_view>

#include "messages/message_carrier.hpp"
#include "messages/requests/request_traits.hpp"

// The table of requests at run time, for code that passes requests on without reading them.

namespace cafmq {

struct request_row {
  std::string_view name;
  const detail::message_functions* request;
  const detail::message_functions* response; ///< null: there is none
  request_receiver receiver;
  request_handling handling;
  request_senders senders;
};

std::span<const request_row> request_rows();

/// Null if there is no such row.
const request_row* find_request_row(std::string_view name);
const request_row* find_request_row(const caf::type_erased_tuple& message);

} // namespace cafmq
