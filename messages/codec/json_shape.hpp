#pragma once

#include <cstdint>
#include <limits>
#include <string>

// For the readers of the files in config/.

namespace cafmq::json_shape {

/// A fault found while reading. metadata_json.cpp catches it where it returns the document.
struct shape_fault {
  std::string sentence;
};

template <class Json>
std::int64_t integer_of(const Json& value, const std::string& name) {
  if (value.is_number_unsigned()
      && value.template get<std::uint64_t>()
           > std::uint64_t{std::numeric_limits<std::int64_t>::max()})
    throw shape_fault{"its value of " + name + " is beyond 64 bits"};
  if (!value.is_number_integer()) throw shape_fault{"its value of " + name + " is not an integer"};
  return value.template get<std::int64_t>();
}

} // namespace cafmq::json_shape
