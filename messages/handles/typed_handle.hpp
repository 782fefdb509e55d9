#pragma once

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <type_traits>

#include "messages/message_list.hpp"
#include "messages/request_table.hpp"

// A handle needs only the names of its messages. The header of a role includes the messages of its
// main interface; a file includes the others where it uses them, so that few files depend on each.

namespace cafmq {

/// A handle written as signatures: `typed_handle<reply(request), void(notice)>`.
namespace detail {
template <class Signature>
struct clause;
template <class Request>
struct clause<void(Request)> {
  using type = caf::reacts_to<Request>;
};
template <class Reply, class Request>
struct clause<Reply(Request)> {
  using type = typename caf::replies_to<Request>::template with<Reply>;
};
} // namespace detail

template <class... Signatures>
using typed_handle = caf::typed_actor<typename detail::clause<Signatures>::type...>;

/// `Handle` plus what the actor says to itself, or hears only inside its broker.
template <class Handle, class... Signatures>
using extended_handle =
  typename Handle::template extend<typename detail::clause<Signatures>::type...>;

namespace detail {

template <class Request, class Response = typename request_traits<Request>::response>
using clause_of_row =
  typename clause<std::conditional_t<std::is_same_v<Response, no_response>, void, Response>(
    Request)>::type;

/// `std::is_same_v` would be instantiated for thousands of pairs in each unit.
template <class Clause, class... Clauses>
inline constexpr bool is_among = (__is_same(Clause, Clauses) || ...);

template <class Handle, request_receiver Server, class Requests>
struct add_requests {
  using type = Handle;
};
template <class... Clauses, request_receiver Server, class First, class... Rest>
struct add_requests<caf::typed_actor<Clauses...>, Server, request_list<First, Rest...>>
    : add_requests<std::conditional_t<is_received_by(request_traits<First>::receiver, Server)
                                        && !is_among<clause_of_row<First>, Clauses...>,
                                      caf::typed_actor<Clauses..., clause_of_row<First>>,
                                      caf::typed_actor<Clauses...>>,
                   Server, request_list<Rest...>> {};

} // namespace detail

/// `Handle` plus the requests that the table has for `Server`.
template <class Handle, request_receiver Server>
using with_requests = typename detail::add_requests<Handle, Server, all_requests>::type;

} // namespace cafmq
