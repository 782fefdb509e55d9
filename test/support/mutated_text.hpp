#pragma once

#include <random>
#include <string>

namespace cafmq::test {

/// With a few bytes changed, removed or repeated. The same seed gives the same text.
inline std::string mutated_text(std::string text, unsigned seed) {
  std::minstd_rand random{seed * 7'919 + 1};
  for (auto changes = random() % 4 + 1; changes > 0 && !text.empty(); --changes) {
    const auto at = random() % text.size();
    const auto length = random() % 24;
    switch (random() % 3) {
      case 0: text[at] = static_cast<char>(random()); break;
      case 1: text.erase(at, length); break;
      default: text.insert(random() % text.size(), text.substr(at, length));
    }
  }
  return text;
}

} // namespace cafmq::test
