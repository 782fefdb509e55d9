#include <algorithm>
#include <cstring>

#include "messages/codec/big_endian.hpp"
#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"

namespace cafmq::remoting {

namespace {

void put(std::vector<char>& out, std::string_view text) {
  out.insert(out.end(), text.begin(), text.end());
}

/// `text` in quotes, as strict JSON has it.
void put_quoted(std::vector<char>& out, std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  out.push_back('"');
  const auto* const escaped = std::ranges::find_if(
    text, [](char c) { return c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20; });
  put(out, {text.begin(), escaped});
  for (const char c : std::string_view{escaped, text.end()}) {
    const auto code = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out.push_back('\\');
      out.push_back(c);
    } else if (code < 0x20) {
      put(out, "\\u00");
      out.push_back(digits[code >> 4]);
      out.push_back(digits[code & 15]);
    } else {
      out.push_back(c);
    }
  }
  out.push_back('"');
}

struct header {
  std::int32_t code = 0;
  std::int32_t opaque = 0;
  std::int32_t flag = 0;
  std::string_view remark;
  const command_fields& fields;
};

void put_json(std::vector<char>& out, const header& h) {
  put(out, "{\"code\":");
  put(out, std::to_string(h.code));
  if (!h.fields.empty()) {
    put(out, ",\"extFields\":{");
    for (const auto& [name, value] : h.fields) {
      put_quoted(out, name);
      out.push_back(':');
      put_quoted(out, value);
      out.push_back(',');
    }
    out.back() = '}';
  }
  put(out, ",\"flag\":");
  put(out, std::to_string(h.flag));
  put(out, ",\"language\":\"CPP\",\"opaque\":");
  put(out, std::to_string(h.opaque));
  if (!h.remark.empty()) {
    put(out, ",\"remark\":");
    put_quoted(out, h.remark);
  }
  put(out, ",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":");
  put(out, std::to_string(stated_version));
  out.push_back('}');
}

/// Writes into room that is there: this runs for each message.
class binary_writer {
public:
  explicit binary_writer(char* to) : to_(reinterpret_cast<std::uint8_t*>(to)) {}

  template <class T>
  void number(T value) {
    store_big_endian(to_, value);
    to_ += sizeof(T);
  }
  template <class Length>
  void text(std::string_view value) {
    number(static_cast<Length>(value.size()));
    if (!value.empty()) std::memcpy(to_, value.data(), value.size());
    to_ += value.size();
  }

private:
  std::uint8_t* to_;
};

void put_binary(std::vector<char>& out, const header& h) {
  constexpr std::size_t fixed = 2 + 1 + 2 + 4 + 4 + 4 + 4;
  std::size_t fields = 0;
  for (const auto& [name, value] : h.fields)
    fields += 2 + name.size() + 4 + value.size();
  const auto start = out.size();
  out.resize(start + fixed + h.remark.size() + fields);
  binary_writer to{out.data() + start};
  to.number(static_cast<std::int16_t>(h.code));
  to.number(language_cpp);
  to.number(static_cast<std::int16_t>(stated_version));
  to.number(h.opaque);
  to.number(h.flag);
  to.text<std::int32_t>(h.remark);
  to.number(static_cast<std::int32_t>(fields));
  for (const auto& [name, value] : h.fields) {
    to.text<std::int16_t>(name);
    to.text<std::int32_t>(value);
  }
}

void put_frame(std::vector<char>& out, header_format format, const header& h,
               std::string_view body) {
  const auto start = out.size();
  out.resize(start + frame_prefix_bytes);
  if (format == header_format::binary)
    put_binary(out, h);
  else
    put_json(out, h);
  const auto header_bytes = out.size() - start - frame_prefix_bytes;
  put(out, body);
  auto* front = reinterpret_cast<std::uint8_t*>(out.data() + start);
  store_big_endian(front, static_cast<std::uint32_t>(out.size() - start - 4));
  store_big_endian(
    front + 4, static_cast<std::uint32_t>(static_cast<std::uint32_t>(format) << 24 | header_bytes));
}

} // namespace

void append_answer(std::vector<char>& out, const answer_slip& to, const answer& what,
                   std::string_view body) {
  put_frame(
    out, to.format,
    {static_cast<std::int32_t>(what.code), to.opaque, answer_flag, what.remark, what.fields}, body);
}

void append_request(std::vector<char>& out, header_format format, request_code code,
                    std::int32_t opaque, std::int32_t flag, const command_fields& fields,
                    std::string_view body) {
  put_frame(out, format, {static_cast<std::int32_t>(code), opaque, flag, {}, fields}, body);
}

} // namespace cafmq::remoting
