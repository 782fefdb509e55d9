#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace cafmq::program {

/// Line numbers. Neighbours share one entry, in whichever order they are added.
class line_ranges {
public:
  void add(std::int64_t first, std::int64_t last);
  bool empty() const { return last_by_first_.empty(); }
  /// "3, 7-9"
  std::string text() const;

private:
  std::map<std::int64_t, std::int64_t> last_by_first_;
};

} // namespace cafmq::program
