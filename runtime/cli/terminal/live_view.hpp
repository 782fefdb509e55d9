#pragma once

#include <string>

namespace cafmq {

/// A text that is replaced by the next one, as `top` does it. On a terminal it has the screen for
/// itself, and leaves the last text behind at its end. Elsewhere the texts follow one another.
class live_view {
public:
  live_view();
  live_view(const live_view&) = delete;
  /// Gives the terminal back as it was, with the last text below.
  ~live_view();

  /// Shows `text`, whose lines end with line ends; what is lower than the screen is cut off. False:
  /// nobody reads standard output any more.
  bool show(const std::string& text);

private:
  bool is_terminal_;
  std::string last_;
};

} // namespace cafmq
