#pragma once

#include <caf/fwd.hpp>
#include <span>
#include <string_view>

#include "messages/message_carrier.hpp"
#include "messages/request_table.hpp"

// The table of requests at run time, for code that passes requests on without reading them.

namespace cafmq {

struct request_row {
  std::string_view name;          ///< as on the wire: "cafmq::get_lag"
  std::string_view response_name; ///< likewise, or "void"
  const detail::message_functions* request;
  const detail::message_functions* response; ///< null: there is none
  request_receiver receiver;
  capability required;
  request_handling handling;
  request_senders senders;
};

std::span<const request_row> request_rows();

/// Null if there is no such row.
const request_row* find_request_row(std::string_view name);
const request_row* find_request_row(const caf::type_erased_tuple& message);

} // namespace cafmq
