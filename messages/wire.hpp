#pragma once

#include <string_view>
#include <type_traits>

// Includes nothing of CAF, so that programs without actors can use these types.
namespace caf {
class error;
class serializer;
class deserializer;
namespace detail {
class stringification_inspector;
}
} // namespace caf

namespace cafmq::detail {

struct message_functions;

template <class T>
concept wire_struct = requires {
  wire_name(std::type_identity<T>{});
};

caf::error inspect_wire(caf::serializer& sink, const message_functions& with, void* value);
caf::error inspect_wire(caf::deserializer& source, const message_functions& with, void* value);
void inspect_wire(caf::detail::stringification_inspector& printer, const message_functions& with,
                  void* value);

} // namespace cafmq::detail

namespace cafmq {

/// For CAF, which needs it where an application puts a wire struct into a message of its own.
template <class Inspector, detail::wire_struct T>
typename Inspector::result_type inspect(Inspector& f, T& x) {
  return detail::inspect_wire(f, wire_functions(std::type_identity<T>{}), &x);
}

} // namespace cafmq

// wire/message_registry.cpp defines this macro before it includes all messages.
#ifndef CAFMQ_DEFINE_WIRE
#define CAFMQ_DEFINE_WIRE(name)
#endif

/// Follows a struct that is sent to other processes, as a message or as a part of one. All its
/// fields are sent, in their order. Add a field at the end, with a default that means what a peer
/// without it does. Never remove, move or retype one: docs/internals/protocols.md.
#define CAFMQ_WIRE(name)                                                                           \
  constexpr std::string_view wire_name(std::type_identity<name>) { return #name; }                 \
  const detail::message_functions& wire_functions(std::type_identity<name>);                       \
  CAFMQ_DEFINE_WIRE(name)
