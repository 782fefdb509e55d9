#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/testing/scenario/chronicle.hpp"

namespace cafmq::scenario {

/// Counts the runs in which a fault or an operator step met a feature: it happened while the
/// cluster owed an acknowledged message with that feature. Only long-running scenarios count.
class coverage {
public:
  struct pair {
    std::string_view feature;
    std::string_view fault;
    std::int64_t runs = 0;
  };

  coverage();
  /// Of one run.
  coverage(const story& of, const chronicle& run);
  /// Reads `str()` of one run.
  explicit coverage(std::string_view text);
  /// One character for each pair, for a parent process.
  std::string str() const;

  coverage& operator+=(const coverage& other);
  /// All pairs that can occur, by feature.
  std::vector<pair> pairs() const;

private:
  std::vector<std::int64_t> runs_;
};

} // namespace cafmq::scenario
