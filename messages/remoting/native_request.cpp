#include "messages/remoting/native_request.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/sec.hpp>
#include <vector>

#include "messages/reason_transport.hpp"
#include "messages/remoting/refusal.hpp"
#include "messages/remoting/request_fields.hpp"
#include "messages/request_rows.hpp"

namespace cafmq::remoting {

namespace {

constexpr caf::execution_unit* no_context = nullptr;

/// CAF's deserializer allocates whatever a length says. This one also refuses what no request has:
/// dynamically typed values and wide strings.
class bounded_deserializer final : public caf::deserializer {
public:
  bounded_deserializer(std::string_view body, std::size_t sequences_max)
      : source_(no_context, body.data(), body.size()), sequences_left_(sequences_max) {}

  bool is_at_end() const { return source_.remaining() == 0; }

  caf::error begin_object(std::uint16_t&, std::string&) override { return unsupported(); }
  caf::error end_object() override { return {}; }
  caf::error begin_sequence(std::size_t& size) override {
    // CAF would shift beyond the width of its integer for a longer length.
    constexpr int length_bits = 35, bits_per_byte = 7;
    size = 0;
    std::uint8_t byte = 0x80;
    for (int shift = 0; (byte & 0x80) != 0; shift += bits_per_byte) {
      if (shift == length_bits || source_.apply(byte)) return caf::sec::end_of_stream;
      size |= std::size_t{byte & 0x7FU} << shift;
    }
    if (size > source_.remaining() || sequences_left_ == 0) return caf::sec::end_of_stream;
    --sequences_left_;
    return {};
  }
  caf::error end_sequence() override { return {}; }
  caf::error apply_raw(std::size_t size, void* into) override {
    return source_.apply_raw(size, into);
  }

private:
  static caf::error unsupported() { return caf::sec::unknown_type; }

  caf::error apply_impl(std::int8_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::uint8_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::int16_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::uint16_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::int32_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::uint32_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::int64_t& x) override { return source_.apply(x); }
  caf::error apply_impl(std::uint64_t& x) override { return source_.apply(x); }
  caf::error apply_impl(float& x) override { return source_.apply(x); }
  caf::error apply_impl(double& x) override { return source_.apply(x); }
  caf::error apply_impl(long double&) override { return unsupported(); }
  caf::error apply_impl(std::u16string&) override { return unsupported(); }
  caf::error apply_impl(std::u32string&) override { return unsupported(); }
  caf::error apply_impl(std::string& x) override {
    std::size_t size = 0;
    if (auto problem = begin_sequence(size)) return problem;
    x.resize(size);
    return apply_raw(size, x.data());
  }

  caf::binary_deserializer source_;
  std::size_t sequences_left_;
};

} // namespace

std::string encode_native(const detail::message_functions& with, const void* message) {
  std::vector<char> bytes;
  caf::binary_serializer sink{no_context, bytes};
  static_cast<void>(with.save(sink, const_cast<void*>(message))); // memory takes everything
  return {bytes.data(), bytes.size()}; // from iterators, it would be copied byte by byte
}

caf::error decode_native(const detail::message_functions& with, std::string_view body,
                         std::size_t sequences_max, void* message) {
  bounded_deserializer source{body, sequences_max};
  if (!with.load(source, message) && source.is_at_end()) return {};
  return make_error(errc::invalid_parameter, "the native message is malformed or too large");
}

caf::error nodes_only_error() {
  return make_error(errc::not_supported,
                    "this operation needs the native protocol (client.protocol=CAFMQ), with an "
                    "operator's certificate or from a trusted address");
}

answer unserved_native(std::string_view type) {
  const auto* row = find_request_row(type);
  if (row == nullptr) return native_failure(outdated_server_error());
  if (row->senders == request_senders::nodes) return native_failure(nodes_only_error());
  return native_failure(make_error(
    errc::not_supported, "this operation is for another kind of server; check the address"));
}

answer native_failure(const caf::error& why) {
  auto result = refusal_response(why);
  result.fields.emplace_back("errc", std::to_string(static_cast<int>(cafmq::code_of(why))));
  return result;
}

caf::error error_of_response(errc code, const command& response) {
  if (response.find(reason_field) == nullptr)
    return error_of_released_peer(code, std::string{response.remark});
  const auto reason = request_fields{response}.number_or(reason_field, 0);
  return error_with_reason(code,
                           reason > 0 && reason <= UINT8_MAX ? static_cast<error_reason>(reason)
                                                             : error_reason::none,
                           std::string{response.remark});
}

caf::error error_in_native(const command& response) {
  const auto code = static_cast<response_code>(response.code);
  if (code == response_code::success) return {};
  const auto exact = request_fields{response}.number_or("errc", 0);
  if (exact > 0 && exact <= UINT8_MAX) return error_of_response(static_cast<errc>(exact), response);
  if (code != response_code::request_code_not_supported)
    return error_of_response(errc_of(code), response);
  return make_error(errc::not_supported,
                    "the server does not support this operation over the remoting protocol; it "
                    "needs a current CafMQ server, or the native protocol (client.protocol=CAFMQ)");
}

} // namespace cafmq::remoting
