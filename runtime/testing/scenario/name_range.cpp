#include "runtime/testing/scenario/name_range.hpp"

#include <charconv>
#include <optional>

namespace cafmq::scenario {

namespace {

struct numbered_name {
  std::string stem;
  int number = 0;
};

/// `billing-17` as `billing-` and 17. A leading zero belongs to the stem.
std::optional<numbered_name> take_apart(const std::string& name) {
  auto begin = name.find_last_not_of("0123456789") + 1; // npos + 1 is 0
  while (begin + 1 < name.size() && name[begin] == '0')
    ++begin;
  numbered_name result{name.substr(0, begin)};
  const char* end = name.data() + name.size();
  const auto read = std::from_chars(name.data() + begin, end, result.number);
  if (begin == name.size() || read.ec != std::errc{}) return std::nullopt;
  return result;
}

} // namespace

std::vector<std::string> names_in(const std::string& text) {
  constexpr int names_max = 1'000;
  const auto dots = text.rfind("..");
  if (dots == std::string::npos) return {text};
  const auto first = take_apart(text.substr(0, dots));
  const auto last = take_apart(text.substr(dots + 2));
  if (!first || !last || !last->stem.empty() || last->number < first->number
      || last->number - first->number >= names_max)
    return {text};
  std::vector<std::string> names;
  for (int number = first->number; number <= last->number; ++number)
    names.push_back(first->stem + std::to_string(number));
  return names;
}

std::vector<std::string> as_ranges(const std::vector<std::string>& names) {
  constexpr std::size_t shortest_range = 4;
  std::vector<std::string> result;
  for (std::size_t begin = 0; begin < names.size();) {
    const auto first = take_apart(names[begin]);
    std::size_t end = begin + 1;
    while (first && end < names.size()
           && names[end]
                == first->stem + std::to_string(first->number + static_cast<int>(end - begin)))
      ++end;
    if (end - begin >= shortest_range) {
      result.push_back(names[begin] + ".."
                       + std::to_string(first->number + static_cast<int>(end - begin) - 1));
      begin = end;
    } else {
      result.push_back(names[begin++]);
    }
  }
  return result;
}

std::string and_joined(const std::vector<std::string>& names) {
  const auto parts = as_ranges(names);
  std::string all;
  for (std::size_t i = 0; i < parts.size(); ++i)
    all += (i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ") + parts[i];
  return all;
}

} // namespace cafmq::scenario
