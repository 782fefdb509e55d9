#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

namespace cafmq {

/// The text as one word of a POSIX shell. Names of topics and groups may contain '|'.
inline std::string advised_word(std::string_view text) {
  const auto is_plain = [](char one) {
    return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9')
           || std::string_view{"%-_.:@/"}.contains(one);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string{text};
  std::string quoted = "'";
  for (const char one : text)
    quoted += one == '\'' ? std::string_view{"'\\''"} : std::string_view{&one, 1};
  return quoted + "'";
}

/// A command line that a user can paste: "cafmq group set billing --consuming on". If a name looks
/// like an option, the options come first, and the names follow "--".
inline std::string advised_command(std::string_view command,
                                   std::initializer_list<std::string_view> names,
                                   std::string_view options = {}) {
  std::string operands;
  for (const auto name : names)
    operands.append(" ").append(advised_word(name));
  std::string text = "cafmq ";
  text += command;
  const bool needs_separator =
    std::ranges::any_of(names, [](std::string_view name) { return name.starts_with('-'); });
  if (!needs_separator) text += operands;
  if (!options.empty() && !options.starts_with(' ')) text += ' ';
  text += options;
  if (needs_separator) text.append(" --").append(operands);
  return text;
}

} // namespace cafmq
