#pragma once

#include <string_view>
#include <type_traits>

#include "actors/rules/change_text.hpp"
#include "messages/remoting/native_request.hpp"
#include "messages/requests/all_requests.hpp"

namespace cafmq::gateway {

/// Whether the session of `Server` takes it in a `request_code::native_request`. A broker also
/// takes the requests for its controllers.
template <request_receiver Server, class Request>
inline constexpr bool is_native_operation = (request_traits<Request>::receiver
                                             == request_receiver::name_server)
                                            == (Server == request_receiver::name_server);

template <request_receiver Server, class Request, class Serve>
bool serve_if_named([[maybe_unused]] std::string_view type, [[maybe_unused]] const Serve& serve) {
  if constexpr (is_native_operation<Server, Request>) {
    static_assert((request_traits<Request>::handling == request_handling::audited)
                    == administrative_change<Request>,
                  "a request has a change_text exactly if its row says audited");
    if (type == remoting::native_type<Request>) {
      serve(std::type_identity<Request>{});
      return true;
    }
  }
  return false;
}

/// Calls `serve` with the `std::type_identity` of the request named `type`. False: `Server` has no
/// such operation.
template <request_receiver Server, class... Requests, class Serve>
bool serve_native_operation(request_list<Requests...>, std::string_view type, const Serve& serve) {
  return (serve_if_named<Server, Requests>(type, serve) || ...);
}

} // namespace cafmq::gateway
