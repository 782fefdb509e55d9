#include "messages/remoting/sender_software.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "messages/codec/shallow_json.hpp"
#include "messages/remoting/frame.hpp"

namespace cafmq::remoting {

std::string_view language_of(const command& frame) {
  // By their codes (RocketMQ: LanguageCode.java).
  static constexpr std::array<std::string_view, 14> names = {
    "JAVA",  "CPP",  "DOTNET", "PYTHON", "DELPHI", "ERLANG", "RUBY",
    "OTHER", "HTTP", "GO",     "PHP",    "OMS",    "RUST",   "NODE_JS"};
  const auto header =
    frame.frame.substr(0, frame.frame_bytes - frame.body.size()).substr(frame_prefix_bytes);
  std::size_t code = names.size();
  if (frame.format == header_format::binary) {
    code = static_cast<std::uint8_t>(header[sizeof(std::int16_t)]); // behind the request code
  } else {
    const auto fields = parse_shallow_json(header);
    if (const auto named = fields.find("language"); named != fields.end() && named->is_string())
      code = static_cast<std::size_t>(std::ranges::find(names, named->get<std::string>())
                                      - names.begin());
  }
  return code < names.size() ? names.at(code) : "OTHER";
}

/// From 4.0.0 to 5.9.9, each digit counts to nine, and each release follows its snapshot.
std::string release_name(std::int32_t number) {
  constexpr std::int32_t first_of_4 = 212, last_of_5 = 611;
  if (number <= 0 || number > last_of_5) return {};
  if (number < first_of_4) return "3.x";
  const auto digits = std::to_string(400 + (number - first_of_4) / 2);
  const std::string name{digits[0], '.', digits[1], '.', digits[2]};
  return number % 2 == 0 ? name + "-SNAPSHOT" : name;
}

} // namespace cafmq::remoting
