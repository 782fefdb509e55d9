#include "messages/request_rows.hpp"

#include <algorithm>
#include <array>
#include <caf/type_erased_tuple.hpp>

#include "messages/message_list.hpp"
#include "messages/transactions.hpp"

namespace cafmq {

namespace {

template <class Request>
constexpr request_row make_request_row() {
  using traits = request_traits<Request>;
  using response = typename traits::response;
  static_assert(traits::senders != request_senders::anyone
                  || traits::receiver == request_receiver::name_server,
                "a broker serves nothing without a user");
  request_row row{caf::type_name<Request>::value,
                  "void",
                  &detail::carried<Request>::functions,
                  nullptr,
                  traits::receiver,
                  traits::required,
                  traits::handling,
                  traits::senders};
  if constexpr (!std::is_same_v<response, no_response>) {
    row.response_name = caf::type_name<response>::value;
    row.response = &detail::carried<response>::functions;
  }
  return row;
}

template <class... Requests>
constexpr auto make_request_rows(request_list<Requests...>) {
  return std::array{make_request_row<Requests>()...};
}

constexpr auto all_request_rows = make_request_rows(all_requests{});

} // namespace

std::span<const request_row> request_rows() { return all_request_rows; }

const request_row* find_request_row(std::string_view name) {
  const auto* found = std::ranges::find(all_request_rows, name, &request_row::name);
  return found == all_request_rows.end() ? nullptr : found;
}

const request_row* find_request_row(const caf::type_erased_tuple& message) {
  if (message.size() != 1) return nullptr;
  for (const auto& row : all_request_rows)
    if (message.matches(0, 0, &row.request->type)) return &row;
  return nullptr;
}

} // namespace cafmq
