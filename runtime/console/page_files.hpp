#pragma once

#include <string_view>

namespace cafmq::web {

/// A file of the pages. They are parts of the program, so that it needs no others.
struct page_file {
  std::string_view path; ///< as browsers ask for it
  std::string_view type; ///< of HTTP
  std::string_view content;
};

/// Null: there is none of this path.
const page_file* find_page_file(std::string_view path);

} // namespace cafmq::web
