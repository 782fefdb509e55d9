#pragma once

#include <caf/replies_to.hpp>
#include <caf/typed_actor.hpp>
#include <type_traits>

#include "messages/message_carrier.hpp"
#include "messages/requests/request_traits.hpp"

// A handle needs only the names of its messages. A file includes those that it uses, so that few
// files depend on each.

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

template <class Handle, class... Requests>
auto add_requests(request_list<Requests...>) ->
  typename Handle::template extend<clause_of_row<Requests>...>;

} // namespace detail

/// `Handle` plus the requests of a table.
template <class Handle, class Requests>
using with_requests = decltype(detail::add_requests<Handle>(Requests{}));

/// Argument-dependent lookup finds it for our types, also for those that are only declared.
template <class T>
void is_in_cafmq(T*);

} // namespace cafmq

namespace caf {

template <class T>
struct mpi_field_access;

/// Names a message in a handle's interface. CAF's own version needs the message's definition.
template <class T>
requires requires(T* type) { is_in_cafmq(type); }
struct mpi_field_access<T> {
  std::string operator()(const auto&) const { return typeid(T*).name(); }
};

/// Whether a handle converts to a narrower one. CAF's own version instantiates a template for each
/// pair of clauses, which takes seconds for a broker's handle.
template <class Request, class Response, class... Narrow, class... Wide>
requires requires(Request* type) { is_in_cafmq(type); }
struct detail::tl_subset_of<
  detail::type_list<typed_mpi<detail::type_list<Request>, Response>, Narrow...>,
  detail::type_list<Wide...>>
    : std::bool_constant<(
        cafmq::detail::is_among<typed_mpi<detail::type_list<Request>, Response>, Wide...> && ...
        && cafmq::detail::is_among<Narrow, Wide...>)> {};

} // namespace caf
