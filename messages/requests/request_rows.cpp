#include "messages/requests/request_rows.hpp"

#include <algorithm>
#include <array>
#include <caf/type_erased_tuple.hpp>

#include "messages/requests/all_requests.hpp"
#include "messages/wire/message_registry.hpp"

namespace cafmq {

namespace {

template <class Request>
request_row make_request_row(std::string_view name, std::string_view response) {
  using traits = request_traits<Request>;
  static_assert(traits::senders != request_senders::anyone
                  || traits::receiver == request_receiver::name_server,
                "a broker serves nothing without a user");
  return {name,
          wire::find_struct(name),
          wire::find_struct(response),
          traits::receiver,
          traits::handling,
          traits::senders};
}

} // namespace

std::span<const request_row> request_rows() {
#define CAFMQ_ROW(name, reply, ...) make_request_row<name>(#name, #reply),
  static const std::array rows{CAFMQ_REQUESTS(CAFMQ_ROW)};
#undef CAFMQ_ROW
  return rows;
}

const request_row* find_request_row(std::string_view name) {
  const auto rows = request_rows();
  const auto found = std::ranges::find(rows, name, &request_row::name);
  return found == rows.end() ? nullptr : &*found;
}

const request_row* find_request_row(const caf::type_erased_tuple& message) {
  if (message.size() != 1) return nullptr;
  for (const auto& row : request_rows())
    if (message.matches(0, 0, &row.request->type)) return &row;
  return nullptr;
}

} // namespace cafmq
