#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include "messages/append_bytes.hpp"
#include "messages/codec/big_endian.hpp"
#include "messages/remoting/command.hpp"
#include "messages/remoting/frame.hpp"

namespace cafmq::remoting {

namespace {

[[gnu::noinline]] void put(std::vector<char>& out, std::string_view text) {
  append_bytes(out, text);
}

/// Eight bytes at a time: subtracting `bound` from a smaller byte sets its high bit.
bool needs_escapes(std::string_view text) {
  constexpr std::uint64_t ones = 0x0101'0101'0101'0101;
  const auto below = [](std::uint64_t word, unsigned bound) {
    return (word - ones * bound) & ~word;
  };
  std::uint64_t found = 0;
  for (std::uint64_t word = 0; text.size() >= sizeof word; text.remove_prefix(sizeof word)) {
    std::memcpy(&word, text.data(), sizeof word);
    found |= below(word, 0x20) | below(word ^ (ones * '"'), 1) | below(word ^ (ones * '\\'), 1);
  }
  return (found & (ones * 0x80)) != 0 || std::ranges::any_of(text, [](char c) {
           return c == '"' || c == '\\' || static_cast<unsigned char>(c) < 0x20;
         });
}

/// Gathers the many short pieces of a header, and appends them at once.
class json_writer {
public:
  explicit json_writer(std::vector<char>& out) : out_(out) {}

  void raw(std::string_view text) {
    if (text.size() <= gathered_.size() - size_) {
      size_ += text.copy(gathered_.data() + size_, text.size());
      return;
    }
    flush();
    put(out_, text);
  }
  void number(std::int32_t value) {
    std::array<char, 11> digits{};
    raw({digits.data(), std::to_chars(digits.begin(), digits.end(), value).ptr});
  }
  void quoted(std::string_view text) {
    raw("\"");
    needs_escapes(text) ? escaped(text) : raw(text);
    raw("\"");
  }
  void flush() { put(out_, {gathered_.data(), std::exchange(size_, 0)}); }

private:
  void escaped(std::string_view text) {
    constexpr std::string_view digits = "0123456789abcdef";
    flush();
    for (const char c : text) {
      const auto code = static_cast<unsigned char>(c);
      if (c == '"' || c == '\\')
        out_.insert(out_.end(), {'\\', c});
      else if (code < 0x20)
        out_.insert(out_.end(), {'\\', 'u', '0', '0', digits[code >> 4], digits[code & 15]});
      else
        out_.push_back(c);
    }
  }

  std::vector<char>& out_;
  std::array<char, 512> gathered_;
  std::size_t size_ = 0;
};

struct header {
  std::int32_t code = 0;
  std::int32_t opaque = 0;
  std::int32_t flag = 0;
  std::string_view remark;
  const command_fields& fields;
};

[[gnu::flatten]] void put_json(std::vector<char>& out, const header& h) {
  json_writer to{out};
  to.raw("{\"code\":");
  to.number(h.code);
  std::string_view separator = ",\"extFields\":{";
  for (const auto& [name, value] : h.fields) {
    to.raw(std::exchange(separator, ","));
    to.quoted(name);
    to.raw(":");
    to.quoted(value);
  }
  if (!h.fields.empty()) to.raw("}");
  to.raw(",\"flag\":");
  to.number(h.flag);
  to.raw(",\"language\":\"CPP\",\"opaque\":");
  to.number(h.opaque);
  if (!h.remark.empty()) {
    to.raw(",\"remark\":");
    to.quoted(h.remark);
  }
  to.raw(",\"serializeTypeCurrentRPC\":\"JSON\",\"version\":");
  to.number(stated_version);
  to.raw("}");
  to.flush();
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
  if (to.hides_refusal && what.code != response_code::success) return;
  put_frame(
    out, to.format,
    {static_cast<std::int32_t>(what.code), to.opaque, answer_flag, what.remark, what.fields}, body);
}

void append_request(std::vector<char>& out, header_format format, request_code code,
                    std::int32_t opaque, std::int32_t flag, const command_fields& fields,
                    std::string_view body) {
  put_frame(out, format, {static_cast<std::int32_t>(code), opaque, flag, {}, fields}, body);
}

void extend_frame(char* frame, std::size_t body_bytes) {
  auto* size = reinterpret_cast<std::uint8_t*>(frame);
  store_big_endian(size,
                   static_cast<std::uint32_t>(load_big_endian<std::uint32_t>(size) + body_bytes));
}

} // namespace cafmq::remoting
