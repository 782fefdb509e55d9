#include "runtime/format/json_line.hpp"

#include <cstdio>

#include "messages/codec/base64.hpp"
#include "messages/received_message.hpp"
#include "runtime/format/printable.hpp"

namespace cafmq {

namespace {

void append_escaped(std::string& out, std::string_view text) {
  static constexpr char digits[] = "0123456789abcdef";
  out.push_back('"');
  std::size_t copied = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const auto byte = static_cast<unsigned char>(c);
    if (byte >= 0x20 && c != '"' && c != '\\') continue;
    out.append(text.substr(copied, i - copied)).push_back('\\');
    copied = i + 1;
    if (c == '\n')
      out.push_back('n');
    else if (c == '\t')
      out.push_back('t');
    else if (byte < 0x20)
      out.append({'u', '0', '0', digits[byte >> 4], digits[byte & 15]});
    else
      out.push_back(c);
  }
  out.append(text.substr(copied)).push_back('"');
}

/// Text that may hold anything: what is not UTF-8 becomes U+FFFD byte by byte, so that the line is
/// always JSON.
void append_text(std::string& out, std::string_view text) {
  if (is_utf8(text)) return append_escaped(out, text);
  std::string replaced;
  for (const char c : text)
    if (static_cast<unsigned char>(c) < 0x80)
      replaced.push_back(c);
    else
      replaced.append("\xEF\xBF\xBD");
  append_escaped(out, replaced);
}

} // namespace

void json_line::begin(std::string_view key) {
  if (out_.size() > 1) out_.push_back(',');
  append_text(out_, key);
  out_.push_back(':');
}

json_line& json_line::text(std::string_view key, std::string_view value) {
  begin(key);
  append_text(out_, value);
  return *this;
}

json_line& json_line::number(std::string_view key, std::int64_t value) {
  begin(key);
  out_.append(std::to_string(value));
  return *this;
}

json_line& json_line::real(std::string_view key, double value) {
  begin(key);
  char digits[64];
  std::snprintf(digits, sizeof digits, "%.3f", value);
  std::string_view shown = digits;
  while (shown.ends_with('0'))
    shown.remove_suffix(1);
  if (shown.ends_with('.')) shown.remove_suffix(1);
  out_.append(shown);
  return *this;
}

json_line& json_line::flag(std::string_view key, bool value) {
  return raw(key, value ? "true" : "false");
}

json_line& json_line::texts(std::string_view key, const std::vector<std::string>& values) {
  std::vector<std::string> quoted;
  for (const auto& value : values)
    append_text(quoted.emplace_back(), value);
  return raw(key, json_array(quoted));
}

json_line& json_line::raw(std::string_view key, std::string_view json) {
  begin(key);
  out_.append(json);
  return *this;
}

std::string json_text(std::string_view value) {
  std::string out;
  append_text(out, value);
  return out;
}

std::string json_array(const std::vector<std::string>& values) {
  std::string out = "[";
  for (const auto& value : values) {
    if (out.size() > 1) out.push_back(',');
    out.append(value);
  }
  out.push_back(']');
  return out;
}

json_line place_line(const received_message& message) {
  return json_line{}
    .text("topic", message.topic())
    .text("brokerName", message.broker())
    .number("queueId", message.queue_id())
    .number("queueOffset", message.queue_offset())
    .text("msgId", message.msg_id())
    .text("offsetMsgId", message.offset_msg_id())
    .text("keys", message.keys())
    .text("tags", message.tags());
}

std::string message_line(const received_message& message) {
  json_line properties;
  for (const auto& [name, value] : message.properties())
    properties.text(name, value);
  auto line = place_line(message);
  line.raw("properties", properties.str());
  const auto body = message.body();
  if (!message.body_problem().empty())
    line.text("bodyProblem", message.body_problem());
  else if (is_utf8(body))
    line.text("body", body);
  else
    line.text("bodyBase64", base64(body));
  line.number("bornTimestamp", message.born_timestamp())
    .text("bornHost", message.born_host())
    .number("storeTimestamp", message.store_timestamp())
    .number("reconsumeTimes", message.reconsume_times());
  return line.str();
}

bool is_utf8(std::string_view bytes) {
  for (std::size_t i = 0; i < bytes.size();) {
    const auto length =
      static_cast<unsigned char>(bytes[i]) < 0x80 ? 1 : character_length(bytes, i);
    if (length == 0) return false;
    i += length;
  }
  return true;
}

} // namespace cafmq
