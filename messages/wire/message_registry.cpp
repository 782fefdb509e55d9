// The only file that compiles the codec for each wire struct. It is in no unity group, because the
// macro must precede all messages.

#define CAFMQ_DEFINE_WIRE(name)                                                                    \
  const detail::message_functions& wire_functions(std::type_identity<name>) {                      \
    return wire::functions_of<name>;                                                               \
  }                                                                                                \
  const bool is_registered_##name = wire::add_struct(wire::functions_of<name>);

#include "messages/wire/message_registry.hpp"

#include <caf/detail/stringification_inspector.hpp>
#include <cassert>

#include "messages/wire/wire_codec.hpp"

namespace cafmq::wire {

namespace {

std::map<std::string_view, const detail::message_functions*>& structs() {
  static std::map<std::string_view, const detail::message_functions*> all;
  return all;
}

bool add_struct(const detail::message_functions& with) noexcept {
  const bool is_new = structs().emplace(with.name, &with).second;
  assert(is_new);
  return is_new;
}

template <class T>
constexpr detail::message_functions make_functions() {
  auto result = detail::lifetime_of<T>::functions;
  result.name = wire_name(std::type_identity<T>{});
  result.make_default = [](void* place) { new (place) T(); };
  result.write = [](writer& to, const void* value) { to.write(*static_cast<const T*>(value)); };
  result.read = [](reader& from, void* value) { return from.read(*static_cast<T*>(value)); };
  result.print = [](caf::detail::stringification_inspector& printer, void* value) {
    with_fields(*static_cast<T*>(value), [&](auto&... field) {
      printer(caf::meta::type_name(wire_name(std::type_identity<T>{}).data()), field...);
    });
  };
  return result;
}

template <class T>
constexpr detail::message_functions functions_of = make_functions<T>();

} // namespace

const std::map<std::string_view, const detail::message_functions*>& all_structs() {
  return structs();
}

const detail::message_functions* find_struct(std::string_view name) {
  const auto found = structs().find(name);
  return found == structs().end() ? nullptr : found->second;
}

} // namespace cafmq::wire

#include "messages/wire/all_messages.hpp"
