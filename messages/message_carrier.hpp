#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <caf/type_id.hpp>
#include <cstddef>
#include <new>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include "messages/wire.hpp"

// CAF carries a message in class templates with some fifty functions, which each file compiles
// again for each type that it sends. Our messages travel in three ordinary classes instead, which
// know a type by a table of functions. CAF calls `make_message` and `make_mailbox_element` without
// qualification, and so finds the overloads below. The wire format is the same, and both kinds of
// carrier can meet in one program.

namespace cafmq::wire {
class reader;
class writer;
} // namespace cafmq::wire

namespace cafmq::detail {

struct message_functions {
  const std::type_info& type;
  std::size_t size;
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void*);

  // Empty for a message that stays in its process.
  std::string_view name{};
  void (*make_default)(void*) = nullptr;
  bool (*read)(wire::reader&, void*) = nullptr;
  void (*write)(wire::writer&, const void*) = nullptr;
  void (*print)(caf::detail::stringification_inspector&, void*) = nullptr;
};

template <class T>
struct lifetime_of {
  static_assert(alignof(T) <= alignof(std::max_align_t));

  static void copy(void* to, const void* from) { new (to) T(*static_cast<const T*>(from)); }
  static void move(void* to, void* from) { new (to) T(std::move(*static_cast<T*>(from))); }
  static void destroy(void* value) { static_cast<T*>(value)->~T(); }

  static constexpr message_functions functions{typeid(T), sizeof(T), copy, move, destroy};
  static const message_functions& get() { return functions; }
};

/// Has a member `get` for the types of `CAFMQ_WIRE` and of `CAFMQ_LOCAL_MESSAGE`.
template <class T>
struct carried {};

template <wire_struct T>
struct carried<T> {
  static const message_functions& get() { return wire_functions(std::type_identity<T>{}); }
};

/// What a carrier's value is constructed from.
struct message_source {
  const message_functions& with;
  const void* value = nullptr; ///< null: the default
  bool may_move = false;
};

template <class T, class Plain = std::remove_cvref_t<T>>
using if_carried = decltype(&carried<Plain>::get);

template <class T, class Plain = std::remove_cvref_t<T>>
message_source source_of(T&& value) {
  return {carried<Plain>::get(), &value, std::is_same_v<T, Plain>};
}

caf::type_erased_value_ptr carry_as_value(const message_source& from);
caf::message carry_as_message(const message_source& from);
caf::mailbox_element_ptr carry_to_mailbox(caf::strong_actor_ptr&& sender, caf::message_id id,
                                          caf::mailbox_element::forwarding_stack&& stages,
                                          const message_source& from);

} // namespace cafmq::detail

namespace cafmq {

template <class T, class = detail::if_carried<T>>
caf::message make_message(T&& value) {
  return detail::carry_as_message(detail::source_of(std::forward<T>(value)));
}

} // namespace cafmq

namespace caf {

using cafmq::make_message;

/// CAF 0.17 only checks that there is one. It lies far above `first_custom_type_id`, where the
/// types of an application begin.
template <cafmq::detail::wire_struct T>
struct type_id<T> {
  static constexpr type_id_t value = 47'000;
};

template <class T, class = cafmq::detail::if_carried<T>>
mailbox_element_ptr make_mailbox_element(strong_actor_ptr sender, message_id id,
                                         mailbox_element::forwarding_stack stages, T&& value) {
  return cafmq::detail::carry_to_mailbox(std::move(sender), id, std::move(stages),
                                         cafmq::detail::source_of(std::forward<T>(value)));
}

} // namespace caf

/// Declares a message that never leaves its process. Use it outside all namespaces.
#define CAFMQ_LOCAL_MESSAGE(type)                                                                  \
  CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)                                                              \
  template <>                                                                                      \
  struct cafmq::detail::carried<type> : cafmq::detail::lifetime_of<type> {};
