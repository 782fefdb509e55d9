#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace cafmq::backup {

struct xml_element {
  std::string name; ///< without its namespace
  std::string text;
  std::vector<xml_element> children;

  /// The first child of this name; an empty element if there is none.
  const xml_element& child(std::string_view wanted) const;
};

/// The root. It has no name if the document is malformed, has a DTD, or is too deep or too large.
xml_element parse_xml(std::string_view document);

} // namespace cafmq::backup
