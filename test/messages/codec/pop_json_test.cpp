#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "messages/codec/json_shape.hpp"
#include "messages/codec/pop_json.hpp"

namespace cafmq::pop_json_test {

TEST_CASE("pop_json: all is read back, and each value of another type is refused") {
  const std::vector<pop_progress> saved{
    {{{"orders"}, {1}}, 2, 3, {10}, {{{4}, 1, 5, 7}}, 6, {{90}, {{{50}, 2, 5, 8}}, {{7, {10}}}}}};
  const auto written = popped_json(saved);
  CHECK(popped_of("billing", written) == saved);
  const auto leaves = written.flatten();
  for (const auto& leaf : leaves.items())
    for (nlohmann::json::json_pointer at{leaf.key()}; !at.empty(); at = at.parent_pointer()) {
      auto damaged = written;
      damaged[at] = true;
      CHECK_THROWS_AS(popped_of("billing", damaged), json_shape::shape_fault);
    }
}

} // namespace cafmq::pop_json_test
