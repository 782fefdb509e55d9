#include "messages/reason_transport.hpp"

#include <algorithm>
#include <caf/actor_system_config.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/deserializer.hpp>
#include <caf/detail/tuple_vals.hpp>
#include <caf/detail/type_erased_value_impl.hpp>
#include <caf/message.hpp>
#include <memory>
#include <string_view>
#include <utility>

namespace cafmq {

namespace {

// Each type name follows a 16-bit zero and its length.
constexpr std::string_view error_payload_start{"\0\0\0\x0A@<>+@error", 14};
constexpr std::size_t bytes_before_sentence =
  error_payload_start.size() + sizeof(errc) + sizeof(caf::atom_value) + 3 + sizeof("@<>+@str") - 1;
constexpr std::size_t basp_header_bytes = 32;
constexpr std::string_view reason_reader_name = "reason";
static_assert(reason_reader_name.size() == std::string_view{"@error"}.size());

/// Whether the sentence that `sink` takes next ends a BASP payload. The header is still zero,
/// because CAF writes it last.
bool ends_basp_payload(const caf::serializer& sink) {
  constexpr auto size = basp_header_bytes + bytes_before_sentence;
  const auto* binary = dynamic_cast<const caf::binary_serializer*>(&sink);
  if (binary == nullptr || binary->write_pos() < size) return false;
  const std::string_view written{binary->buf().data() + binary->write_pos() - size, size};
  return written.find_first_not_of('\0') >= basp_header_bytes
         && written.substr(basp_header_bytes).starts_with(error_payload_start);
}

/// To CAF it is a tuple of one string.
class context_with_reason final : public caf::detail::tuple_vals<std::string> {
public:
  context_with_reason(std::string text, error_reason why)
      : tuple_vals(std::move(text)), reason_(why) {}

  using tuple_vals::copy;

  error_reason reason() const { return reason_; }

  context_with_reason* copy() const override {
    return new context_with_reason{get_as<std::string>(0), reason_};
  }

  caf::error save(std::size_t index, caf::serializer& sink) const override {
    const bool has_trailer = ends_basp_payload(sink);
    if (auto problem = tuple_vals::save(index, sink)) return problem;
    auto trailer = static_cast<std::uint16_t>(reason_);
    return has_trailer ? sink.apply(trailer) : caf::error{};
  }

private:
  error_reason reason_;
};

class reason_reader final : public caf::detail::type_erased_value_impl<caf::error> {
public:
  caf::error load(caf::deserializer& source) override {
    if (auto problem = type_erased_value_impl::load(source)) return problem;
    auto& value = *static_cast<caf::error*>(get_mutable());
    std::uint16_t trailer = 0;
    const bool has_trailer = !source.apply(trailer); // else the sentence has ended like one
    if (has_trailer && value && value.category() == error_category)
      value =
        error_with_reason(code_of(value), static_cast<error_reason>(trailer), sentence(value));
    return {};
  }
};

} // namespace

caf::error error_with_reason(errc code, error_reason reason, std::string sentence) {
  return {static_cast<std::uint8_t>(code), error_category,
          caf::message{caf::detail::message_data::cow_ptr{
            new context_with_reason{std::move(sentence), reason}, false}}};
}

caf::error error_of_released_peer(errc code, std::string sentence) {
  return {static_cast<std::uint8_t>(code), error_category, caf::make_message(std::move(sentence))};
}

std::optional<error_reason> carried_reason(const caf::error& x) {
  if (!x) return std::nullopt;
  const auto* context = dynamic_cast<const context_with_reason*>(x.context().cvals().get());
  if (context == nullptr) return std::nullopt;
  return context->reason();
}

bool has_reason_trailer(std::span<const char> payload) {
  const std::string_view bytes{payload.data(), payload.size()};
  return bytes.size() > bytes_before_sentence && bytes.starts_with(error_payload_start)
         && bytes[bytes.size() - 2] == '\0';
}

void select_reason_reader(std::span<char> payload) {
  std::ranges::copy(reason_reader_name,
                    &payload[error_payload_start.size() - reason_reader_name.size()]);
}

void register_reason_reader(caf::actor_system_config& config) {
  config.value_factories_by_name.emplace(reason_reader_name, []() -> caf::type_erased_value_ptr {
    return std::make_unique<reason_reader>();
  });
}

} // namespace cafmq
