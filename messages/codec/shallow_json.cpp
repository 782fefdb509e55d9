#include "messages/codec/shallow_json.hpp"

#include <nlohmann/json.hpp>

namespace cafmq {

namespace {

bool is_nested_too_deeply(std::string_view text) {
  int levels = 0;
  bool is_in_string = false;
  for (std::size_t i = 0; i < text.size() && levels <= json_levels_max; ++i) {
    const char letter = text[i];
    if (letter == '\\')
      ++i;
    else if (letter == '"')
      is_in_string = !is_in_string;
    else if (!is_in_string && (letter == '[' || letter == '{'))
      ++levels;
    else if (!is_in_string && (letter == ']' || letter == '}'))
      --levels;
  }
  return levels > json_levels_max;
}

} // namespace

nlohmann::json parse_shallow_json(std::string_view text) {
  if (is_nested_too_deeply(text)) return nlohmann::json::value_t::discarded;
  return nlohmann::json::parse(text, nullptr, false);
}

} // namespace cafmq
