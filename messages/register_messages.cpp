#include "messages/register_messages.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/sec.hpp>

#include "messages/client_consuming.hpp"
#include "messages/client_popping.hpp"
#include "messages/client_producing.hpp"
#include "messages/errors.hpp"
#include "messages/message_list.hpp"
#include "messages/reason_transport.hpp"
#include "messages/server_messages.hpp"

namespace cafmq {

namespace {

template <class T>
void make_default(void* place) {
  new (place) T();
}

template <class T, class Inspector>
typename Inspector::result_type inspect_value(Inspector& f, void* value) {
  return inspect(f, *static_cast<T*>(value));
}

/// CAF would zero the room for the log's bytes before it copies them.
template <>
caf::error inspect_value<log_piece>(caf::deserializer& f, void* value) {
  auto& piece = *static_cast<log_piece*>(value);
  auto* binary = dynamic_cast<caf::binary_deserializer*>(&f);
  if (binary == nullptr) return inspect(f, piece);
  auto& [from, bytes, end, confirmed, is_damaged, deletions] = piece;
  std::size_t size = 0;
  if (auto problem = f(from)) return problem;
  if (auto problem = f.begin_sequence(size)) return problem;
  if (size > binary->remaining()) return caf::sec::end_of_stream;
  const auto* first = reinterpret_cast<const std::uint8_t*>(binary->remainder().data());
  bytes = byte_block{byte_block::bytes(first, first + size)};
  binary->skip(size);
  return f(end, confirmed, is_damaged, deletions);
}

template <class T>
constexpr detail::message_functions functions_of() {
  auto result = detail::lifetime_of<T>::functions;
  result.make_default = make_default<T>;
  result.load = inspect_value<T>;
  result.save = inspect_value<T>;
  result.print = inspect_value<T>;
  return result;
}

} // namespace

#define CAFMQ_FUNCTIONS(name)                                                                      \
  constinit const detail::message_functions detail::carried<name>::functions = functions_of<name>();
CAFMQ_MESSAGES(CAFMQ_FUNCTIONS)

void register_messages(caf::actor_system_config& config) {
  struct named_message {
    const char* name;
    const detail::message_functions* with;
  };
#define CAFMQ_NAMED(name) {caf::type_name<name>::value, &detail::carried<name>::functions},
  static constexpr named_message all[] = {CAFMQ_MESSAGES(CAFMQ_NAMED)};
  for (const auto& one : all) {
    const auto make = [with = one.with] { return detail::carry_as_value({*with}); };
    config.type_names_by_rtti.emplace(one.with->type, one.name);
    config.value_factories_by_name.emplace(one.name, make);
    config.value_factories_by_rtti.emplace(one.with->type, make);
  }
  register_reason_reader(config);
  config.add_error_category(error_category,
                            [](std::uint8_t code, caf::atom_value, const caf::message& context) {
                              return sentence(caf::error{code, error_category, context});
                            });
}

} // namespace cafmq
