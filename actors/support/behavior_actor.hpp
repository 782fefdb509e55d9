#pragma once

#include <caf/behavior.hpp>
#include <caf/deduce_mpi.hpp>
#include <caf/typed_behavior.hpp>
#include <utility>

#include "messages/handles/typed_handle.hpp"

namespace cafmq {

namespace detail {

template <class Clause, class... Others>
constexpr void require_clause() {
  static_assert(is_among<Clause, Others...>,
                "this clause has no handler, or this handler has no clause");
}

template <class... Declared, class... Handled>
constexpr void require_same_clauses(caf::detail::type_list<Declared...>,
                                    caf::detail::type_list<Handled...>) {
  (require_clause<Declared, Handled...>(), ...);
  (require_clause<Handled, Declared...>(), ...);
  static_assert(sizeof...(Declared) == sizeof...(Handled), "each clause needs exactly one handler");
}

} // namespace detail

/// The behavior of an actor with many handlers. CAF's own check recurses once for each pair of
/// handlers that is not in the order of the interface, which exceeds the compilers' limits.
template <class Handle, class... Handlers>
typename Handle::behavior_type checked_behavior(Handlers... handlers) {
  detail::require_same_clauses(typename Handle::signatures{},
                               caf::detail::type_list<caf::deduce_mpi_t<Handlers>...>{});
  auto result = Handle::behavior_type::make_empty_behavior();
  result.unbox().assign(std::move(handlers)...);
  return result;
}

} // namespace cafmq
