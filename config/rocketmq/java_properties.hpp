#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace cafmq::rocketmq {

struct java_property {
  std::string key;
  std::string value; ///< UTF-8; blanks at its end are kept, as Java keeps them
  int line = 0;      ///< from 1: where the key stands
  /// It has a `\u` without four hex digits, for which Java refuses the file.
  bool is_malformed = false;

  bool operator==(const java_property&) const = default;
};

/// Reads what java.util.Properties.load(InputStream) reads, in the order of the file. Like Java, it
/// takes each byte for a character of ISO 8859-1.
std::vector<java_property> parse_java_properties(std::string_view text);

/// The bytes that `parse_java_properties` turns into `text`; `text` if there are none.
std::string as_latin1(std::string_view text);

} // namespace cafmq::rocketmq
