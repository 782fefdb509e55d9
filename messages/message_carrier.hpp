#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <cstddef>
#include <new>
#include <type_traits>
#include <typeinfo>
#include <utility>

// CAF carries a message in class templates with some fifty functions, which each file compiles
// again for each type that it sends. Our messages travel in three ordinary classes instead, which
// know a type by a table of functions. CAF calls `make_message` and `make_mailbox_element` without
// qualification, and so finds the overloads below. The wire format is the same, and both kinds of
// carrier can meet in one program.

namespace cafmq::detail {

struct message_functions {
  const std::type_info& type;
  std::size_t size;
  void (*copy)(void* to, const void* from);
  void (*move)(void* to, void* from);
  void (*destroy)(void*);

  // Null for a message that stays in its process.
  void (*make_default)(void*) = nullptr;
  caf::error (*load)(caf::deserializer&, void*) = nullptr;
  caf::error (*save)(caf::serializer&, void*) = nullptr;
  void (*print)(caf::detail::stringification_inspector&, void*) = nullptr;
};

template <class T>
struct lifetime_of {
  static_assert(alignof(T) <= alignof(std::max_align_t));

  static void copy(void* to, const void* from) { new (to) T(*static_cast<const T*>(from)); }
  static void move(void* to, void* from) { new (to) T(std::move(*static_cast<T*>(from))); }
  static void destroy(void* value) { static_cast<T*>(value)->~T(); }

  static constexpr message_functions functions{typeid(T), sizeof(T), copy, move, destroy};
};

/// Has a member `functions` for the types of message_list.hpp and of `CAFMQ_LOCAL_MESSAGE`.
template <class T>
struct carried {};

/// What a carrier's value is constructed from.
struct message_source {
  const message_functions& with;
  const void* value = nullptr; ///< null: the default
  bool may_move = false;
};

template <class T, class Plain = std::remove_cvref_t<T>>
using if_carried = decltype(&carried<Plain>::functions);

template <class T, class Plain = std::remove_cvref_t<T>>
message_source source_of(T&& value) {
  return {carried<Plain>::functions, &value, std::is_same_v<T, Plain>};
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
