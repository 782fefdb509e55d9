#pragma once

#include <string>
#include <string_view>

namespace cafmq {

/// Text from outside as one line that a terminal only displays. Control characters, line separators
/// and overrides of the text direction become the escapes of JSON (`\n`, `\u001b`), and bytes that
/// are not UTF-8 become `\xff`. Backslashes stay, so a second call changes nothing.
std::string printable_line(std::string_view text);

/// The same for text of several lines: line feeds and tabs stay.
std::string printable_lines(std::string_view text);

/// Bytes of the UTF-8 character that begins at `text[at]`; 0 when it is malformed.
std::size_t character_length(std::string_view text, std::size_t at);

} // namespace cafmq
