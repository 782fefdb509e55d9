#include "runtime/net/advertised_requests.hpp"

#include "messages/request_rows.hpp"

namespace cafmq {

namespace {

/// As `caf::actor_system::message_types` writes it.
std::string advertised_signature(const request_row& row) {
  return "caf::replies_to<" + std::string{row.name} + ">::with<" + std::string{row.response_name}
         + ">";
}

} // namespace

std::set<std::string> requests_of(capability_set capabilities) {
  std::set<std::string> result;
  for (const auto& row : request_rows())
    if (row.required != capability::none && capabilities.has(row.required))
      result.insert(advertised_signature(row));
  return result;
}

capability_set capabilities_in(const std::set<std::string>& requests) {
  capability_set found, missing;
  for (const auto& row : request_rows())
    (requests.contains(advertised_signature(row)) ? found : missing).add(row.required);
  return capability_set{found.bits() & ~missing.bits()};
}

} // namespace cafmq
