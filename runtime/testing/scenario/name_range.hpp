#pragma once

#include <string>
#include <vector>

namespace cafmq::scenario {

/// The names that `billing-1..100` stands for; any other text is a name itself. A range that goes
/// down, or has more than 1,000 names, stays as it is, which is no valid name.
std::vector<std::string> names_in(const std::string& text);

/// The same names, with ranges in place of four and more that follow one another.
std::vector<std::string> as_ranges(const std::vector<std::string>& names);

/// `a`, `a and b`, `a, b and c`; long lists with ranges.
std::string and_joined(const std::vector<std::string>& names);

} // namespace cafmq::scenario
