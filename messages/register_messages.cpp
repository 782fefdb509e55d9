#include "messages/register_messages.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/sec.hpp>
#include <caf/type_erased_value.hpp>

#include "messages/errors.hpp"
#include "messages/wire/message_registry.hpp"
#include "messages/wire/unknown_message.hpp"
#include "messages/wire/wire_codec.hpp"

// CAF drops a message whose type it does not know, and its sender would wait for ever. So to CAF
// all our messages have one type. Its encoding is the name of the struct, and then the struct.

namespace cafmq {

namespace {

constexpr const char* caf_type_name = "cafmq";

/// Calls `read` with a reader of the source's bytes, and takes those that it has read.
template <class Read>
caf::error read_from(caf::deserializer& source, const Read& read) {
  auto* binary = dynamic_cast<caf::binary_deserializer*>(&source);
  if (binary == nullptr) return caf::sec::unknown_type;
  const auto size = binary->remaining();
  wire::reader from{{reinterpret_cast<const char*>(binary->remainder().data()), size}};
  std::string_view name;
  if (!from.read(name) || !read(name, from)) return caf::sec::end_of_stream;
  binary->skip(size - from.bytes_left());
  return {};
}

/// Becomes the struct that its input names.
class any_wire_value final : public caf::type_erased_value {
public:
  caf::error load(caf::deserializer& source) override {
    return read_from(source, [this](std::string_view name, wire::reader& from) {
      if (const auto* with = wire::find_struct(name)) {
        value_ = detail::carry_as_value({*with});
        return with->read(from, value_->get_mutable());
      }
      value_ = detail::carry_as_value(detail::source_of(unknown_message{std::string{name}}));
      std::string_view fields;
      return from.read(fields);
    });
  }

  void* get_mutable() override { return value_->get_mutable(); }
  const void* get() const override { return value_->get(); }
  caf::rtti_pair type() const override { return value_->type(); }
  caf::error save(caf::serializer& sink) const override { return value_->save(sink); }
  std::string stringify() const override { return value_->stringify(); }
  caf::type_erased_value_ptr copy() const override { return value_->copy(); }

private:
  caf::type_erased_value_ptr value_; // CAF loads it before any other call
};

} // namespace

caf::error detail::inspect_wire(caf::serializer& sink, const message_functions& with, void* value) {
  auto* binary = dynamic_cast<caf::binary_serializer*>(&sink);
  if (with.write == nullptr || binary == nullptr || binary->write_pos() != binary->buf().size())
    return caf::sec::unknown_type;
  wire::writer to{binary->buf()};
  to.write(with.name);
  with.write(to, value);
  binary->seek(binary->buf().size());
  return {};
}

caf::error detail::inspect_wire(caf::deserializer& source, const message_functions& with,
                                void* value) {
  return read_from(source, [&](std::string_view name, wire::reader& from) {
    return with.read != nullptr && name == with.name && with.read(from, value);
  });
}

void detail::inspect_wire(caf::detail::stringification_inspector& printer,
                          const message_functions& with, void* value) {
  with.print(printer, value);
}

void register_messages(caf::actor_system_config& config) {
  for (const auto& [name, with] : wire::all_structs())
    config.type_names_by_rtti.emplace(with->type, caf_type_name);
  config.value_factories_by_name.emplace(caf_type_name, []() -> caf::type_erased_value_ptr {
    return std::make_unique<any_wire_value>();
  });
  config.add_error_category(error_category,
                            [](std::uint8_t code, caf::atom_value, const caf::message& context) {
                              return sentence(caf::error{code, error_category, context});
                            });
}

} // namespace cafmq
